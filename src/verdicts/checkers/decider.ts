/**
 * Which algorithm decides one object: the fastest whose precondition it meets, else search. Every fast algorithm says itself
 * when it does not apply.
 */
import { partitionPoint } from '../../base/core/index.ts';
import type { Meter } from './budget.ts';
import { priorityOf } from './collections.ts';
import { decideCounting } from './counting.ts';
import type { Domain } from './domain.ts';
import type { FastAnswer } from './fast-answer.ts';
import { decideFifo } from './fifo.ts';
import { decideLifo } from './lifo.ts';
import type { Suspects } from './minimise.ts';
import { DIFFERS, type Machine, READ, WRITE } from './model.ts';
import { type Part, withMakers } from './part.ts';
import { decidePriority } from './priority.ts';
import { decideToggles } from './toggles.ts';
import { decideUniqueValues } from './unique-values.ts';
import { type SearchAnswer, searchPart, searchScarceFirst } from './wgl.ts';

export const algorithms = ['zones', 'chains', 'toggles', 'counting', 'fifo', 'lifo', 'priority', 'search'] as const;

export interface Decision extends SearchAnswer {
  readonly algorithm: (typeof algorithms)[number];
  /** Where a violation shows, the likeliest first. */
  readonly suspects: readonly Suspects[];
  /** `seq` of the completion that no order got past, where the algorithm knows it; else -1. */
  readonly stuckAt: number;
}

/** States of earlier searches that are kept for the next one; more would take from its memory. */
const REMEMBERED_BYTES = 64 * 1024 * 1024;
/** Operations on each side of the moment at which a contradiction shows that are suspected first. */
const FIRST_WINDOW = 8;

/** Where the contradiction shows: operations called around the moment `at`, ever more of them. */
function around(part: Part, at: number, witness: readonly number[]): readonly Suspects[] {
  const middle = partitionPoint(part.count, (index) => (part.call[index] as number) <= at);
  const shown = [...witness, part.ret.indexOf(at)].filter((index) => index >= 0);
  const sets: Suspects[] = [];
  for (let width = FIRST_WINDOW; width < part.count; width *= 2)
    sets.push(() => {
      const flags = new Uint8Array(part.count).fill(1, Math.max(0, middle - width), middle + width);
      for (const index of shown) flags[index] = 1;
      return withMakers(part, flags);
    });
  return sets;
}

/**
 * The last write that was acknowledged before the last of these reads began, or -1. Any write that the read missed proves it; minimising
 * keeps later ones, and an earlier one may have been overwritten by its own client.
 */
function lastWriteBefore({ kind, call, ret, count }: Part, witness: readonly number[]): number {
  const read = witness.findLast((index) => kind[index] === READ) ?? -1;
  let last = -1;
  for (let i = 0; i < count && (call[i] as number) < (call[read] ?? 0); i++)
    if (kind[i] === WRITE && (ret[i] as number) < (call[read] as number) && (last < 0 || (ret[i] as number) > (ret[last] as number)))
      last = i;
  return last;
}

/** What a fast algorithm found. */
function decided(part: Part, algorithm: Decision['algorithm'], { verdict, witness, stuckAt }: FastAnswer): Decision {
  const few = (): Uint8Array => {
    const flags = new Uint8Array(part.count);
    for (const index of [...witness, lastWriteBefore(part, witness)]) if (index >= 0) flags[index] = 1;
    return flags;
  };
  const suspects = verdict === 'pass' ? [] : stuckAt === undefined ? [few] : around(part, stuckAt, witness);
  const pass = verdict === 'pass';
  return {
    verdict: pass ? 'pass' : 'violation',
    algorithm,
    suspects,
    stuckAt: stuckAt ?? -1,
    states: 0,
    reached: part.count,
    completions: part.count,
  };
}

export class PartDecider {
  readonly #machine: Machine;
  readonly #domain: Domain;
  readonly #searchOnly: boolean;
  readonly #number: (id: number) => number;
  #scratch = new Int32Array(0);

  constructor(domain: Domain, machine: Machine, searchOnly: boolean) {
    this.#domain = domain;
    this.#machine = machine;
    this.#searchOnly = searchOnly;
    this.#number = (id) => {
      const value = domain.value(id);
      return typeof value === 'number' ? value : Number.NaN;
    };
  }

  decide(part: Part, meter: Meter): Decision {
    if (this.#domain.bytesMade > REMEMBERED_BYTES) this.#domain.forget();
    const fast = this.#searchOnly ? null : this.#fast(part, meter);
    if (fast !== null) return fast;
    const answer = this.#search(part, meter);
    return { ...answer, algorithm: 'search', suspects: answer.verdict === 'violation' ? around(part, answer.stuckAt, []) : [] };
  }

  /** The verdict alone, for a part in which many updates are weakened. */
  decideWeakened(part: Part, meter: Meter): Decision['verdict'] {
    if (!this.#machine.registers) return this.decide(part, meter).verdict;
    const fast = this.#searchOnly ? null : this.#register(part, meter);
    return fast?.verdict ?? searchScarceFirst(part, meter);
  }

  #search(part: Part, meter: Meter): SearchAnswer {
    const held = this.#machine.assume?.(part);
    const answer = searchPart(part, meter, this.#domain);
    return held === undefined || held() ? answer : this.#search(part, meter);
  }

  #fast(part: Part, meter: Meter): Decision | null {
    const { registers, counts, discipline } = this.#machine;
    if (registers) return this.#register(part, meter);
    let answer: FastAnswer | null = null;
    if (counts) answer = decideCounting(part, this.#number);
    else if (discipline === 'fifo') answer = decideFifo(part);
    else if (discipline === 'lifo') answer = decideLifo(part);
    else if (discipline === 'priority') answer = decidePriority(part, (id) => priorityOf(this.#domain, id));
    if (answer === null) return null;
    meter.spend(part.count);
    return answer.verdict === 'inapplicable' ? null : decided(part, counts ? 'counting' : (discipline as 'fifo'), answer);
  }

  #register(part: Part, meter: Meter): Decision | null {
    // The states of a mutex are numbers of processes, not values of the domain.
    let size = Math.max(this.#domain.size, part.machine.initial + 1);
    for (let i = 0; i < part.count; i++) size = Math.max(size, (part.a[i] as number) + 1, (part.b[i] as number) + 1);
    if (this.#scratch.length < size) this.#scratch = new Int32Array(size);
    const unique = decideUniqueValues(part, this.#scratch);
    meter.spend(part.count);
    // Failed comparisons are not looked at there: a violation is one all the same.
    if (unique.verdict === 'violation' || (unique.verdict === 'pass' && !part.kind.includes(DIFFERS)))
      return decided(part, unique.algorithm, unique);
    const toggles = decideToggles(part, meter);
    return toggles.verdict === 'inapplicable' ? null : decided(part, 'toggles', toggles);
  }
}
