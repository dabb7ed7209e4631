/** The calls of etcd's API that the store's client or server uses. */

import {
  AlarmRequest,
  AlarmResponse,
  AuthenticateRequest,
  AuthenticateResponse,
  HashKvRequest,
  HashKvResponse,
  MemberAddRequest,
  MemberAddResponse,
  MemberId,
  MemberListRequest,
  MemberListResponse,
  MemberUpdateRequest,
  MoveLeaderRequest,
  SnapshotResponse,
  StatusResponse,
} from './cluster.ts';
import {
  CampaignRequest,
  CampaignResponse,
  LeaderRequest,
  LeaderResponse,
  LockRequest,
  LockResponse,
  ProclaimRequest,
  ResignRequest,
  UnlockRequest,
} from './concurrency.ts';
import type { MessageType } from './field.ts';
import { HealthRequest, HealthResponse } from './health.ts';
import {
  CompactionRequest,
  DeleteRangeRequest,
  DeleteRangeResponse,
  EmptyRequest,
  HeaderResponse,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
} from './kv.ts';
import {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseId,
  LeaseLeasesResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
} from './lease.ts';
import { WatchRequest, WatchResponse } from './watch.ts';

export interface Method<Request extends object, Response extends object> {
  readonly grpcPath: string;
  readonly jsonPaths: readonly string[];
  readonly request: MessageType<Request>;
  readonly response: MessageType<Response>;
}

/** A `name` without a package is in etcd's main one. */
function method<Request extends object, Response extends object>(
  name: string,
  paths: readonly string[],
  request: MessageType<Request>,
  response: MessageType<Response>,
): Method<Request, Response> {
  return {
    grpcPath: name.includes('.') ? `/${name}` : `/etcdserverpb.${name}`,
    jsonPaths: paths.map((path) => `/v3/${path}`),
    request,
    response,
  };
}

export const methods = {
  range: method('KV/Range', ['kv/range'], RangeRequest, RangeResponse),
  put: method('KV/Put', ['kv/put'], PutRequest, PutResponse),
  deleteRange: method('KV/DeleteRange', ['kv/deleterange'], DeleteRangeRequest, DeleteRangeResponse),
  txn: method('KV/Txn', ['kv/txn'], TxnRequest, TxnResponse),
  compact: method('KV/Compact', ['kv/compaction'], CompactionRequest, HeaderResponse),
  watch: method('Watch/Watch', ['watch'], WatchRequest, WatchResponse),
  leaseGrant: method('Lease/LeaseGrant', ['lease/grant'], LeaseGrantRequest, LeaseGrantResponse),
  leaseRevoke: method('Lease/LeaseRevoke', ['lease/revoke', 'kv/lease/revoke'], LeaseId, HeaderResponse),
  leaseKeepAlive: method('Lease/LeaseKeepAlive', ['lease/keepalive'], LeaseId, LeaseGrantResponse),
  leaseTimeToLive: method(
    'Lease/LeaseTimeToLive',
    ['lease/timetolive', 'kv/lease/timetolive'],
    LeaseTimeToLiveRequest,
    LeaseTimeToLiveResponse,
  ),
  leaseLeases: method('Lease/LeaseLeases', ['lease/leases', 'kv/lease/leases'], EmptyRequest, LeaseLeasesResponse),
  memberList: method('Cluster/MemberList', ['cluster/member/list'], MemberListRequest, MemberListResponse),
  memberAdd: method('Cluster/MemberAdd', ['cluster/member/add'], MemberAddRequest, MemberAddResponse),
  memberRemove: method('Cluster/MemberRemove', ['cluster/member/remove'], MemberId, MemberListResponse),
  memberUpdate: method('Cluster/MemberUpdate', ['cluster/member/update'], MemberUpdateRequest, MemberListResponse),
  memberPromote: method('Cluster/MemberPromote', ['cluster/member/promote'], MemberId, MemberListResponse),
  alarm: method('Maintenance/Alarm', ['maintenance/alarm'], AlarmRequest, AlarmResponse),
  status: method('Maintenance/Status', ['maintenance/status'], EmptyRequest, StatusResponse),
  defragment: method('Maintenance/Defragment', ['maintenance/defragment'], EmptyRequest, HeaderResponse),
  hashKv: method('Maintenance/HashKV', ['maintenance/hash', 'maintenance/hashkv'], HashKvRequest, HashKvResponse),
  snapshot: method('Maintenance/Snapshot', ['maintenance/snapshot'], EmptyRequest, SnapshotResponse),
  moveLeader: method('Maintenance/MoveLeader', ['maintenance/transfer-leadership'], MoveLeaderRequest, HeaderResponse),
  authenticate: method('Auth/Authenticate', ['auth/authenticate'], AuthenticateRequest, AuthenticateResponse),
  lock: method('v3lockpb.Lock/Lock', ['lock/lock'], LockRequest, LockResponse),
  unlock: method('v3lockpb.Lock/Unlock', ['lock/unlock'], UnlockRequest, HeaderResponse),
  campaign: method('v3electionpb.Election/Campaign', ['election/campaign'], CampaignRequest, CampaignResponse),
  proclaim: method('v3electionpb.Election/Proclaim', ['election/proclaim'], ProclaimRequest, HeaderResponse),
  leader: method('v3electionpb.Election/Leader', ['election/leader'], LeaderRequest, LeaderResponse),
  observe: method('v3electionpb.Election/Observe', ['election/observe'], LeaderRequest, LeaderResponse),
  resign: method('v3electionpb.Election/Resign', ['election/resign'], ResignRequest, HeaderResponse),
  healthCheck: method('grpc.health.v1.Health/Check', [], HealthRequest, HealthResponse),
  healthWatch: method('grpc.health.v1.Health/Watch', [], HealthRequest, HealthResponse),
} as const;
