/** `navigator.locks`, the Web Locks API. The threads of one process share their locks; other processes have their own. */
import workerThreads from 'node:worker_threads';
import type { Handle, Life } from '../process/life.ts';
import { whileSimulated } from '../process/replace.ts';
import { captureContext, drawDelayUs } from './delays.ts';
import { nodeError } from './node-errors.ts';
import { perProcess, threadOf } from './thread-group.ts';

interface LockOptions {
  readonly mode?: string;
  readonly ifAvailable?: boolean;
  readonly steal?: boolean;
  readonly signal?: AbortSignal;
}

interface Request {
  readonly life: Life;
  readonly name: string;
  readonly mode: string;
  isHeld: boolean;
  /** Both run within `life`. */
  granted(): void;
  stolen(): void;
}

/** Held and pending, in the order in which they were made. */
const requestsOf = perProcess((): Request[] => []);

const conflict = (a: Request, b: Request): boolean => a.name === b.name && (a.mode === 'exclusive' || b.mode === 'exclusive');

function tell(actor: Life, request: Request, event: () => void): void {
  request.life.post(request.life === actor ? 0 : drawDelayUs(actor), event);
}

function grantWhatIsFree(actor: Life): void {
  const requests = requestsOf(actor);
  for (const [i, request] of requests.entries()) {
    if (request.isHeld || requests.slice(0, i).some((earlier) => conflict(earlier, request))) continue;
    request.isHeld = true;
    tell(actor, request, request.granted);
  }
}

function remove(actor: Life, request: Request): void {
  const requests = requestsOf(actor);
  if (requests.includes(request)) requests.splice(requests.indexOf(request), 1);
}

function checkRequest(name: string, { mode = 'exclusive', ifAvailable, steal, signal }: LockOptions, callback: unknown): void {
  if (typeof callback !== 'function') throw nodeError('ERR_INVALID_ARG_TYPE', 'callback', 'Function', callback);
  if (mode !== 'exclusive' && mode !== 'shared') throw nodeError('ERR_INVALID_ARG_VALUE', 'options.mode', mode);
  signal?.throwIfAborted();
  const unsupported = (message: string): Error => new DOMException(message, 'NotSupportedError');
  if (name.startsWith('-')) throw unsupported('Lock name may not start with hyphen');
  if (ifAvailable && steal) throw unsupported('ifAvailable and steal are mutually exclusive');
  if (mode !== 'exclusive' && steal) throw unsupported('mode: "shared" and steal are mutually exclusive');
  if (signal && (steal || ifAvailable)) throw unsupported('signal cannot be used with steal or ifAvailable');
}

function enqueue(request: Request, steals: boolean): void {
  const { life, name } = request;
  const requests = requestsOf(life);
  for (const victim of steals ? requests.filter((other) => other.isHeld && other.name === name) : []) {
    remove(life, victim);
    tell(life, victim, victim.stolen);
  }
  if (steals) requests.unshift(request);
  else requests.push(request);
  grantWhatIsFree(life);
}

async function requestLock(life: Life, [given, second, third]: readonly unknown[]): Promise<unknown> {
  const [options, callback] = (third === undefined ? [{}, second] : [second ?? {}, third]) as [LockOptions, (lock: unknown) => unknown];
  const [name, { mode = 'exclusive', signal }] = [`${given}`, options];
  checkRequest(name, options, callback);
  const inContext = captureContext();
  return new Promise((resolve, reject) => {
    const release = (): void => {
      life.handles.delete(handle);
      remove(life, request);
      grantWhatIsFree(life);
    };
    const abort = (): void => {
      release();
      reject(signal?.reason);
    };
    const hold = async (): Promise<unknown> => {
      signal?.removeEventListener('abort', abort);
      try {
        return signal?.aborted === true ? undefined : await callback({ name, mode });
      } finally {
        release();
      }
    };
    const handle: Handle = { hasRef: () => false, release };
    const request: Request = {
      life,
      name,
      mode,
      isHeld: false,
      granted: () => inContext(() => void hold().then(resolve, reject)),
      stolen: () => reject(new DOMException('The operation was aborted', 'AbortError')),
    };
    if (options.ifAvailable && requestsOf(life).some((other) => conflict(other, request))) return resolve(callback(null));
    life.handles.add(handle);
    signal?.addEventListener('abort', abort, { once: true });
    enqueue(request, Boolean(options.steal));
  });
}

/** As in Node.js, a thread sees only its own requests. */
async function queryLocks(life: Life): Promise<object> {
  const clientId = `node-${life.pid}-${threadOf(life).threadId}`;
  const list = (isHeld: boolean): readonly object[] =>
    requestsOf(life).flatMap((request) =>
      request.life === life && request.isHeld === isHeld ? [{ name: request.name, mode: request.mode, clientId }] : [],
    );
  return { held: list(true), pending: list(false) };
}

/** Node.js 22 has no locks. */
export function simulateLocks(): void {
  const locks: unknown = Reflect.get(workerThreads, 'locks');
  if (locks === undefined) return;
  whileSimulated(Object.getPrototypeOf(locks), 'request', requestLock);
  whileSimulated(Object.getPrototypeOf(locks), 'query', queryLocks);
}
