/** The settings of a PBFT replica, and the sizes of its quorums. All replicas have the same settings. */
import { LightconeError } from '../../base/core/index.ts';

/**
 * The proofs of messages in the normal case. `channel`: the link identifies the sender, and clients send to all
 * replicas. `mac`: authenticators, as in the paper. `signature`: Ed25519. Checkpoints, view changes and new views are
 * always signed.
 */
export type Authentication = 'channel' | 'mac' | 'signature';

export interface PbftConfig {
  readonly authentication: Authentication;
  /** A backup waits this long for the oldest request that it knows. Then it starts a view change (OSDI 1999, 4.4). */
  readonly viewTimeoutUs: number;
  /** Each view change without progress doubles the time-out. This is the maximum number of doublings (TOCS 2002, 4.5.2). */
  readonly maxDoublings: number;
  /** The interval between status messages, which repair message loss (TOCS 2002, 5.2). Infinity: no status messages. */
  readonly statusUs: number;
  /** K: a checkpoint is made at each multiple of this number. */
  readonly checkpointEvery: number;
  /** L: the number of sequence numbers between the watermarks. It is a multiple of K, and at least 2K (TOCS 2002, 4.4). */
  readonly window: number;
  /** The maximum number of requests in one batch, and of bytes of their operations. A batch always holds at least one request. */
  readonly maxBatchRequests: number;
  readonly maxBatchBytes: number;
  /** The maximum number of batches that a primary has proposed and not yet executed. Further requests wait and share a batch. */
  readonly maxInFlight: number;
  /** The maximum number of clients in the table of replies. Other clients are refused with LC_OVERLOADED. */
  readonly maxClients: number;
  /** The maximum number of messages of one sender that wait for cryptography. Further ones are dropped. */
  readonly maxChecks: number;
  /** The maximum size of a snapshot that a replica takes from another one, in bytes. */
  readonly maxSnapshotBytes: number;
}

export const defaultPbftConfig: PbftConfig = {
  authentication: 'mac',
  viewTimeoutUs: 300_000,
  maxDoublings: 3,
  statusUs: 75_000,
  checkpointEvery: 128,
  window: 256,
  maxBatchRequests: 256,
  maxBatchBytes: 1_048_576,
  maxInFlight: 4,
  maxClients: 10_000,
  maxChecks: 1024,
  maxSnapshotBytes: 67_108_864,
};

/** More replicas than bits that name them. */
const MOST_REPLICAS = 30;

/** f: the number of Byzantine replicas that the group tolerates (OSDI 1999, 3: n >= 3f + 1). */
export const mostFaulty = (replicas: number): number => Math.floor((replicas - 1) / 3);

/** The size of a quorum. Any two quorums share f + 1 replicas. It is 2f + 1 if n = 3f + 1 (TOCS 2002, 4.1). */
export const quorumOf = (replicas: number): number => Math.ceil((replicas + mostFaulty(replicas) + 1) / 2);

/** f + 1: a group of this size contains at least one honest replica. */
export const weakOf = (replicas: number): number => mostFaulty(replicas) + 1;

/** Throws LC_USAGE with the invalid value. */
export function checkConfig(config: PbftConfig, replicas: number): void {
  const refuse = (why: string): never => {
    throw new LightconeError('LC_USAGE', `PBFT cannot run with ${why}.`);
  };
  const { checkpointEvery, window, maxBatchRequests, maxInFlight, viewTimeoutUs, statusUs } = config;
  if (!(replicas >= 1 && replicas <= MOST_REPLICAS)) refuse(`${replicas} replicas: it takes 1 to ${MOST_REPLICAS}`);
  if (!(checkpointEvery >= 1)) refuse(`a checkpoint every ${checkpointEvery} sequence numbers: it needs at least 1`);
  if (!(window >= 2 * checkpointEvery && window % checkpointEvery === 0))
    refuse(`a window of ${window}: it must be a multiple of ${checkpointEvery}, at least ${2 * checkpointEvery}`);
  if (!(maxBatchRequests >= 1)) refuse(`batches of ${maxBatchRequests} requests: it needs at least one`);
  if (!(maxInFlight >= 1)) refuse(`${maxInFlight} batches in flight: it needs at least one`);
  if (!(viewTimeoutUs > 0)) refuse(`a timeout of ${viewTimeoutUs} us: it must be positive`);
  if (!(statusUs > 0)) refuse(`a status every ${statusUs} us: it must be positive`);
}
