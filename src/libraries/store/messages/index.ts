/** etcd's API as data: its messages, calls and errors. */
export {
  AlarmAction,
  AlarmMember,
  AlarmRequest,
  AlarmResponse,
  AlarmType,
  ClusterMember,
  HashKvRequest,
  HashKvResponse,
  MemberListResponse,
  SnapshotResponse,
  StatusResponse,
} from './cluster.ts';
export { CampaignRequest, LeaderKey, LeaderResponse } from './concurrency.ts';
export { ErrorStatus, etcdErrors, GrpcCode } from './errors.ts';
export { type ByteString, bool, type Field, id, int, type MessageType, message, nested, repeated, type ValueOf } from './field.ts';
export { HealthResponse, ServingStatus } from './health.ts';
export {
  CompactionRequest,
  Compare,
  CompareResult,
  CompareTarget,
  DeleteRangeRequest,
  DeleteRangeResponse,
  EmptyRequest,
  HeaderResponse,
  KeyValue,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  RequestOp,
  ResponseHeader,
  ResponseOp,
  SortOrder,
  SortTarget,
  TxnRequest,
  TxnResponse,
} from './kv.ts';
export { LeaseGrantRequest, LeaseGrantResponse, LeaseId, LeaseTimeToLiveRequest, LeaseTimeToLiveResponse } from './lease.ts';
export { type Method, methods } from './methods.ts';
export { EventType, WatchCreateRequest, WatchEvent, WatchFilter, WatchRequest, WatchResponse } from './watch.ts';
