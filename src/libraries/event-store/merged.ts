/**
 * One history of what several branches wrote apart. Hybrid timestamps order the events, so every copy that has the same events
 * has the same history, whichever way they came. An event conflicts with earlier ones about the same if its author did not know
 * them: version vectors tell.
 */
import { compareTimestamps, type Timestamp } from '../../base/clocks/index.ts';
import { getOrCreate } from '../../base/core/index.ts';
import type { Fold } from './decider.ts';
import type { Event, Recorded } from './event.ts';

/** What a branch keeps as the metadata of its events. */
export interface Stamp {
  readonly at: Timestamp;
  /** The number of events of each branch that the author knew, including those of its own branch. */
  readonly saw: { readonly [branch: string]: number };
  /** The id of the command and a digest of it. With them, a restored branch knows the commands whose events it gets back. */
  readonly command?: readonly [id: string, digest: string];
  /** The metadata that the author gave. */
  readonly metadata?: unknown;
}

export interface MergeRules<State, E extends Event = Event> extends Fold<State, E> {
  /**
   * Resolves a conflict. `missed` holds earlier events of other branches that share a tag with the event and that its author did
   * not know. The result replaces the event: `[event]`, nothing, or compensating events. By default all events count.
   */
  readonly resolve?: (event: Recorded<E>, missed: readonly Recorded<E>[], state: State) => readonly E[];
}

export interface Resolution<E extends Event = Event> {
  readonly event: Recorded<E>;
  readonly missed: readonly Recorded<E>[];
  /** The events that replace it. */
  readonly counts: readonly E[];
}

export interface Merged<State, E extends Event = Event> {
  readonly state: State;
  /** The events that `resolve` replaced. */
  readonly resolved: readonly Resolution<E>[];
}

export const stampOf = ({ metadata }: Event): Stamp => metadata as Stamp;

const compareEvents = (a: Recorded, b: Recorded): number =>
  compareTimestamps(stampOf(a).at, stampOf(b).at) || (a.stream < b.stream ? -1 : a.stream > b.stream ? 1 : a.version - b.version);

/** The events in their common order. `stream` is the branch, and `position` the place in this order. */
export const inOneOrder = <E extends Event>(events: readonly Recorded<E>[]): readonly Recorded<E>[] =>
  [...events].sort(compareEvents).map((event, i) => ({ ...event, position: i + 1, time: stampOf(event).at.ms }));

/** Finds what the author of an event did not know, among earlier events with one of its tags. */
class Earlier<E extends Event> {
  /** By tag and branch, in order. */
  readonly #events = new Map<string, Map<string, Recorded<E>[]>>();

  missedBy(event: Recorded<E>): readonly Recorded<E>[] {
    const { saw } = stampOf(event);
    const missed = new Set<Recorded<E>>();
    for (const tag of event.tags ?? [])
      for (const [branch, events] of this.#events.get(tag) ?? []) {
        if (branch === event.stream) continue;
        const known = Object.hasOwn(saw, branch) ? (saw[branch] as number) : 0;
        for (let i = events.length - 1; i >= 0 && (events[i] as Recorded<E>).version > known; i--) missed.add(events[i] as Recorded<E>);
      }
    return [...missed].sort((a, b) => a.position - b.position);
  }

  add(event: Recorded<E>): void {
    for (const tag of event.tags ?? []) {
      const branches = getOrCreate(this.#events, tag, () => new Map<string, Recorded<E>[]>());
      getOrCreate(branches, event.stream, () => []).push(event);
    }
  }
}

/** The state after the events of several branches. */
export function mergedState<State, E extends Event>(rules: MergeRules<State, E>, events: readonly Recorded<E>[]): Merged<State, E> {
  const earlier = new Earlier<E>();
  const resolved: Resolution<E>[] = [];
  let state = rules.initial();
  for (const event of inOneOrder(events)) {
    const missed = rules.resolve === undefined ? [] : earlier.missedBy(event);
    const counts = missed.length === 0 ? [event] : (rules.resolve?.(event, missed, state) ?? [event]);
    if (counts.length !== 1 || counts[0] !== event) resolved.push({ event, missed, counts });
    const { position, stream, version, time } = event;
    for (const each of counts) state = rules.evolve(state, { ...each, position, stream, version, time });
    earlier.add(event);
  }
  return { state, resolved };
}
