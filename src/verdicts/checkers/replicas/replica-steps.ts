/**
 * What the replicas of one piece of data know, step by step. A replica tells it by beliefs of the kind `x-changes`: which
 * change it made or received, and what it shows then.
 */
import { getOrCreate, LightconeError, mix32, type Value } from '../../../base/core/index.ts';
import type { BeliefRecord, TraceView } from '../../trace/index.ts';

export const CHANGES = 'x-changes';

/** One step of a replica: exactly one of `made`, `received` and `kept`. */
export interface ReplicaStep {
  /** A change that was made here. Its name is unique. */
  readonly made?: string;
  /** Changes of others that arrived together. */
  readonly received?: readonly string[];
  /** After a restart: all changes that the replica still has. */
  readonly kept?: readonly string[];
  /** The value after this step. Absent: it is not compared. */
  readonly shows?: Value;
}

export interface Change {
  readonly name: string;
  /** Unique, and never 0. */
  readonly number: number;
  /** The replica that made the change. Its first `before` changes came earlier. Null: the trace does not name it. */
  by: Life | null;
  before: number;
  /** True if another replica has the change. */
  told: boolean;
}

/** A replica from one start to the next. */
export interface Life {
  readonly replica: string;
  readonly known: Set<Change>;
  /** In the order of arrival. */
  readonly changes: Change[];
  /** A hash of `known` that does not depend on the order. */
  high: number;
  low: number;
}

/** The replicas of one piece of data, up to their latest steps. */
export class Replicas {
  readonly #changes = new Map<string, Change>();
  readonly #lives = new Map<string, Life>();
  #count = 0;

  /** What a replica knows now. */
  life(replica: string): Life {
    return this.#lives.get(replica) ?? this.#born(replica);
  }

  #born(replica: string): Life {
    const life: Life = { replica, known: new Set(), changes: [], high: 0, low: 0 };
    this.#lives.set(replica, life);
    return life;
  }

  /** Returns the changes that are new to the replica. */
  take(replica: string, { made, received = [], kept }: ReplicaStep): readonly Change[] {
    const life = kept === undefined ? this.life(replica) : this.#born(replica);
    if (made !== undefined) return this.#learn(life, [this.#made(life, made)]);
    const changes = (kept ?? received).map((name) => this.#named(name));
    if (kept === undefined) for (const change of changes) change.told = true;
    return this.#learn(life, changes);
  }

  #named(name: string): Change {
    return getOrCreate(this.#changes, name, () => ({ name, number: ++this.#count, by: null, before: 0, told: false }));
  }

  /** What was lost in a crash before anybody heard of it may give its name to another change. */
  #made(life: Life, name: string): Change {
    const before = this.#changes.get(name);
    if (before?.told === false && !life.known.has(before)) this.#changes.delete(name);
    const change = this.#named(name);
    if (change.by === null) [change.by, change.before] = [life, life.changes.length];
    return change;
  }

  #learn(life: Life, changes: readonly Change[]): readonly Change[] {
    const fresh = [...new Set(changes)].filter((change) => !life.known.has(change));
    for (const change of fresh) {
      life.known.add(change);
      life.changes.push(change);
      life.high ^= mix32(change.number);
      life.low ^= mix32(mix32(change.number) + change.number);
    }
    return fresh;
  }
}

const isNames = (value: unknown): value is readonly string[] => Array.isArray(value) && value.every((name) => typeof name === 'string');

/** Throws LC_HISTORY_OPERATION for a belief that is no step. */
function stepOf({ value, seq }: BeliefRecord): ReplicaStep {
  const step = value as ReplicaStep | null;
  const { made, received, kept } = step ?? {};
  const given = [made, received, kept].filter((part) => part !== undefined);
  if (given.length === 1 && (typeof made === 'string' || isNames(received ?? kept))) return step as ReplicaStep;
  throw new LightconeError(
    'LC_HISTORY_OPERATION',
    `the belief ${CHANGES} with seq ${seq} needs one of "made" (a name), "received" and "kept" (lists of names), not ${JSON.stringify(value)}`,
    { seq },
  );
}

export interface RecordedStep {
  /** What the replicas are of. */
  readonly subject: string;
  readonly replica: string;
  readonly step: ReplicaStep;
}

export const stepsOf = (view: TraceView): readonly RecordedStep[] =>
  view.beliefs
    .filter(({ kind }) => kind === CHANGES)
    .map((belief) => ({ subject: belief.subject, replica: belief.node, step: stepOf(belief) }));
