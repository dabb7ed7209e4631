/** Checks a client's request before it reaches a log, where a malformed one would harm every replica. */
import { copyValue } from './copy-value.ts';
import { LightconeError } from './errors.ts';
import type { Effects, NodeId, Request } from './step.ts';

type Replier = Pick<Effects<never, never, never>, 'reply'>;

const MODES: readonly unknown[] = ['write', 'linearizable', 'stale', 'admin'];

export const isId = (id: number): boolean => Number.isSafeInteger(id) && id >= 0;

const isRead = ({ mode }: Request): boolean => mode === 'linearizable' || mode === 'stale';

/** `String` throws for some objects. */
const shown = (value: unknown): string => (typeof value === 'object' && value !== null ? 'an object' : String(value).slice(0, 60));

/** The newest copy. A host hands it straight to its node, which need not copy it again. */
let newestCopy: Request | null = null;

function refuse(from: NodeId, { id, session }: Request, problem: string, out: Replier): null {
  out.reply(from, { id, session, outcome: 'fail', code: 'LC_VALUE', value: problem });
  return null;
}

/** Returns the request with a copy of its operation. If `copyValue` refuses that, it replies `fail` and returns null. */
function copyWithOperation(from: NodeId, request: Request, out: Replier): Request | null {
  try {
    newestCopy = { ...request, op: copyValue(request.op, 'op') };
    return newestCopy;
  } catch (error) {
    if (!(error instanceof LightconeError)) throw error;
    return refuse(from, request, error.message, out);
  }
}

/** Like `copyWithOperation`, but a read may have no operation. */
export const copyRequest = (from: NodeId, request: Request, out: Replier): Request | null =>
  request.op === undefined && isRead(request) ? { ...request } : copyWithOperation(from, request, out);

function checkRevision(from: NodeId, request: Request, out: Replier): boolean {
  const { minRevision } = request;
  if (isId(minRevision ?? 0)) return true;
  refuse(from, request, `minRevision is ${shown(minRevision)}: use the revision of an earlier reply`, out);
  return false;
}

/** Returns a copy of the request that every replica will decode alike. Otherwise it replies `fail` with LC_VALUE, and returns null. */
export function checkRequest(from: NodeId, request: Request, out: Replier): Request | null {
  const { id, session, mode } = request;
  if (!isId(id)) return refuse(from, request, `id is ${shown(id)}: use an integer from 0 to 2^53-1`, out);
  if (!isId(session)) return refuse(from, request, `session is ${shown(session)}: use 0, or the number of an open session`, out);
  if (!MODES.includes(mode)) return refuse(from, request, `mode is ${shown(mode)}: use one of ${MODES.join(', ')}`, out);
  if (!checkRevision(from, request, out)) return null;
  return request === newestCopy ? request : copyWithOperation(from, request, out);
}

/** `checkRequest` for a node that answers reads itself. A read is in no log or message, so it may have any id and session. */
export function checkRequestOrRead(from: NodeId, request: Request, out: Replier): Request | null {
  if (!isRead(request)) return checkRequest(from, request, out);
  if (!checkRevision(from, request, out)) return null;
  return request === newestCopy ? request : copyRequest(from, request, out);
}
