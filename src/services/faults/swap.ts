/** Two webhook events about one object arrive in reverse order. They carry a time or a version, so the handler can tell which is newer. */
import type { OperationCall, SwapSchedule, Webhook } from '../experiments/index.ts';
import type { CallFault } from './fault.ts';
import { sendCall } from './replay.ts';

const MOST_LATER_EVENTS = 3;

const canBeOrdered = (a: Webhook, b: Webhook): boolean =>
  a.objectIds.some((id) => b.objectIds.includes(id)) &&
  Object.entries(a.clocks).some(([path, value]) => (b.clocks[path] ?? value) !== value);

export const swap: CallFault<SwapSchedule> = {
  name: 'swap',
  askedBy: ['duplicate', 'reorder', 'delay'],
  needs: { ability: 'replay', words: 'with events in reverse order' },
  effect: 'repeats',
  findingKind: 'event-order',
  placeKind: 'order',
  isIn: ({ schedule }) => schedule.kind === 'swap',
  *cases({ profile, profiles, webhookOf, groupsBefore, run, attempt, addLimit }) {
    const own = webhookOf(profile.operation);
    const later = [...profiles.values()].filter((other) => {
      const event = webhookOf(other.operation);
      return own !== undefined && event !== undefined && canBeOrdered(own, event) && groupsBefore(other).length > 0;
    });
    const events = [...profiles.keys()].flatMap((operation) => webhookOf(operation) ?? []);
    if (events.length > 1 && !events.some((a) => events.some((b) => canBeOrdered(a, b))))
      addLimit('webhooks in reverse order, because no two events have the same object id and different times or versions');
    if (later.length > MOST_LATER_EVENTS)
      addLimit(`${profile.operation} after more than the next ${MOST_LATER_EVENTS} events about its object`);
    for (const other of later.slice(0, MOST_LATER_EVENTS))
      for (const group of groupsBefore(other)) {
        const calls = group.calls.map(({ variation: _, ...call }) => call);
        if ((yield* run({ ...group, calls })).answers.some(({ ok }) => !ok)) continue;
        yield* attempt({ ...group, calls, schedule: { kind: 'swap' } });
        break;
      }
  },
  async run(stage, calls) {
    const [older, newer] = calls as readonly [OperationCall, OperationCall];
    const deliver = (call: OperationCall) => sendCall(stage, call).finally(() => stage.sleep(call.settleMs));
    const [early, late] = [await deliver(newer), await deliver(older)];
    return { answers: [early, late, ...(early.ok ? [] : [await deliver(newer)])], hit: null, heldMs: 0, wasBlocked: false };
  },
  *judge({ experiment: { calls } }, oracle) {
    const inOrder = yield* oracle.run(oracle.serialRun([{ id: 1 }, { id: 2, pauseMs: calls[0]?.settleMs ?? 0 }]));
    return yield* oracle.expectEndStateOf(inOrder, yield* oracle.run(oracle.serialRun([{ id: 1 }])));
  },
  diagnose({ isDamaging, isWrite }, { experiment: { calls }, outcome: { steps } }) {
    const split = steps.findIndex(({ call }) => call === '1');
    const [ofNewer, ofOlder] = [steps.slice(0, split), steps.slice(split)].map((part) => part.find(isDamaging) ?? part.findLast(isWrite));
    return { kind: 'events out of order', first: ofNewer, harmful: ofOlder, calls: [calls[1] as OperationCall, calls[0] as OperationCall] };
  },
  circumstance: ({ experiment: { calls } }) => `the event ${calls[0]?.operation} arrives after ${calls[1]?.operation}`,
  describe: ({ experiment: { calls }, outcome: { answers } }) => ({
    sides: ['in order', 'in reverse order'],
    reference: 'the recorded order',
    events: [
      `${calls[1]?.operation} arrives before ${calls[0]?.operation}.${answers.length > 2 ? ' It is refused, and delivered again.' : ''}`,
    ],
  }),
};
