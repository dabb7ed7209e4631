/**
 * One instance serves a change, and another instance serves the requests after it.
 *
 * 1. One replay switches the instance after every change. If its result matches the single-instance replay, a quick search ends here.
 * 2. Each further replay sends one change to the second instance. A difference then identifies the change that the first instance misses.
 */
import { type ReplaySchedule, refusesLogin, type Work } from '../experiments/index.ts';
import type { FaultSearch, Trial } from './fault.ts';
import { changeOf, changesToTry, firstDifferenceOf, type Replay, replayFault, runReference } from './replay.ts';

const LOCAL_LOGIN = 'because a login works only on the instance that made it: the service needs sticky sessions';

function moveCalls({ calls, schedule: { changes }, ...experiment }: Replay, at: readonly number[], hasOwnDisks: boolean): Replay {
  const schedule = { kind: 'replay', fault: 'other-instance', changes, at, ...(hasOwnDisks && { hasOwnDisks }) } as const;
  return { ...experiment, schedule, calls: calls.map((call) => ({ ...call, instance: Number(at.includes(call.id)) })) };
}

/** The warming views go to the instance that is not serving the client at that moment. */
function alternateInstances({ replays: { requests } }: FaultSearch, replay: Replay, hasOwnDisks: boolean): Replay {
  const { changes } = replay.schedule;
  const instanceOf = (id: number): number =>
    (changes.filter((each) => each < id).length + Number(requests[id - 1]?.extra === 'warming')) % 2;
  return { ...moveCalls(replay, changes, hasOwnDisks), calls: replay.calls.map((call) => ({ ...call, instance: instanceOf(call.id) })) };
}

/** Whether requests fail if another instance serves the first login. Without a recorded login, tests the first change instead. */
function* hasLocalLogin(search: FaultSearch, { experiment, outcome }: Trial<ReplaySchedule>, hasOwnDisks: boolean): Work<boolean> {
  const login = search.replays.requests.findIndex(({ isLogin }) => isLogin) + 1;
  const id = login || (experiment.schedule.changes[0] as number);
  const { answers } = yield* search.run(moveCalls(experiment, [id], hasOwnDisks));
  const failed = answers.filter(({ ok }, i) => !ok && outcome.answers[i]?.ok === true);
  return login > 0 ? failed.length > 0 : failed[0]?.id === id && refusesLogin(failed[0].status);
}

/** Returns false if a login works only on the instance that made it. */
function* tryInstances(search: FaultSearch, reference: Trial<ReplaySchedule>, hasOwnDisks: boolean): Work<boolean> {
  const { experiment } = reference;
  const all = alternateInstances(search, experiment, hasOwnDisks);
  const wrongId = yield* firstDifferenceOf(search, all);
  if (wrongId !== undefined && (yield* hasLocalLogin(search, reference, hasOwnDisks))) return false;
  let isExplained = wrongId === undefined;
  if (isExplained) yield* search.attempt(all);
  for (const id of changesToTry(search, experiment.schedule.changes, wrongId)) {
    const [own, shared] = [moveCalls(experiment, [id], hasOwnDisks), moveCalls(experiment, [id], false)];
    const differs = !search.isOver() && (yield* firstDifferenceOf(search, own)) !== undefined;
    isExplained ||= differs;
    yield* search.replays.attempt(differs && (yield* firstDifferenceOf(search, shared)) !== undefined ? shared : own);
  }
  if (!isExplained)
    search.addLimit('which change makes two instances disagree: the replay differs only if it switches instances after every change');
  return true;
}

export const otherInstance = replayFault({
  name: 'other-instance',
  askedBy: ['deploy'],
  findingKind: 'instance',
  placeKind: 'instance',
  *cases(search) {
    const reference = search.replays.hasTwoFronts ? yield* runReference(search) : null;
    if (reference === null) return;
    const hasFiles = reference.outcome.hasChangedFiles === true;
    if (hasFiles && (yield* tryInstances(search, reference, true))) return;
    search.replays.needsOneInstance = !(yield* tryInstances(search, reference, false));
    if (search.replays.needsOneInstance) search.addLimit(`stale state on another instance, ${LOCAL_LOGIN}`);
    else if (hasFiles) search.addLimit(`instances with separate disks, ${LOCAL_LOGIN}, or a shared disk`);
  },
  causeOf: ({ experiment }) => (experiment.schedule.hasOwnDisks ? 'file on one disk' : 'stale instance'),
  circumstance: ({ experiment }) => `another instance has served ${changeOf(experiment)?.operation}`,
  describe({ experiment, outcome: { localFiles = [] } }) {
    const files = localFiles.length === 0 ? '' : ` Only the second instance has its file ${localFiles[0]}.`;
    const event = `A second instance serves ${changeOf(experiment)?.operation}, and the first instance serves all other requests.${files}`;
    return { sides: ['on one instance', 'on two instances'], reference: 'one instance', events: [event] };
  },
});
