/**
 * The replicas lag from the start of a change until the next change has been answered. The stored data has to be the same as without lag,
 * and the client has to find what it has just written. Other stale answers are allowed.
 */
import { intersects, joinUses } from '../dependencies/index.ts';
import { type Answer, asksToTryAgain, type OperationCall, type ReplaySchedule, type Work } from '../experiments/index.ts';
import { hasEffect, type ServiceStep } from '../steps/index.ts';
import type { CallFault, FaultSearch, Trial } from './fault.ts';
import { changeOf, diagnoseReplay, runReference, sendCall, settleAfter, stepsOfCall } from './replay.ts';

/** The minimum length of a value to look for in answers. A shorter value may match by chance. */
const SHORTEST_VALUE = 2;

/**
 * Whether a GET asks for the item that a change names, as `GET /todos/1` after `PATCH /todos/1` or `POST /todos/1/done`.
 * After a DELETE, the item's list counts too.
 */
function isOfItem(change: string, view: string): boolean {
  const [, path] = /^GET ([^?]*[^/?])\/?(\?|$)/.exec(view) ?? [];
  if (path === undefined || !(change.startsWith('DELETE') || /\d[^/]*$/.test(path))) return false;
  return `${change.split(/[ ?]/)[1]}/`.startsWith(`${path}/`);
}

/** The calls after the change `at` that may run during the lag. */
function callsUnderLag(calls: readonly OperationCall[], { changes }: ReplaySchedule, at: number): readonly OperationCall[] {
  const end = changes.find((id) => id > at) ?? Number.POSITIVE_INFINITY;
  return calls.filter(({ id, replays }) => id > at && id <= end && replays !== 'extra');
}

/** The reads from a replica, after the change's first write, of data that the change has written. */
function staleReadsOf(trial: Trial<ReplaySchedule>, at: number): readonly ServiceStep[] {
  const own = stepsOfCall(trial, at);
  const { writes } = joinUses(own);
  const later = callsUnderLag(trial.experiment.calls, trial.experiment.schedule, at).flatMap(({ id }) => stepsOfCall(trial, id));
  return [...own.slice(own.findIndex(hasEffect) + 1), ...later].filter(
    ({ isOnReplica, reads }) => isOnReplica && intersects(reads, writes),
  );
}

/** Without a recording, each operation is followed by each writer that reads its data, which may be the same operation. */
function* tryWrittenPairs(search: FaultSearch): Work<void> {
  const writers = [...search.profiles.values()].filter(({ isReader }) => !isReader);
  const schedule = { kind: 'replay', fault: 'stale-read', changes: [1, 2], at: [1] } as const;
  const actionOf = (operation: string) => ({ operation, variant: 0 });
  for (const first of writers)
    for (const second of writers.filter(({ data }) => intersects(data.reads, first.data.writes))) {
      const needs = [...new Set([...first.needs, ...second.needs])].filter(
        (name) => name !== first.operation || first.needs.includes(name),
      );
      const group = search.groupOf([first.operation, second.operation].map(actionOf), needs.map(actionOf));
      const experiment = { ...group, schedule: { ...schedule, isReference: true } } as const;
      const outcome = yield* search.run(experiment);
      // A pair that never reads a replica is tried too, so that a fix which reads from the primary can be checked.
      const isTried =
        staleReadsOf({ experiment, outcome }, 1).some(({ call }) => call === '2') || !outcome.steps.some((step) => step.isOnReplica);
      if (isTried) yield* search.attempt({ ...group, schedule });
    }
}

