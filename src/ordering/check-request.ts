/** Checks a client's request before it reaches a log, where a malformed one would harm every replica. */
import { copyValue, type Effects, LightconeError, type NodeId, type Request } from '../core/index.ts';

const MODES: readonly unknown[] = ['write', 'linearizable', 'stale', 'admin'];

const isId = (id: number): boolean => Number.isSafeInteger(id) && id >= 0;

/** Returns a copy of the request that every replica will decode alike. Otherwise it replies `fail` with LC_VALUE, and returns null. */
export function checkRequest(from: NodeId, request: Request, out: Pick<Effects<never, never, never>, 'reply'>): Request | null {
  const { id, session, mode } = request;
  let problem: string;
  if (!isId(id)) problem = `id is ${String(id)}: use an integer from 0 to 2^53-1`;
  else if (!isId(session)) problem = `session is ${String(session)}: use 0, or the number of an open session`;
  else if (!MODES.includes(mode)) problem = `mode is ${String(mode)}: use one of ${MODES.join(', ')}`;
  else {
    try {
      return { ...request, op: copyValue(request.op, 'op') };
    } catch (error) {
      if (!(error instanceof LightconeError)) throw error;
      problem = error.message;
    }
  }
  out.reply(from, { id, session, outcome: 'fail', code: 'LC_VALUE', value: problem });
  return null;
}
