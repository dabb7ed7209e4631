/**
 * Keeps each call of HTTP/2 with the work that it belongs to. A session writes and reads for all its streams at once, so the async context
 * says nothing about that. A scope restores only what the simulator knows: an AsyncLocalStorage of the service sees what it sees in Node.js.
 */
import { current } from '../../process/life.ts';
import type { Scope } from '../../process/wiretap.ts';
import { inFlow } from '../flows.ts';
import { runHere } from '../scopes.ts';

/** The scopes of the streams on each socket that has a session. */
const sockets = new WeakMap<object, (streamId: number) => Scope | undefined>();

export const registerScopes = (socket: object, scopeOf: (streamId: number) => Scope | undefined): void => void sockets.set(socket, scopeOf);

/** Runs `work`, which takes a new stream of a server. The requests of one connection run concurrently, so each begins a flow. */
export function serveCall(socket: object | null, streamId: number, work: () => void): void {
  const traced = (socket === null ? undefined : current()?.wiretap?.scopeOfRequest(socket, streamId)) ?? runHere;
  inFlow(() => traced(work));
}

/** Runs `work` as the code that made a call. Without a stream, it simply runs. */
export function inScopeOfCall<T>(socket: object | null, streamId: number | undefined, work: () => T): T {
  const scope = socket === null || streamId === undefined ? undefined : sockets.get(socket)?.(streamId);
  return (scope ?? runHere)(work);
}
