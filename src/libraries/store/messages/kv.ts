/** The messages of etcd's KV service, with the field names and numbers of its API. */
import { bool, bytes, enumerated, id, int, type MessageType, message, nested, repeated, unsignedId, type ValueOf } from './field.ts';

export const SortOrder = { NONE: 0, ASCEND: 1, DESCEND: 2 } as const;
export const SortTarget = { KEY: 0, VERSION: 1, CREATE: 2, MOD: 3, VALUE: 4 } as const;
export const CompareResult = { EQUAL: 0, GREATER: 1, LESS: 2, NOT_EQUAL: 3 } as const;
export const CompareTarget = { VERSION: 0, CREATE: 1, MOD: 2, VALUE: 3, LEASE: 4 } as const;

export const ResponseHeader = message({ cluster_id: unsignedId(1), member_id: unsignedId(2), revision: int(3), raft_term: int(4) });
export type ResponseHeader = ValueOf<typeof ResponseHeader>;

export const EmptyRequest = message({});
export type EmptyRequest = ValueOf<typeof EmptyRequest>;

export const HeaderResponse = message({ header: nested(1, ResponseHeader) });
export type HeaderResponse = ValueOf<typeof HeaderResponse>;

export const KeyValue = message({
  key: bytes(1),
  create_revision: int(2),
  mod_revision: int(3),
  version: int(4),
  value: bytes(5),
  lease: id(6),
});
export type KeyValue = ValueOf<typeof KeyValue>;

export const RangeRequest = message({
  key: bytes(1),
  range_end: bytes(2),
  limit: int(3),
  revision: int(4),
  sort_order: enumerated(5, SortOrder),
  sort_target: enumerated(6, SortTarget),
  serializable: bool(7),
  keys_only: bool(8),
  count_only: bool(9),
  min_mod_revision: int(10),
  max_mod_revision: int(11),
  min_create_revision: int(12),
  max_create_revision: int(13),
});
export type RangeRequest = ValueOf<typeof RangeRequest>;

export const RangeResponse = message({
  header: nested(1, ResponseHeader),
  kvs: repeated(nested(2, KeyValue)),
  more: bool(3),
  count: int(4),
});
export type RangeResponse = ValueOf<typeof RangeResponse>;

export const PutRequest = message({
  key: bytes(1),
  value: bytes(2),
  lease: id(3),
  prev_kv: bool(4),
  ignore_value: bool(5),
  ignore_lease: bool(6),
});
export type PutRequest = ValueOf<typeof PutRequest>;

export const PutResponse = message({ header: nested(1, ResponseHeader), prev_kv: nested(2, KeyValue) });
export type PutResponse = ValueOf<typeof PutResponse>;

export const DeleteRangeRequest = message({ key: bytes(1), range_end: bytes(2), prev_kv: bool(3) });
export type DeleteRangeRequest = ValueOf<typeof DeleteRangeRequest>;

export const DeleteRangeResponse = message({ header: nested(1, ResponseHeader), deleted: int(2), prev_kvs: repeated(nested(3, KeyValue)) });
export type DeleteRangeResponse = ValueOf<typeof DeleteRangeResponse>;

export const Compare = message({
  result: enumerated(1, CompareResult),
  target: enumerated(2, CompareTarget),
  key: bytes(3),
  version: int(4),
  create_revision: int(5),
  mod_revision: int(6),
  value: bytes(7),
  lease: id(8),
  range_end: bytes(64),
});
export type Compare = ValueOf<typeof Compare>;

export const RequestOp = message({
  request_range: nested(1, RangeRequest),
  request_put: nested(2, PutRequest),
  request_delete_range: nested(3, DeleteRangeRequest),
  request_txn: nested(4, () => TxnRequest),
});
export type RequestOp = ValueOf<typeof RequestOp>;

export const ResponseOp = message({
  response_range: nested(1, RangeResponse),
  response_put: nested(2, PutResponse),
  response_delete_range: nested(3, DeleteRangeResponse),
  response_txn: nested(4, () => TxnResponse),
});
export type ResponseOp = ValueOf<typeof ResponseOp>;

export interface TxnRequest {
  compare?: readonly Compare[] | undefined;
  success?: readonly RequestOp[] | undefined;
  failure?: readonly RequestOp[] | undefined;
}
export const TxnRequest: MessageType<TxnRequest> = message({
  compare: repeated(nested(1, Compare)),
  success: repeated(nested(2, RequestOp)),
  failure: repeated(nested(3, RequestOp)),
});

export interface TxnResponse {
  header?: ResponseHeader | undefined;
  succeeded?: boolean | undefined;
  responses?: readonly ResponseOp[] | undefined;
}
export const TxnResponse: MessageType<TxnResponse> = message({
  header: nested(1, ResponseHeader),
  succeeded: bool(2),
  responses: repeated(nested(3, ResponseOp)),
});

export const CompactionRequest = message({ revision: int(1), physical: bool(2) });
export type CompactionRequest = ValueOf<typeof CompactionRequest>;
