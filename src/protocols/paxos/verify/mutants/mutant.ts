/** A mutant of Multi-Paxos: the protocol, or the replica above it, with one wrong decision. */
import type { Node, NodeId, OrderingIndication, StateMachine } from '../../../../base/core/index.ts';
import { Replica, type ReplicaConfig, type Sessions } from '../../../../base/ordering/index.ts';
import type { KnownBug } from '../../../../simulator/index.ts';
import { Paxos, type PaxosConfig, type PaxosMessage, type PaxosRecord } from '../../index.ts';

export type PaxosClass = new (id: NodeId, peers: readonly NodeId[], config: PaxosConfig) => Paxos;

export type PaxosReplicaClass = new (
  ordering: Node<PaxosMessage, PaxosRecord, OrderingIndication>,
  machine: StateMachine,
  config?: ReplicaConfig,
  sessions?: Sessions,
) => Replica<PaxosMessage, PaxosRecord>;

export interface PaxosMutant extends KnownBug {
  readonly paxos: PaxosClass;
  readonly replica: PaxosReplicaClass;
}

export function paxosMutant(id: string, about: string, expected: string, paxos: PaxosClass): PaxosMutant {
  return { id, about, expected, paxos, replica: Replica };
}

export function harmlessMutant(id: string, about: string, harmless: string, paxos: PaxosClass): PaxosMutant {
  return { id, about, expected: 'nothing', harmless, paxos, replica: Replica };
}

export function replicaMutant(id: string, about: string, expected: string, replica: PaxosReplicaClass): PaxosMutant {
  return { id, about, expected, paxos: Paxos, replica };
}
