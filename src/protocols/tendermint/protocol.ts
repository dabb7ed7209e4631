/** The Tendermint protocol for any host: how to create a node, and the schemas of its messages and records. */
import type { OrderingIndication, Protocol } from '../../base/core/index.ts';
import type { TendermintConfig } from './config.ts';
import { messageSchema, type TendermintMessage } from './message.ts';
import { recordSchema, type TendermintRecord } from './record.ts';
import { Tendermint } from './tendermint.ts';
import { timerNames } from './tendermint-base.ts';

export const tendermintProtocol: Protocol<TendermintConfig, TendermintMessage, TendermintRecord, OrderingIndication> = {
  name: 'tendermint',
  create: (id, peers, config) => new Tendermint(id, peers, config),
  message: messageSchema,
  record: recordSchema,
  timers: timerNames,
};
