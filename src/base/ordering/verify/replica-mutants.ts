/**
 * Mutants of the replica between the agreed order and its clients, which all protocols share: sessions (Ongaro, thesis
 * 6.3), stale reads, and group commit.
 */
import type { Command, Effects, Input, OrderingIndication, Token, Value, Writer } from '../../core/index.ts';
import { Replica } from '../index.ts';

type Out<M, R> = Effects<M, R, OrderingIndication>;

class SnapshotWithoutSessions<M, R> extends Replica<M, R> {
  override takeSnapshot(): Value {
    return { machine: this.machine.snapshot(), sessions: [] };
  }
}

class RetryAppliedTwice<M, R> extends Replica<M, R> {
  override isFresh(command: Command): boolean {
    return this.sessions.standing(command.session, command.id) !== 'unknown';
  }
}

class EvictedAppliedAgain<M, R> extends Replica<M, R> {
  override isFresh(command: Command): boolean {
    return super.isFresh(command) || this.sessions.standing(command.session, command.id) === 'unknown';
  }
}

class OlderThanAsked<M, R> extends Replica<M, R> {
  override step(input: Input<M, R>, out: Out<M, R>): void {
    if (input.kind !== 'request' || input.request.minRevision === undefined) return super.step(input, out);
    const { minRevision: _, ...request } = input.request;
    super.step({ ...input, request }, out);
  }
}

/** An fsync makes only those writes durable that were made before it began, not those that joined the queue later. */
class SyncForLatecomers<M, R> extends Replica<M, R> {
  #newest: Token = 0;
  override persist(token: Token, record: R): void {
    this.#newest = token;
    super.persist(token, record);
  }
  override checkpoint(token: Token, record: R): void {
    this.#newest = token;
    super.checkpoint(token, record);
  }
  override step(input: Input<M, R>, out: Out<M, R>): void {
    super.step(input.kind === 'persisted' ? { ...input, token: this.#newest } : input, out);
  }
  override clone(): Replica<M, R> {
    const copy = super.clone() as SyncForLatecomers<M, R>;
    copy.#newest = this.#newest;
    return copy;
  }
  override encode(w: Writer): void {
    super.encode(w);
    w.uint(this.#newest);
  }
}

export type AnyReplicaClass = typeof Replica;

export const replicaMutants: readonly {
  readonly id: string;
  readonly about: string;
  readonly expected: string;
  readonly replica: AnyReplicaClass;
}[] = [
  {
    id: 'snapshot-without-sessions',
    about: 'leaves client sessions out of its snapshots',
    expected: 'state-follows-order, equal-states, linearizability',
    replica: SnapshotWithoutSessions,
  },
  {
    id: 'retry-applied-twice',
    about: 'applies a retried command twice',
    expected: 'state-follows-order, linearizability',
    replica: RetryAppliedTwice,
  },
  {
    id: 'evicted-applied-again',
    about: 'applies commands of evicted sessions, so that a retry may be applied twice',
    expected: 'state-follows-order, linearizability',
    replica: EvictedAppliedAgain,
  },
  {
    id: 'older-than-asked',
    about: 'ignores the minimum revision that a stale read asks for',
    expected: 'stale-reads',
    replica: OlderThanAsked,
  },
  {
    id: 'sync-for-latecomers',
    about: 'treats writes that began during an fsync as durable (group commit)',
    expected: 'applied-is-durable, durable-acceptance, leader-completeness, chosen-by-quorum',
    replica: SyncForLatecomers,
  },
];
