/**
 * How old is what a standby shows? It is as fresh as the last moment whose data it has replayed completely. That is
 * measured by the observer's clock alone, and it is right when nobody writes and when a standby is cut off. The answer is
 * late by up to two looks.
 */
import { type Answer, hasAnswered, type View } from './view.ts';

/** A standby that lags by more than this causes a warning. */
export const STALE_MS = 10_000;

interface Mark {
  /** Everything that the primary had at this moment is there. */
  readonly freshMs: number;
  /** What the primary had at `sinceMs`, which the standby has yet to reach. */
  readonly goal: number;
  readonly sinceMs: number;
}

export class Staleness {
  readonly #marks = new Map<string, Mark>();

  /** Returns the age of each answering standby's data in milliseconds. It needs the answer of exactly one primary. */
  after(views: readonly View[], nowMs: number): ReadonlyMap<string, number> {
    const answers = views.filter(hasAnswered);
    const [primary, ...others] = answers.filter(({ role }) => role === 'primary');
    if (primary === undefined || others.length > 0) return new Map();
    // If it becomes a standby again, its age counts from now and not from before its promotion.
    this.#marks.set(primary.node, { freshMs: nowMs, goal: primary.position, sinceMs: nowMs });
    return new Map(answers.filter(({ role }) => role === 'standby').map((standby) => [standby.node, this.#age(standby, primary, nowMs)]));
  }

  #age({ node, position }: Answer, primary: Answer, nowMs: number): number {
    const known = this.#marks.get(node) ?? { freshMs: nowMs, goal: primary.position, sinceMs: nowMs };
    const here = { goal: primary.position, sinceMs: nowMs };
    const reached = position >= primary.position ? nowMs : position >= known.goal ? known.sinceMs : null;
    const mark = reached === null ? known : { ...here, freshMs: reached };
    this.#marks.set(node, mark);
    return nowMs - mark.freshMs;
  }
}
