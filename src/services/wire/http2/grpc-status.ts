/** The status codes of gRPC, which Connect uses too. */

/**
 * In the order of their numbers, each with the HTTP status that means the same. CANCELLED usually counts as 499. Here it is a server
 * error, because a client also gets it when a server that shuts down cancels the stream.
 */
const HTTP_STATUSES = {
  OK: 200,
  CANCELLED: 503,
  UNKNOWN: 500,
  INVALID_ARGUMENT: 400,
  DEADLINE_EXCEEDED: 504,
  NOT_FOUND: 404,
  ALREADY_EXISTS: 409,
  PERMISSION_DENIED: 403,
  RESOURCE_EXHAUSTED: 429,
  FAILED_PRECONDITION: 400,
  ABORTED: 409,
  OUT_OF_RANGE: 400,
  UNIMPLEMENTED: 501,
  INTERNAL: 500,
  UNAVAILABLE: 503,
  DATA_LOSS: 500,
  UNAUTHENTICATED: 401,
} as const;

export type GrpcStatus = keyof typeof HTTP_STATUSES;

const NAMES = Object.keys(HTTP_STATUSES) as readonly GrpcStatus[];

export const grpcStatusOf = (code: number): GrpcStatus | undefined => NAMES[code];

/** The status in an error of @grpc/grpc-js, of a client built on it, or of Connect. */
export function grpcStatusInError(error: unknown): GrpcStatus | undefined {
  const { code, details, name } = Object(error) as { readonly code?: unknown; readonly details?: unknown; readonly name?: unknown };
  return typeof code === 'number' && code > 0 && (typeof details === 'string' || name === 'ConnectError') ? NAMES[code] : undefined;
}

/** The HTTP status that the code of a failed operation stands for: 409 for `HTTP_409` and for `GRPC_ALREADY_EXISTS`. */
export function statusOfCode(code: string | null): number | null {
  const [, protocol, status = ''] = /^(HTTP|GRPC)_(\w+)$/.exec(code ?? '') ?? [];
  if (protocol === 'HTTP') return Number(status);
  return Object.hasOwn(HTTP_STATUSES, status) ? HTTP_STATUSES[status as GrpcStatus] : null;
}
