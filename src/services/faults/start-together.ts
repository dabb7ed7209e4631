/** Two instances start on an empty database. The first is held between a check and its write, while the second migrates and seeds. */
import type { Outcome, StartSchedule } from '../experiments/index.ts';
import type { ServiceStep } from '../steps/index.ts';
import type { CallFault } from './fault.ts';

const MOST_HOLDS = 5;

const isWrite = ({ kind, writes }: ServiceStep): boolean => kind !== 'commit' && kind !== 'call' && writes.length > 0;
const inserts = ({ accesses }: ServiceStep): boolean => accesses.some(({ action }) => action === 'insert');

/** The last read before each write. Those before inserts come first, after the very first check. */
function checksIn(path: readonly ServiceStep[]): readonly ServiceStep[] {
  const readBefore = (write: ServiceStep): ServiceStep | undefined =>
    path.slice(0, path.indexOf(write)).findLast(({ kind }) => kind === 'read');
  const [first, ...later] = path.filter((step) => isWrite(step) && readBefore(step) !== undefined);
  const writes = first === undefined ? [] : [first, ...later.filter(inserts).reverse(), ...later];
  return [...new Set(writes.flatMap((write) => readBefore(write) ?? []))];
}

export const startTogether: CallFault<StartSchedule> = {
  name: 'start-together',
  askedBy: ['start-together', 'first-start'],
  needs: { ability: 'start', words: 'with instances that start together' },
  effect: 'replays',
  findingKind: 'start',
  placeKind: 'start',
  isIn: ({ schedule }) => schedule.kind === 'start',
  *cases(search) {
    if (search.replays.isQuick) return;
    const experiment = { ...search.replays.experiment, calls: [], schedule: { kind: 'start' } as const };
    const steps = search.stepsOf(yield* search.run(experiment));
    const checks = checksIn(steps.filter(({ node }) => node === steps[0]?.node));
    if (checks.length > MOST_HOLDS)
      search.addLimit(`a second start during ${checks.length - MOST_HOLDS} of the first start's ${checks.length} checks`);
    for (const { signature, occurrence } of checks.slice(0, MOST_HOLDS))
      yield* search.attempt({ ...experiment, schedule: { kind: 'start', aim: { signature, occurrence } } });
  },
  async run(stage, _, { aim }) {
    const [starts, { slackMs, longestHoldMs }] = [stage.starts as NonNullable<typeof stage.starts>, stage.timing];
    let [hit, startedCount]: [Outcome['hit'], number] = [null, 0];
    const start = (instance: number): Promise<string | null> => starts.start(instance).finally(() => startedCount++);
    await starts.clear();
    stage.beginPhase();
    if (aim !== undefined)
      stage.control.arm(aim, 'hold', (step) => {
        hit = { step, request: 0 };
      });
    const first = start(0);
    await stage.until(() => hit !== null || startedCount > 0);
    // A service may seed after it has begun to listen.
    await stage.until(() => hit !== null, slackMs);
    const [second, earlierCount] = [start(1), startedCount];
    await stage.until(() => startedCount > earlierCount, hit === null ? undefined : longestHoldMs);
    await stage.sleep(slackMs);
    stage.control.release();
    await stage.until(() => startedCount === 2);
    await stage.sleep(slackMs);
    const failure = (await first) ?? (await second);
    return { answers: [], hit, heldMs: 0, wasBlocked: false, started: { failure, rowCounts: await starts.countRows() } };
  },
  *judge({ experiment, outcome: { started } }, oracle) {
    const inTurn = { ...experiment, schedule: { kind: 'start' } as const };
    const reference = yield* oracle.run(inTurn);
    const { failure: usualFailure, rowCounts: usual = {} } = reference.outcome.started ?? {};
    if (started === undefined || usualFailure !== null) return null;
    const differing = Object.entries(started.rowCounts).filter(([table, count]) => count > (usual[table] ?? 0));
    // A seed may create a random number of rows.
    const again = differing.length === 0 ? {} : (yield* oracle.run({ ...inTurn, isTwin: true })).outcome.started?.rowCounts;
    const [table, count] = differing.find(([name]) => again?.[name] === usual[name]) ?? [];
    const harm = table ? `${table} has ${count} rows instead of ${usual[table] ?? 0}` : `an instance does not start (${started.failure})`;
    if (table === undefined && started.failure === null) return null;
    return oracle.fail(reference, { name: 'start', place: table ?? 'failure', summary: harm, harm });
  },
  diagnose(_, { outcome: { steps, hit } }) {
    const later = steps.slice(steps.findIndex(({ signature }) => signature === hit?.step.signature) + 1).filter(isWrite);
    const [own, others] = [true, false].map((isOwn) => later.filter(({ node }) => (node === hit?.step.node) === isOwn));
    const harmful = own?.find(({ errorCode }) => errorCode !== undefined) ?? own?.find(inserts) ?? own?.[0];
    const rival = others?.find(({ statement }) => statement === harmful?.statement) ?? others?.[0];
    return { kind: 'concurrent start', first: hit?.step, rival, harmful };
  },
  circumstance: () => 'two instances start together on an empty database',
  describe: ({ outcome: { hit } }) => ({
    sides: ['one start after the other', 'together'],
    reference: 'one start after the other',
    events: [`The first instance waits for the answer to ${hit?.step.text}, while the second instance starts.`],
    answers: 'No request is in flight.',
  }),
};
