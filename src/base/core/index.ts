export { type BeliefKind, beliefKinds, beliefNames, beliefSource, moduleBelief } from './beliefs.ts';
export { lowerBound, partitionPoint } from './binary-search.ts';
export { checkFields, findFieldMistake } from './check-fields.ts';
export { checkRequest, checkRequestOrRead, isId } from './check-request.ts';
export { decodeValue, encodeValue, Reader, Writer } from './codec.ts';
export { ComparisonWriter } from './comparison-writer.ts';
export { type ComposedConfig, compose } from './compose.ts';
export { ComposedNode } from './composed-node.ts';
export type { ComposedRecord, ModuleMessage, ModuleRecord } from './composed-schema.ts';
export { contentHash, hashBytes, type Sha256, useSha256 } from './content-hash.ts';
export { copyBytes, copyValue, describeUnsupported, isRecord, valueError } from './copy-value.ts';
export { type ErrorKind, errorKinds } from './error-kinds.ts';
export {
  type ErrorCode,
  type ErrorData,
  exitCodes,
  fail,
  InvariantViolation,
  invariant,
  LightconeError,
} from './errors.ts';
export { type FieldTable, guardedFields, type OptionFields, pickFields } from './field-table.ts';
export { Fifo } from './fifo.ts';
export { isObject, parseJson, percentDecode } from './foreign-data.ts';
export { getOrCreate } from './get-or-create.ts';
export { groupBy } from './group-by.ts';
export { digest, hash32, RollingHash } from './hash.ts';
export { hiddenAddress, hideSecrets, merged, secretSpans } from './hidden-address.ts';
export type { Module, Modules } from './module.ts';
export { editsBetween, nearest } from './nearest.ts';
export type { RunningNode } from './node-host.ts';
export { type HostClock, type HostDriver, type HostJournal, type HostKeys, NodeHost } from './node-host.ts';
export type { Protocol } from './protocol.ts';
export { agreementCosts, type Formula, formula, type PlanProtocol, pairs, planProtocols } from './protocol-costs.ts';
export { beat, beginRun, EXPLORING, endRun, PULSE_WORDS, readPulse, runningSeed, sharePulse, withoutPulse } from './pulse.ts';
export { hashText, mix32, Random } from './random.ts';
export { type AddedField, refuseRedeclaredFields, refuseReplacedParts, type Unchecked } from './released.ts';
export type { Schema, TypeOf } from './schema.ts';
export * as schema from './schema.ts';
export type {
  ApplyIndication,
  Command,
  CompactRequest,
  LeaderIndication,
  OrderingIndication,
  ReadReadyIndication,
  RestoreIndication,
  StateMachine,
} from './state-machine.ts';
export { dictionary, plainCopy, StateNode } from './state-node.ts';
export type {
  ClockInput,
  Effects,
  IndicationInput,
  Input,
  LoadedInput,
  MessageInput,
  Node,
  NodeId,
  Outcome,
  PersistedInput,
  Proof,
  Reply,
  ReplyInput,
  Request,
  RequestInput,
  RequestMode,
  SignedInput,
  StartInput,
  TimerInput,
  Token,
  VerifiedInput,
} from './step.ts';
export { ChunkDecoder, decodeText } from './text-decoder.ts';
export { isError, isRefusedPromise, synchronous, throwIfError } from './user-results.ts';
export { equalValues, setField, type Value } from './value.ts';
