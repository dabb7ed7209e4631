export { type Asker, encodeAsker, refusal, success } from './asker.ts';
export { Client, type ClientConfig, oneAnswer, uniqueId } from './client.ts';
export { ConfigurationHistory, type InForceFrom } from './history.ts';
export { type Journal, saveRecord } from './journal.ts';
export { type Key, KeyValue, type KeyValueOp } from './key-value.ts';
export { callMachine, type MachineResult, machineFailure, machineInput, recalledResult, rememberedAnswer } from './machine-call.ts';
export { Outbox, type PendingWrite } from './outbox.ts';
export { equalAnswers, QuorumClient, type QuorumClientConfig } from './quorum-client.ts';
export { encodeReads, type PendingRead, ReadQueue } from './read-queue.ts';
export { defaultReplicaConfig, openSession, Replica, type ReplicaConfig } from './replica.ts';
export { Reports } from './reports.ts';
export {
  type Answer,
  type Asking,
  boundRules,
  type Chooser,
  type ClientRule,
  clientTimers,
  type Next,
  type RetryConfig,
  RetryingClient,
  refuseOverrides,
  type Signed,
} from './retrying-client.ts';
export { keyValue } from './services/procedures.ts';
export type { Asked, Service, ServiceAnswer } from './services/service.ts';
export { Sessions, type Standing } from './sessions.ts';
export { valueBytes } from './value-bytes.ts';
