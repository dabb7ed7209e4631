/** The messages of etcd's Lease service. Times to live are in seconds. */
import { bool, bytes, id, int, message, nested, repeated, type ValueOf } from './field.ts';
import { ResponseHeader } from './kv.ts';

export const LeaseGrantRequest = message({ TTL: int(1), ID: id(2) });
export type LeaseGrantRequest = ValueOf<typeof LeaseGrantRequest>;

/** Also the answer to a keep-alive, where no TTL means that the lease is gone. */
export const LeaseGrantResponse = message({ header: nested(1, ResponseHeader), ID: id(2), TTL: int(3) });
export type LeaseGrantResponse = ValueOf<typeof LeaseGrantResponse>;

export const LeaseId = message({ ID: id(1) });
export type LeaseId = ValueOf<typeof LeaseId>;

export const LeaseTimeToLiveRequest = message({ ID: id(1), keys: bool(2) });
export type LeaseTimeToLiveRequest = ValueOf<typeof LeaseTimeToLiveRequest>;

export const LeaseTimeToLiveResponse = message({
  header: nested(1, ResponseHeader),
  ID: id(2),
  TTL: int(3),
  grantedTTL: int(4),
  keys: repeated(bytes(5)),
});
export type LeaseTimeToLiveResponse = ValueOf<typeof LeaseTimeToLiveResponse>;

export const LeaseLeasesResponse = message({ header: nested(1, ResponseHeader), leases: repeated(nested(2, LeaseId)) });
export type LeaseLeasesResponse = ValueOf<typeof LeaseLeasesResponse>;
