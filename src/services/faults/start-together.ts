/** Two instances start on an empty database. The first is held between a check and its write, while the second migrates and seeds. */
import type { Outcome, StartSchedule } from '../experiments/index.ts';
import { changesDatabase, type ServiceStep } from '../steps/index.ts';
import type { CallFault } from './fault.ts';
import { aimBefore } from './late-job.ts';

const MOST_HOLDS = 5;

const inserts = ({ accesses }: ServiceStep): boolean => accesses.some(({ action }) => action === 'insert');

/** Returns the first write, then the writes that follow a read, inserts first. The first write may follow an unrecorded catalog query. */
function checkedWritesIn(path: readonly ServiceStep[]): readonly ServiceStep[] {
  const steps = path.filter((step) => step.kind === 'read' || (changesDatabase(step) && !/\bIF (NOT )?EXISTS\b/i.test(step.text)));
  const [first, ...later] = steps.filter((step, i) => step.kind !== 'read' && (i === 0 || steps[i - 1]?.kind === 'read'));
  return first === undefined ? [] : [...new Set([first, ...later.filter(inserts).reverse(), ...later])];
}

export const startTogether: CallFault<StartSchedule> = {
  name: 'start-together',
  askedBy: ['start-together', 'first-start'],
  needs: { ability: 'start', words: 'with instances that start together' },
  effect: 'replays',
  hasOneCause: true,
  findingKind: 'start',
  placeKind: 'start',
  isIn: ({ schedule }) => schedule.kind === 'start',
  *cases(search) {
    if (search.replays.isQuick) return;
    const experiment = { ...search.replays.experiment, calls: [], schedule: { kind: 'start' } as const };
    const steps = search.stepsOf(yield* search.run(experiment));
    const checks = checkedWritesIn(steps.filter(({ node }) => node === steps[0]?.node));
    if (checks.length > MOST_HOLDS)
      search.addLimit(`a concurrent start before ${checks.length - MOST_HOLDS} of the ${checks.length} check-then-write steps at startup`);
    for (const step of checks.slice(0, MOST_HOLDS))
      yield* search.attempt({ ...experiment, schedule: { kind: 'start', aim: aimBefore(steps, step) } });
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
    const isHeld = ({ idleSignature }: ServiceStep): boolean => idleSignature === hit?.step.idleSignature;
    const own = steps.filter(({ node }) => node === hit?.step.node);
    const harmful = own.find((step) => isHeld(step) && step.atUs > (steps.find(({ isDuringHold }) => isDuringHold)?.atUs ?? 0));
    const first = own.slice(0, own.indexOf(harmful as ServiceStep)).findLast(({ kind }) => kind === 'read');
    return { kind: 'concurrent start', first, rival: steps.find((step) => step.isDuringHold && isHeld(step)), harmful };
  },
  circumstance: () => 'two instances start together on an empty database',
  describe: ({ outcome: { hit } }) => ({
    sides: ['one start after the other', 'together'],
    reference: 'one start after the other',
    events: [`The first instance waits before ${hit?.step.text}, while the second instance starts.`],
    answers: 'No request is in flight.',
  }),
};
