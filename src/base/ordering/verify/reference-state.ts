/**
 * The state that follows from the agreed order: one replica that receives only the commands. All other replicas must
 * reach the same state.
 */
import {
  type Command,
  ComparisonWriter,
  digest,
  type Effects,
  type Node,
  type OrderingIndication,
  type RequestInput,
  type StateMachine,
  type Value,
} from '../../core/index.ts';
import { KeyValue, Replica, type ReplicaConfig } from '../index.ts';

const nothing = (): void => {};
const mute: Effects<never, never, OrderingIndication> = {
  send: nothing,
  persist: nothing,
  checkpoint: nothing,
  load: nothing,
  sign: nothing,
  verify: nothing,
  timer: nothing,
  request: nothing,
  reply: nothing,
  indicate: nothing,
  belief: nothing,
  choose: () => 0,
};

/** Agreed already: whatever it is asked, it has the commands applied. */
function orderedBefore(commands: readonly (Command | null)[]): Node<never, never, OrderingIndication> {
  const node: Node<never, never, OrderingIndication> = {
    step: (_input, out) => out.indicate({ kind: 'apply', first: 1, commands }),
    clone: () => node,
    encode: nothing,
  };
  return node;
}

const MOST_WAITING_READS = 1000;

/** The configuration that the replicas of a simulated run and their reference have in common. */
export function replicaConfig({ snapshotEvery, maxSessions }: Pick<ReplicaConfig, 'snapshotEvery' | 'maxSessions'>): ReplicaConfig {
  return { snapshotEvery, maxSessions, maxWaitingReads: MOST_WAITING_READS };
}

/** Returns the state of a replica in a comparable form. */
export function replicaDigest<M, R>(replica: Replica<M, R>): string {
  const w = new ComparisonWriter();
  replica.machine.encode(w);
  replica.sessions.encode(w);
  return `${replica.applied}:${digest(w.bytes, w.length)}`;
}

/** `commands` from position 1 on. */
export function referenceDigest(
  commands: readonly (Command | null)[],
  config: ReplicaConfig,
  machine: StateMachine = new KeyValue(),
): string {
  const replica = new Replica<never, never>(orderedBefore(commands), machine, { ...config, snapshotEvery: 0 });
  const op: Value = null;
  const input: RequestInput = { kind: 'request', now: 0, from: 0, request: { id: 1, session: 0, op, mode: 'admin' } };
  replica.step(input, mute);
  return replicaDigest(replica);
}
