/**
 * Why one attempt failed, and what follows from it. A write counts as not applied only for the statuses listed here, which
 * etcd gives before it proposes the write or before it changes anything (v3rpc/interceptor.go, v3rpc/key.go, v3_server.go,
 * apply.go). "database space exceeded" is not among them: etcd's quota applier reports it after applying the write.
 */
import { type ErrorCode, LightconeError } from '../../../base/core/index.ts';
import { type ErrorStatus, etcdErrors, GrpcCode } from '../messages/index.ts';

export interface Failure {
  readonly reason: string;
  /** False only if the request certainly had no effect. */
  readonly mayHaveApplied: boolean;
  /** `retry`: at the next member. `login`: with a new token. `tls`: retry, unless every member fails so. Else the final error. */
  readonly next: 'retry' | 'login' | 'tls' | ErrorCode;
}

export const broken = (reason: string, mayHaveApplied = true): Failure => ({ reason, mayHaveApplied, next: 'retry' });

const notApplied = new Map<string, Failure['next']>([
  [etcdErrors.noLeader.message, 'retry'],
  [etcdErrors.tooManyRequests.message, 'retry'],
  [etcdErrors.diskFull.message, 'retry'],
  [etcdErrors.restoreWait.message, 'retry'],
  [etcdErrors.notSupportedForLearner.message, 'retry'],
  ['etcdserver: not capable', 'retry'],
  ['raft proposal dropped', 'retry'],
  ['etcdserver: invalid auth token', 'login'],
  ['etcdserver: revision of auth store is old', 'login'],
  ['auth: revision in header is old', 'login'],
  ['etcdserver: user name is empty', 'login'],
  ['etcdserver: permission denied', 'LC_DENIED'],
  ['etcdserver: authentication failed, invalid user ID or password', 'LC_DENIED'],
  [etcdErrors.compacted.message, 'LC_COMPACTED'],
  [etcdErrors.leaseNotFound.message, 'LC_LEASE_LOST'],
  ...(
    ['emptyKey', 'tooManyOperations', 'duplicateKey', 'requestTooLarge', 'futureRevision', 'leaseTtlTooLarge', 'authNotEnabled'] as const
  ).map((name) => [etcdErrors[name].message, 'LC_REFUSED'] as const),
]);

const transientCodes: readonly number[] = [
  GrpcCode.UNAVAILABLE,
  GrpcCode.CANCELLED,
  GrpcCode.DEADLINE_EXCEEDED,
  GrpcCode.UNKNOWN,
  GrpcCode.INTERNAL,
];

export function failureOfStatus({ code, message }: ErrorStatus): Failure {
  const reason = message === '' ? `gRPC status ${code}` : message;
  const next = notApplied.get(message);
  if (next !== undefined) return { reason, mayHaveApplied: false, next };
  if (code === GrpcCode.UNIMPLEMENTED || message.startsWith('grpc: received message larger than max'))
    return { reason, mayHaveApplied: false, next: 'LC_REFUSED' };
  if (message === etcdErrors.noSpace.message) return { reason, mayHaveApplied: true, next: 'LC_UNAVAILABLE' };
  return { reason, mayHaveApplied: true, next: transientCodes.includes(code) ? 'retry' : 'LC_REFUSED' };
}

export function failureOfSocket(error: NodeJS.ErrnoException): Failure {
  const { code = '', message } = (error.cause as NodeJS.ErrnoException | undefined) ?? error;
  const isTls = /^ERR_(TLS|SSL)_|CERT|^UNABLE_TO_|^INVALID_(CA|PURPOSE)/.test(code);
  return isTls
    ? { reason: `TLS failed: ${code}`, mayHaveApplied: true, next: 'tls' }
    : broken(/^E[A-Z_]+$/.test(code) && !code.startsWith('ERR_') ? code : message);
}

/** Carries a failure from a call to the code that retries it. Users never see it. */
export class AttemptFailed extends Error {
  readonly failure: Failure;

  constructor(failure: Failure) {
    super(failure.reason);
    this.failure = failure;
  }
}

export const hasCode = (error: unknown, ...codes: readonly ErrorCode[]): error is LightconeError =>
  error instanceof LightconeError && codes.includes(error.code);

/** Whether the store may serve the same request later. */
export const isOutage = (error: unknown): error is LightconeError => hasCode(error, 'LC_UNAVAILABLE', 'LC_UNCERTAIN');

/** The default for errors in the background. */
export const warn = (error: LightconeError): void => process.emitWarning(error.message, { code: error.code });
