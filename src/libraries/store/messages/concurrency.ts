/** The messages of etcd's Lock and Election services. */
import { bytes, id, int, message, nested, type ValueOf } from './field.ts';
import { KeyValue, ResponseHeader } from './kv.ts';

export const LockRequest = message({ name: bytes(1), lease: id(2) });
export const LockResponse = message({ header: nested(1, ResponseHeader), key: bytes(2) });
export const UnlockRequest = message({ key: bytes(1) });

export const LeaderKey = message({ name: bytes(1), key: bytes(2), rev: int(3), lease: id(4) });
export type LeaderKey = ValueOf<typeof LeaderKey>;

export const CampaignRequest = message({ name: bytes(1), lease: id(2), value: bytes(3) });
export type CampaignRequest = ValueOf<typeof CampaignRequest>;

export const CampaignResponse = message({ header: nested(1, ResponseHeader), leader: nested(2, LeaderKey) });
export const ProclaimRequest = message({ leader: nested(1, LeaderKey), value: bytes(2) });
export const ResignRequest = message({ leader: nested(1, LeaderKey) });
export const LeaderRequest = message({ name: bytes(1) });

export const LeaderResponse = message({ header: nested(1, ResponseHeader), kv: nested(2, KeyValue) });
export type LeaderResponse = ValueOf<typeof LeaderResponse>;