export const staleRead: CallFault<ReplaySchedule> = {
  name: 'stale-read',
  askedBy: ['replica-lag'],
  needs: { ability: 'lag', words: 'with replication lag' },
  effect: 'replays',
  findingKind: 'replica',
  placeKind: 'lag',
  isIn: ({ schedule }) => schedule.kind === 'replay' && schedule.fault === 'stale-read',
  *cases(search) {
    const { requests, isQuick } = search.replays;
    if (!isQuick && requests.length === 0 && search.abilities.includes('replay')) return yield* tryWrittenPairs(search);
    const reference = isQuick ? null : yield* runReference(search);
    if (reference === null) return;
    const { changes } = reference.experiment.schedule;
    // A repeated view has the cookies from before the change, so it would lack a cookie that pins its client to the primary.
    const calls = reference.experiment.calls.filter(({ id }) => !['warming', 'again'].includes(requests[id - 1]?.extra ?? ''));
    const tried = new Set<string>();
    for (const at of changes) {
      const reads = staleReadsOf(reference, at);
      const key = JSON.stringify([requests[at - 1]?.kind, reads.map(({ signature }) => signature)]);
      // One change is always tried, so that a fix which reads from the primary can be checked.
      if ((reads.length === 0 && (tried.size > 0 || at !== changes.at(-1))) || tried.has(key)) continue;
      tried.add(key);
      const { client, typedValues = [], request = '' } = requests[at - 1] ?? {};
      const ofClient = calls.flatMap(({ id }) => (requests[id - 1]?.client === client ? id : []));
      const itemReads = ofClient.filter((id) => id !== at && isOfItem(request, requests[id - 1]?.request ?? ''));
      const writer = { calls: ofClient, itemReads, values: typedValues.filter(({ length }) => length >= SHORTEST_VALUE) };
      yield* search.attempt({
        ...reference.experiment,
        calls,
        schedule: { kind: 'replay', fault: 'stale-read', changes, at: [at], writer },
      });
    }
  },
  async run(stage, calls, schedule) {
    const [answers, [at = 0], { lagMs }] = [[] as Answer[], schedule.at, stage.timing];
    const lagging = callsUnderLag(calls, schedule, at);
    let endMs = Number.POSITIVE_INFINITY;
    for (const call of calls) {
      if (call.id === at && !schedule.isReference) await stage.delayReplication(lagMs);
      // `sleep` ends the lag. A client may be pinned to the primary only briefly, so the lag must not last longer than `lagMs`.
      if (lagging.indexOf(call) > 0 && stage.nowMs > endMs) await stage.sleep(0);
      answers.push(await sendCall(stage, call));
      if (call.id === at) endMs = stage.nowMs + lagMs;
      if (call === lagging.at(-1)) await settleAfter(stage, changeOf({ calls, schedule }) as OperationCall, schedule);
      if (call.id !== at && !lagging.slice(0, -1).includes(call)) await settleAfter(stage, call, schedule);
    }
    return { answers, hit: null, heldMs: 0, wasBlocked: false };
  },
  *judge(trial, oracle) {
    const { calls, schedule } = trial.experiment;
    const reference = yield* oracle.run({ ...trial.experiment, schedule: { ...schedule, isReference: true } });
    const [[at = 0], { calls: ofWriter = [], itemReads = [], values = [] } = {}] = [schedule.at, schedule.writer];
    const answerIn = ({ outcome }: Trial, id: number): Answer | undefined => outcome.answers.find((answer) => answer.id === id);
    const lagging = [at, ...callsUnderLag(calls, schedule, at).map(({ id }) => id)];
    if (lagging.some((id) => asksToTryAgain(answerIn(trial, id)?.status ?? null))) return null;
    // Written operations may come from different clients, so a refusal is a permitted stale answer.
    if (schedule.writer === undefined && lagging.some((id) => !answerIn(trial, id)?.ok && answerIn(reference, id)?.ok)) return null;
    const missesOwnWrite = (id: number): boolean => {
      const [own, usual] = [answerIn(trial, id), answerIn(reference, id)];
      const [text, usualText] = [own, usual].map((answer) => JSON.stringify(answer?.body ?? null)) as [string, string];
      const lacks = (value: string): boolean => usualText.split(value).length > text.split(value).length;
      return ofWriter.includes(id) && usual?.ok === true && (own?.ok !== true || (id !== at && values.some(lacks)));
    };
    const comparedIds = calls.flatMap(({ id }) => (!lagging.includes(id) || itemReads.includes(id) || missesOwnWrite(id) ? id : []));
    return (yield* oracle.compareReplays(trial, reference, { comparedIds }))?.objection() ?? null;
  },
  diagnose(steps, trial) {
    const { harmful, rival, calls } = diagnoseReplay('replica behind', steps, trial);
    const reads = staleReadsOf(trial, trial.experiment.schedule.at[0] as number);
    const read = reads.findLast(({ call }) => call === `${calls?.[1].id}`) ?? reads[0];
    const write = stepsOfCall(trial, calls?.[0].id ?? 0).find(({ writes }) => intersects(writes, read?.reads ?? []));
    return { kind: 'replica behind', first: write ?? rival, rival: harmful && read, harmful: harmful ?? read, calls };
  },
  circumstance: ({ experiment }) => `the replica does not have the write of ${changeOf(experiment)?.operation} yet`,
  describe: ({ experiment }, _, { lagMs }) => ({
    sides: ['without lag', 'with replication lag'],
    reference: 'a replica without lag',
    events: [`The replica gets the writes of ${changeOf(experiment)?.operation} about ${lagMs} ms late, while the next requests run.`],
  }),
};
