/** What the user does at the playhead. A gesture keeps everything up to that moment, and discards what was to come after it. */
import type { NodeId } from '../../../src/base/core/index.ts';
import type { MessageFault } from '../../../src/simulator/index.ts';
import type { RecordedMessage } from '../../../src/verdicts/report/index.ts';
import type { Fault, FaultAction, ScriptedOperation } from '../../../src/verdicts/scenario/index.ts';
import { LONGEST_MS, nodeName, oneWay, type Story } from './story.ts';

export type Gesture =
  | { readonly kind: 'begin'; readonly faults: readonly FaultAction[] }
  | { readonly kind: 'end'; readonly which: (fault: Fault) => boolean }
  | { readonly kind: 'ask'; readonly operation: Omit<ScriptedOperation, 'atMs'> }
  /** The message must be in flight. */
  | { readonly kind: 'tamper'; readonly message: RecordedMessage; readonly action: MessageFault['action'] };

/** How a traitor may behave, by the behaviours of the simulator's adversaries. */
export const treasons = {
  equivocate: 'Tell nodes different things',
  mutate: 'Garble some messages',
  silent: 'Say nothing',
} as const;

export const DELAY_MS = 500;
/** How long the run goes on after a gesture, at least. */
const AFTERMATH_MS = 4000;

const holds = ({ atMs, forMs = Number.POSITIVE_INFINITY }: Fault, atUs: number): boolean =>
  atMs * 1000 <= atUs && atUs < (atMs + forMs) * 1000;

export const activeFaults = ({ faults }: Story, atUs: number): readonly Fault[] =>
  faults.filter((fault) => fault.fault !== 'restart' && holds(fault, atUs));

/** The time at which a gesture at the playhead takes effect: the next whole millisecond. */
export const effectMs = (atUs: number): number => Math.floor(atUs / 1000) + 1;

function pastOf(story: Story, atUs: number): Story {
  const isPast = ({ atMs = 0 }: { readonly atMs?: number }): boolean => Math.round(atMs * 1000) <= atUs;
  const open = ({ forMs: _, ...fault }: Fault): Fault => fault;
  return {
    ...story,
    durationMs: Math.min(LONGEST_MS, Math.max(story.durationMs, effectMs(atUs) + AFTERMATH_MS)),
    operations: story.operations.filter(isPast),
    faults: story.faults.filter(isPast).map((fault) => (holds(fault, atUs) ? open(fault) : fault)),
    messageFaults: story.messageFaults.filter(isPast),
  };
}

function tamper({ messageFaults }: Story, atUs: number, message: RecordedMessage, action: MessageFault['action']): readonly MessageFault[] {
  const which = { from: nodeName(message.from), to: nodeName(message.to), number: message.number };
  const earlier = messageFaults.find(({ from, to, number }) => from === which.from && to === which.to && number === which.number);
  const atMs = earlier?.atMs ?? atUs / 1000;
  const variant = earlier?.action === 'rewrite' ? earlier.variant + 1 : 0;
  const how = action === 'drop' ? { action } : action === 'delay' ? { action, byMs: DELAY_MS } : { action, variant };
  return [...messageFaults.filter((fault) => fault !== earlier), { ...which, atMs, ...how }];
}

export function applyGesture(story: Story, atUs: number, gesture: Gesture): Story {
  const past = pastOf(story, atUs);
  const atMs = effectMs(atUs);
  switch (gesture.kind) {
    case 'begin': {
      const active = activeFaults(past, atUs).map(({ atMs: _, ...action }) => JSON.stringify(action));
      const fresh = gesture.faults.filter((action) => !active.includes(JSON.stringify(action)));
      return { ...past, faults: [...past.faults, ...fresh.map((action) => ({ ...action, atMs }))] };
    }
    case 'end': {
      const ending = activeFaults(past, atUs).filter(gesture.which);
      return { ...past, faults: past.faults.map((fault) => (ending.includes(fault) ? { ...fault, forMs: atMs - fault.atMs } : fault)) };
    }
    case 'ask':
      return { ...past, operations: [...past.operations, { ...gesture.operation, atMs }] };
    case 'tamper':
      return { ...past, messageFaults: tamper(past, atUs, gesture.message, gesture.action) };
  }
}

const cuts = (fault: Fault, from: NodeId, to: NodeId): boolean =>
  fault.fault === 'partition' && fault.shape === 'one-way' && fault.from[0] === nodeName(from) && fault.to[0] === nodeName(to);

/** Mends a link that is cut in any direction, and cuts one that works. */
export function toggleLink(story: Story, atUs: number, from: NodeId, to: NodeId, isOneWay: boolean): Gesture {
  const which = (fault: Fault): boolean => cuts(fault, from, to) || cuts(fault, to, from);
  if (activeFaults(story, atUs).some(which)) return { kind: 'end', which };
  return { kind: 'begin', faults: isOneWay ? [oneWay(from, to)] : [oneWay(from, to), oneWay(to, from)] };
}

/** The story with another number of nodes, without what concerns nodes that are gone. */
export function resized(story: Story, nodes: number): Story {
  const exist = (...names: readonly string[]): boolean => names.every((name) => Number(name.slice(1)) <= nodes);
  const fits = (fault: Fault): boolean => ('from' in fault ? exist(...fault.from, ...fault.to) : !('node' in fault) || exist(fault.node));
  return {
    ...story,
    nodes,
    faults: story.faults.filter(fits),
    operations: story.operations.filter(({ node }) => exist(node)),
    messageFaults: [],
  };
}
