/** The messages of etcd's Watch service. */
import { bool, bytes, enumerated, id, int, message, nested, repeated, text, type ValueOf } from './field.ts';
import { EmptyRequest, KeyValue, ResponseHeader } from './kv.ts';

export const EventType = { PUT: 0, DELETE: 1 } as const;
export const WatchFilter = { NOPUT: 0, NODELETE: 1 } as const;

export const WatchCreateRequest = message({
  key: bytes(1),
  range_end: bytes(2),
  start_revision: int(3),
  progress_notify: bool(4),
  filters: repeated(enumerated(5, WatchFilter)),
  prev_kv: bool(6),
  watch_id: id(7),
  fragment: bool(8),
});
export type WatchCreateRequest = ValueOf<typeof WatchCreateRequest>;

export const WatchCancelRequest = message({ watch_id: id(1) });
export type WatchCancelRequest = ValueOf<typeof WatchCancelRequest>;

export const WatchRequest = message({
  create_request: nested(1, WatchCreateRequest),
  cancel_request: nested(2, WatchCancelRequest),
  progress_request: nested(3, EmptyRequest),
});
export type WatchRequest = ValueOf<typeof WatchRequest>;

export const WatchEvent = message({ type: enumerated(1, EventType), kv: nested(2, KeyValue), prev_kv: nested(3, KeyValue) });
export type WatchEvent = ValueOf<typeof WatchEvent>;

export const WatchResponse = message({
  header: nested(1, ResponseHeader),
  watch_id: id(2),
  created: bool(3),
  canceled: bool(4),
  compact_revision: int(5),
  cancel_reason: text(6),
  fragment: bool(7),
  events: repeated(nested(11, WatchEvent)),
});
export type WatchResponse = ValueOf<typeof WatchResponse>;
