/** The Multi-Paxos protocol for any host: how to create a node, and the schemas of its messages and records. */
import type { OrderingIndication, Protocol } from '../../base/core/index.ts';
import type { PaxosConfig } from './config.ts';
import { messageSchema, type PaxosMessage } from './message.ts';
import { Paxos } from './paxos.ts';
import { timerNames } from './paxos-timers.ts';
import { type PaxosRecord, recordSchema } from './record.ts';

export const paxosProtocol: Protocol<PaxosConfig, PaxosMessage, PaxosRecord, OrderingIndication> = {
  name: 'paxos',
  create: (id, peers, config) => new Paxos(id, peers, config),
  message: messageSchema,
  record: recordSchema,
  timers: timerNames,
};
