/** The PBFT protocol for any host: how to create a replica, and the schemas of its messages and records. */
import type { NodeId, Protocol, StateMachine } from '../../base/core/index.ts';
import type { PbftConfig } from './config.ts';
import { messageSchema, type PbftMessage } from './message.ts';
import { Pbft } from './pbft.ts';
import type { PbftIndication } from './pbft-base.ts';
import { timerNames } from './pbft-timers.ts';
import { type PbftRecord, recordSchema } from './record.ts';

/** The settings of a replica, and the state machine that executes its requests. */
export interface PbftServiceConfig extends PbftConfig {
  machine(id: NodeId): StateMachine;
}

export const pbftProtocol: Protocol<PbftServiceConfig, PbftMessage, PbftRecord, PbftIndication> = {
  name: 'pbft',
  create: (id, peers, config) => new Pbft(id, peers, config, config.machine(id)),
  message: messageSchema,
  record: recordSchema,
  timers: timerNames,
};
