/** The last items of a sale, sold more than once. A fresh read narrows the window, and only a conditional write closes it. */
import { CACHE_REFRESH_MS, type ShopSettings, shop } from '../protocols/shop.ts';
import { answersOf, breaks, isClean, runScript, type ScriptedRun } from '../scripted-run.ts';
import { illustration, type Study, type StudyRun, timeInWords } from '../study.ts';

const STOCK = 2;
/** One early customer, three at nearly the same time, and two late ones. */
const CUSTOMERS = [
  [300, 2],
  [800, 3],
  [820, 4],
  [840, 5],
  [1400, 2],
  [1500, 3],
] as const;

const sale = (check: ShopSettings['check']): ScriptedRun =>
  runScript(shop, {
    nodes: 5,
    durationMs: 1950,
    settings: { stock: STOCK, check },
    operations: CUSTOMERS.map(([atMs, node]) => ({ atMs, node: `n${node}`, f: 'buy' })),
  });

const count = (run: ScriptedRun, result: string): number => answersOf(run).filter((each) => each.result === result).length;
const soldIn = (run: ScriptedRun): string => `${count(run, 'sold')} sold`;
const slowest = (run: ScriptedRun): string => timeInWords(Math.max(...answersOf(run).map(({ startUs, endUs }) => endUs - startUs)));

const told = (role: StudyRun['role'], design: string, run: ScriptedRun, story: readonly string[]): StudyRun => ({
  role,
  design,
  outcome: soldIn(run),
  shown: role === 'failure' ? breaks(run, 'stock-limit') : isClean(run) && count(run, 'sold') === STOCK,
  story,
  picture: { kind: 'cluster', ...run, fromMs: 0, pauseMs: 780, endMs: 1900, selected: 5 },
});

export function overselling(): Study {
  const [cached, fresh, conditional] = [sale('cache'), sale('fresh-read'), sale('conditional-write')];
  return {
    name: 'overselling',
    title: 'The last item, sold again and again',
    basis: illustration('It follows no particular company. The shops and their database are a small model.'),
    setup:
      `The database n1 has ${STOCK} items, and four shops sell them. There is no cache: a shop reads the stock from the database, and subtracts one if any is left. ` +
      `Of ${CUSTOMERS.length} customers, one comes early, three at almost the same moment, and two late.`,
    question: {
      text: 'Every read returns the newest value. How many items are sold?',
      choices: [`${STOCK} sold`, '4 sold', `${CUSTOMERS.length} sold`],
      answer: soldIn(fresh),
    },
    runs: [
      told('failure', 'Read the database, then subtract', fresh, [
        `Every read is correct when the database answers it. But the three customers in the middle all read “1 left” before any of them subtracts: ` +
          `**${count(fresh, 'sold')} sales of ${STOCK} items**.`,
        `Consistent reads do not close the gap between the check and the write.`,
      ]),
      told('failure', 'Check a cache, then subtract', cached, [
        `With a cache, the gap is wider. A shop learns the stock every ${CACHE_REFRESH_MS / 1000} s, and with each sale of its own. Between those moments it sells what others have sold already: ` +
          `**${count(cached, 'sold')} sales of ${STOCK} items**.`,
      ]),
      told('fix', 'Subtract only if one is left', conditional, [
        `The database checks and subtracts in one step: **${soldIn(conditional)}**, and ${count(conditional, 'sold out')} customers hear “sold out”.`,
        `It is also faster than reading first: at most ${slowest(conditional)}, not ${slowest(fresh)}. In SQL, run \`UPDATE stock SET n = n - 1 WHERE id = $1 AND n > 0\` and look at the row count.`,
        'To find this in a real service that reads from a PostgreSQL replica, see `examples/replicas/overselling` in the package.',
      ]),
    ],
  };
}
