/** How the script of a thread talks to its `ThreadPool`. */
import { type MessagePort, receiveMessageOnPort, workerData } from 'node:worker_threads';
import { LightconeError } from '../core/index.ts';

/** What the pool adds to `workerData`. */
export interface MemberData {
  readonly slot: number;
  /** Carries the requests of the pool, and the messages of the thread. */
  readonly port: MessagePort;
  /** A shared word that counts the requests which `waitForRequest` has not taken. */
  readonly requestCount: Int32Array;
}

/** A structured clone would lose the code of an error. */
export type Envelope<Message> = { readonly message: Message } | { readonly error: Pick<LightconeError, 'code' | 'message' | 'data'> };

/** Read as the module loads, because a simulated process has its own `workerData`. */
export const member = workerData as MemberData;

export const sendToPool = <Message>(message: Message): void => member.port.postMessage({ message } satisfies Envelope<Message>);

/** Fails the thread without ending it, so that it can still clean up. */
export function sendErrorToPool(error: unknown): void {
  const { code, message, data } =
    error instanceof LightconeError
      ? error
      : new LightconeError('LC_BUG', `a worker failed: ${error instanceof Error ? error.stack : error}`);
  member.port.postMessage({ error: { code, message, data } } satisfies Envelope<never>);
}

/** Blocks the thread until the next request. */
export function waitForRequest<Request>(): Request {
  while (Atomics.load(member.requestCount, 0) === 0) Atomics.wait(member.requestCount, 0, 0);
  Atomics.sub(member.requestCount, 0, 1);
  return receiveMessageOnPort(member.port)?.message as Request;
}
