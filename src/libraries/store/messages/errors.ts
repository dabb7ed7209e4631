/** etcd's errors. Its clients match the texts, so they are part of the API. */

export const GrpcCode = {
  OK: 0,
  CANCELLED: 1,
  UNKNOWN: 2,
  INVALID_ARGUMENT: 3,
  DEADLINE_EXCEEDED: 4,
  NOT_FOUND: 5,
  PERMISSION_DENIED: 7,
  RESOURCE_EXHAUSTED: 8,
  FAILED_PRECONDITION: 9,
  OUT_OF_RANGE: 11,
  UNIMPLEMENTED: 12,
  INTERNAL: 13,
  UNAVAILABLE: 14,
  DATA_LOSS: 15,
  UNAUTHENTICATED: 16,
} as const;

/** A gRPC status other than OK. It is an answer, not an exception, and has no stack. */
export class ErrorStatus {
  readonly code: number;
  readonly message: string;

  constructor(code: number, message: string) {
    this.code = code;
    this.message = message;
  }
}

const status = (code: keyof typeof GrpcCode, text: string): ErrorStatus => new ErrorStatus(GrpcCode[code], `etcdserver: ${text}`);

export const etcdErrors = {
  emptyKey: status('INVALID_ARGUMENT', 'key is not provided'),
  keyNotFound: status('INVALID_ARGUMENT', 'key not found'),
  valueProvided: status('INVALID_ARGUMENT', 'value is provided'),
  leaseProvided: status('INVALID_ARGUMENT', 'lease is provided'),
  tooManyOperations: status('INVALID_ARGUMENT', 'too many operations in txn request'),
  duplicateKey: status('INVALID_ARGUMENT', 'duplicate key given in txn request'),
  invalidSortOption: status('INVALID_ARGUMENT', 'invalid sort option'),
  requestTooLarge: status('INVALID_ARGUMENT', 'request is too large'),
  compacted: status('OUT_OF_RANGE', 'mvcc: required revision has been compacted'),
  futureRevision: status('OUT_OF_RANGE', 'mvcc: required revision is a future revision'),
  noSpace: status('RESOURCE_EXHAUSTED', 'mvcc: database space exceeded'),
  tooManyRequests: status('RESOURCE_EXHAUSTED', 'too many requests'),
  leaseNotFound: status('NOT_FOUND', 'requested lease not found'),
  leaseExists: status('FAILED_PRECONDITION', 'lease already exists'),
  leaseTtlTooLarge: status('OUT_OF_RANGE', 'too large lease TTL'),
  peerUrlExists: status('FAILED_PRECONDITION', 'Peer URLs already exists'),
  notEnoughStarted: status('FAILED_PRECONDITION', 're-configuration failed due to not enough started members'),
  badMemberUrls: status('INVALID_ARGUMENT', 'given member URLs are invalid'),
  memberNotFound: status('NOT_FOUND', 'member not found'),
  notLearner: status('FAILED_PRECONDITION', 'can only promote a learner member'),
  learnerNotReady: status('FAILED_PRECONDITION', 'can only promote a learner member which is in sync with leader'),
  tooManyLearners: status('FAILED_PRECONDITION', 'too many learner members in cluster'),
  notSupportedForLearner: status('FAILED_PRECONDITION', 'rpc not supported for learner'),
  notLeader: status('FAILED_PRECONDITION', 'not leader'),
  badLeaderTransferee: status('FAILED_PRECONDITION', 'bad leader transferee'),
  authNotEnabled: status('FAILED_PRECONDITION', 'authentication is not enabled'),
  noLeader: status('UNAVAILABLE', 'no leader'),
  leaderChanged: status('UNAVAILABLE', 'leader changed'),
  stopped: status('UNAVAILABLE', 'server stopped'),
  timeout: status('UNAVAILABLE', 'request timed out'),
  timeoutAfterLeaderFailure: status('UNAVAILABLE', 'request timed out, possibly due to previous leader failure'),
  unhealthy: status('UNAVAILABLE', 'unhealthy cluster'),
  /** Not one of etcd's, which stops when its disk is full. Other members may take the write. */
  diskFull: new ErrorStatus(GrpcCode.UNAVAILABLE, 'the disk of this member is full'),
  /** Not one of etcd's either. */
  restoreWait: new ErrorStatus(
    GrpcCode.UNAVAILABLE,
    'the store was restored, and attaches no lease to a key until earlier locks have expired',
  ),
  corrupt: status('DATA_LOSS', 'corrupt cluster'),
} as const;
