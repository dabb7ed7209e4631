/** Place the replicas of a bank's ledger. The planner grades the layout, with round trips that it estimates from distances. */
import { audit, leaderPlaces, type Plan, parsePlan, without } from '../../../src/production/plan/index.ts';
import { type Check, defineExercise } from './design-exercise.ts';
import type { Layout, LayoutCase } from './layout.ts';

const CUSTOMERS = { 'New York': 45, London: 40, Singapore: 15 };
const LIMIT_MS = 250;
const AFTER_LOSS_MS = 300;
const MOST_REPLICAS = 5;

function caseOf(plan: Plan, lost: string | null): LayoutCase {
  const [{ leader, clients }] = leaderPlaces(lost === null ? plan : without(plan, lost));
  const writeMs = clients.map(({ region, median }) => [region, median.write] as const);
  return { lost, leader: plan.protocol === 'raft' && writeMs.every(([, ms]) => Number.isFinite(ms)) ? leader.region : null, writeMs };
}

const slowestOf = ({ writeMs }: LayoutCase): readonly [string, number] => writeMs.reduce((a, b) => (b[1] > a[1] ? b : a));

function checksOf(plan: Plan, replicas: Layout['replicas']): readonly [Check, ...Check[]] {
  const usual = caseOf(plan, null);
  const worst = [...new Set(plan.nodes.map(({ region }) => region))]
    .map((region) => caseOf(plan, region))
    .reduce((a, b) => (slowestOf(b)[1] > slowestOf(a)[1] ? b : a));
  const shown = (one: LayoutCase, limitMs: number): Layout => ({ ...one, replicas, limitMs });
  const waits = (one: LayoutCase): string => `${slowestOf(one)[0]} waits longest, ==${Math.round(slowestOf(one)[1])} ms==`;
  const isAlone = plan.nodes.length === 1;
  const tooWeak = !isAlone && audit(plan).some(({ rule }) => rule.name === 'weaker-than-needed');
  const stops = !Number.isFinite(slowestOf(worst)[1]);
  const left = plan.nodes.filter(({ region }) => region !== worst.lost).length;
  return [
    {
      name: 'Money is spent once',
      fault: tooWeak ? 'Double spend' : null,
      sentence: tooWeak
        ? 'The nearest replica answers before the others know. Two replicas can ==both pay out the same balance==.'
        : `${isAlone ? 'The only replica' : 'A majority'} puts all transfers into one order before it confirms them.`,
      shows: shown(usual, LIMIT_MS),
    },
    {
      name: `Median transfer within ${LIMIT_MS} ms`,
      fault: slowestOf(usual)[1] > LIMIT_MS ? 'Too slow' : null,
      sentence: `${usual.leader === null ? '' : `A transfer travels to the leader in ${usual.leader}, from there to a majority, and back. `}${waits(usual)}.`,
      shows: shown(usual, LIMIT_MS),
    },
    {
      name: 'A region is lost',
      fault: stops ? 'Stops' : slowestOf(worst)[1] > AFTER_LOSS_MS ? 'Too slow' : null,
      sentence: stops
        ? `Without ${worst.lost}, ==${left} of ${plan.nodes.length} replicas== are left${left === 0 ? '' : '. That is no majority'}, so every transfer stops.`
        : `The worst region to lose is ${worst.lost}. Then ${waits(worst)}.`,
      shows: shown(worst, AFTER_LOSS_MS),
    },
    {
      name: `At most ${MOST_REPLICAS} replicas`,
      fault: plan.nodes.length > MOST_REPLICAS ? 'Over budget' : null,
      sentence: `The layout has ==${plan.nodes.length}==.`,
      shows: shown(usual, LIMIT_MS),
    },
  ];
}

const count = (label: string, initial: number) => ({ label: `Replicas in ${label}`, choices: [0, 1, 2] as const, initial });

export default defineExercise({
  brief: [
    `A bank keeps one ledger for customers in New York, London and Singapore. It can afford ${MOST_REPLICAS} replicas, and no money may be spent twice.`,
    `The median transfer must take at most ${LIMIT_MS} ms from every city, and at most ${AFTER_LOSS_MS} ms while any one region is lost. The planner picks the leader that is best on average.`,
  ],
  knobs: {
    Virginia: count('Virginia', 1),
    Ireland: count('Ireland', 0),
    Frankfurt: count('Frankfurt', 1),
    Stockholm: count('Stockholm', 0),
    Singapore: count('Singapore', 1),
    confirms: { label: 'A transfer is confirmed by', choices: ['a majority', 'the nearest'] },
  },
  grade({ confirms, ...counts }) {
    const replicas = Object.entries(counts);
    const nodes = Object.fromEntries(replicas.filter(([, number]) => number > 0));
    if (Object.keys(nodes).length === 0) {
      const writeMs = Object.keys(CUSTOMERS).map((city) => [city, Number.POSITIVE_INFINITY] as const);
      const shows = { replicas, lost: null, leader: null, writeMs, limitMs: LIMIT_MS };
      return [{ name: 'There is a ledger', fault: 'No replicas', sentence: 'Place at least one replica.', shows }];
    }
    const protocol = confirms === 'a majority' ? 'raft' : 'eventual';
    const input = { plan: 1, name: 'bank', protocol, nodes, clients: CUSTOMERS, data: [{ name: 'ledger', kind: 'money' }] };
    return checksOf(
      parsePlan(input, 'the bank', () => ''),
      replicas,
    );
  },
  moral:
    'A replica beside each city does not make transfers fast: they wait for a majority, wherever the customer is. ' +
    'Keep a majority close together in the middle of your customers, but not in one region. Round trips here are estimates from distances.',
});
