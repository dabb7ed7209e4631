/** The messages of etcd's Cluster and Maintenance services, and of its login. */
import { bool, bytes, enumerated, int, message, nested, repeated, text, unsignedId, type ValueOf } from './field.ts';
import { ResponseHeader } from './kv.ts';

export const AlarmType = { NONE: 0, NOSPACE: 1, CORRUPT: 2 } as const;
export const AlarmAction = { GET: 0, ACTIVATE: 1, DEACTIVATE: 2 } as const;

export const ClusterMember = message({
  ID: unsignedId(1),
  name: text(2),
  peerURLs: repeated(text(3)),
  clientURLs: repeated(text(4)),
  isLearner: bool(5),
});
export type ClusterMember = ValueOf<typeof ClusterMember>;

export const MemberListRequest = message({ linearizable: bool(1) });
export type MemberListRequest = ValueOf<typeof MemberListRequest>;

export const MemberListResponse = message({ header: nested(1, ResponseHeader), members: repeated(nested(2, ClusterMember)) });
export type MemberListResponse = ValueOf<typeof MemberListResponse>;

export const MemberAddRequest = message({ peerURLs: repeated(text(1)), isLearner: bool(2) });
export type MemberAddRequest = ValueOf<typeof MemberAddRequest>;

export const MemberAddResponse = message({
  header: nested(1, ResponseHeader),
  member: nested(2, ClusterMember),
  members: repeated(nested(3, ClusterMember)),
});
export type MemberAddResponse = ValueOf<typeof MemberAddResponse>;

export const MemberId = message({ ID: unsignedId(1) });
export type MemberId = ValueOf<typeof MemberId>;

export const MemberUpdateRequest = message({ ID: unsignedId(1), peerURLs: repeated(text(2)) });
export type MemberUpdateRequest = ValueOf<typeof MemberUpdateRequest>;

export const MoveLeaderRequest = message({ targetID: unsignedId(1) });
export type MoveLeaderRequest = ValueOf<typeof MoveLeaderRequest>;

export const AlarmRequest = message({ action: enumerated(1, AlarmAction), memberID: unsignedId(2), alarm: enumerated(3, AlarmType) });
export type AlarmRequest = ValueOf<typeof AlarmRequest>;

export const AlarmMember = message({ memberID: unsignedId(1), alarm: enumerated(2, AlarmType) });
export type AlarmMember = ValueOf<typeof AlarmMember>;

export const AlarmResponse = message({ header: nested(1, ResponseHeader), alarms: repeated(nested(2, AlarmMember)) });
export type AlarmResponse = ValueOf<typeof AlarmResponse>;

export const StatusResponse = message({
  header: nested(1, ResponseHeader),
  version: text(2),
  dbSize: int(3),
  leader: unsignedId(4),
  raftIndex: int(5),
  raftTerm: int(6),
  raftAppliedIndex: int(7),
  errors: repeated(text(8)),
  dbSizeInUse: int(9),
  isLearner: bool(10),
  dbSizeQuota: int(12),
});
export type StatusResponse = ValueOf<typeof StatusResponse>;

export const HashKvRequest = message({ revision: int(1) });
export type HashKvRequest = ValueOf<typeof HashKvRequest>;

export const HashKvResponse = message({ header: nested(1, ResponseHeader), hash: int(2), compact_revision: int(3), hash_revision: int(4) });
export type HashKvResponse = ValueOf<typeof HashKvResponse>;

export const SnapshotResponse = message({ header: nested(1, ResponseHeader), remaining_bytes: int(2), blob: bytes(3) });
export type SnapshotResponse = ValueOf<typeof SnapshotResponse>;

export const AuthenticateRequest = message({ name: text(1), password: text(2) });
export type AuthenticateRequest = ValueOf<typeof AuthenticateRequest>;

export const AuthenticateResponse = message({ header: nested(1, ResponseHeader), token: text(2) });
export type AuthenticateResponse = ValueOf<typeof AuthenticateResponse>;
