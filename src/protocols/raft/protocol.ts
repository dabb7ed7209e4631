/** The Raft protocol for any host: how to create a node, and the schemas of its messages and records. */
import type { OrderingIndication, Protocol } from '../../base/core/index.ts';
import { timers } from './clock.ts';
import type { RaftConfig } from './config.ts';
import { messageSchema, type RaftMessage } from './message.ts';
import { Raft } from './raft.ts';
import { type RaftRecord, recordSchema } from './record.ts';

export const raftProtocol: Protocol<RaftConfig, RaftMessage, RaftRecord, OrderingIndication> = {
  name: 'raft',
  create: (id, peers, config) => new Raft(id, peers, config),
  message: messageSchema,
  record: recordSchema,
  timers: Object.keys(timers),
};
