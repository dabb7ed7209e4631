/** Questions about one moment of a recording: what is true then, and what a node can know of it. */
import { type NodeId, partitionPoint } from '../../base/core/index.ts';
import type { RecordedFault, RecordedMessage, RecordedNode, RecordedState, Recording } from './recording.ts';

/** The time in a light cone for a node of which there is no news. */
export const NO_NEWS = -1;

/** The number of leading items that pass `test`. All that pass must come first. */
function countWhile<T>(items: readonly T[], test: (item: T) => boolean): number {
  return partitionPoint(items.length, (index) => test(items[index] as T));
}

const nodeOf = ({ nodes }: Recording, node: NodeId): RecordedNode => nodes[node - 1] as RecordedNode;

export const nameOf = (recording: Recording, node: NodeId): string => recording.nodes[node - 1]?.name ?? `n${node}`;

export const serversOf = ({ servers }: Recording): readonly NodeId[] => Array.from({ length: servers }, (_, i) => i + 1);

/** Null before the start. */
export function stateAt(recording: Recording, node: NodeId, atUs: number): RecordedState | null {
  const { states } = nodeOf(recording, node);
  return states[countWhile(states, (state) => state.atUs <= atUs) - 1] ?? null;
}

/** The share of the node's timer that is left, from 1 to 0. Null if none is set. */
export function timerLeft(recording: Recording, node: NodeId, atUs: number): number | null {
  const { timers } = nodeOf(recording, node);
  const timer = timers[countWhile(timers, (each) => each.atUs <= atUs) - 1];
  if (timer === undefined || timer.dueUs === null) return null;
  return Math.max(0, (timer.dueUs - atUs) / Math.max(1, timer.dueUs - timer.atUs));
}

/** The number of messages that were delivered up to this time. */
export const deliveredBy = ({ messages, deliveries }: Recording, atUs: number): number =>
  countWhile(deliveries, (index) => (messages[index]?.deliveredUs as number) <= atUs);

/**
 * The past light cone of `node` at `atUs` (Lamport 1978). For each node, by id - 1, it is the last moment from which a chain of
 * delivered messages leads there, or NO_NEWS. Chains may pass through clients. Nothing later can have affected the node.
 * With `carriesNews`, only those messages count.
 */
export function lightCone(
  recording: Recording,
  node: NodeId,
  atUs: number,
  carriesNews?: (message: RecordedMessage) => boolean,
): readonly number[] {
  const cone = recording.nodes.map((_, i) => (i === node - 1 ? atUs : NO_NEWS));
  for (let i = deliveredBy(recording, atUs) - 1; i >= 0; i--) {
    const message = recording.messages[recording.deliveries[i] as number] as RecordedMessage;
    const { from, to, sentUs, deliveredUs } = message;
    if (carriesNews?.(message) === false) continue;
    if ((deliveredUs as number) <= (cone[to - 1] as number) && sentUs > (cone[from - 1] as number)) cone[from - 1] = sentUs;
  }
  return cone;
}

export const faultsAt = ({ faults }: Recording, atUs: number): readonly RecordedFault[] =>
  faults.filter(({ startUs, endUs }) => startUs <= atUs && (endUs === null || atUs < endUs));

/** The servers that have lied up to this time. Nothing is promised about them afterwards. */
export function liarsBy({ faults, messages }: Recording, atUs: number): readonly NodeId[] {
  const adversaries = faults.filter(({ kind, startUs }) => kind === 'adversary' && startUs <= atUs).map(({ node }) => node);
  const rewriters = messages.filter(({ change }) => change?.action === 'rewrite' && change.atUs <= atUs).map(({ from }) => from);
  return [...new Set([...adversaries, ...rewriters])];
}

/** Each moment at which a server began to lead, in order. */
export function electionsOf(recording: Recording): readonly { readonly node: NodeId; readonly atUs: number; readonly epoch: number }[] {
  return serversOf(recording)
    .flatMap((node) =>
      nodeOf(recording, node)
        .states.filter(({ leads, epoch }, i, all) => leads === true && (all[i - 1]?.leads !== true || all[i - 1]?.epoch !== epoch))
        .map(({ atUs, epoch = 0 }) => ({ node, atUs, epoch })),
    )
    .sort((a, b) => a.atUs - b.atUs);
}
