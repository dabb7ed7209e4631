/** Takes the reads of a socket's handle away from its `net.Socket`, and writes to that handle, as a native session does. */
import { internalBinding } from '../../process/node-builtins.ts';
import type { StreamWrap } from '../../process/node-internals.ts';

/** Node's object for one write or shutdown. */
export interface HandleRequest {
  oncomplete(status: number): void;
}

/** What a session needs of the handle of a socket. */
export interface SocketHandle {
  closeDelayUs?: number;
  onread(buffer?: ArrayBufferLike): unknown;
  writeBuffer(request: HandleRequest, data: Uint8Array): WriteResult;
}

const getStreamWrap = (): StreamWrap & { readonly kLastWriteErr?: number } => internalBinding('stream_wrap');

/** The error number of libuv. */
export const errorNumber = (name: 'EOF' | 'EPIPE' | 'ECANCELED'): number => Reflect.get(internalBinding<object>('uv'), `UV_${name}`);

/** Calls `onread` of a handle as libuv does. A number is the end of the stream, or an error. */
export function emitRead(handle: Pick<SocketHandle, 'onread'>, what: Uint8Array | number, onread = handle.onread): void {
  const { streamBaseState: state, kReadBytesOrError, kArrayBufferOffset } = getStreamWrap();
  state[kReadBytesOrError] = typeof what === 'number' ? what : what.length;
  state[kArrayBufferOffset] = 0;
  onread.call(handle, typeof what === 'number' ? undefined : new Uint8Array(what).buffer);
}

/** Node.js 26 passes no request to a write, and takes the one that is returned. Earlier versions take 0 or an error number. */
export type WriteResult = HandleRequest | number;

/** Tells the caller of a handle's write method that the write completes later. `begin` gets the request. */
export function beginWrite(given: HandleRequest | null, length: number, begin: (request: HandleRequest) => void): WriteResult {
  const request = given ?? { oncomplete: () => undefined, writeStatus: null };
  begin(request);
  const { streamBaseState: state, kBytesWritten, kLastWriteWasAsync, kLastWriteErr } = getStreamWrap();
  state[kBytesWritten] = length;
  state[kLastWriteWasAsync] = 1;
  if (kLastWriteErr !== undefined) state[kLastWriteErr] = 0;
  return given === null ? request : 0;
}

/** libuv calls back from `close` only after it has read all sockets that are ready, as after a pause. */
const CLOSE_DELAY_US = 1;

export class SocketLink {
  readonly #handle: SocketHandle;
  readonly #ownOnRead: SocketHandle['onread'];

  constructor(handle: SocketHandle, onRead: (what: Uint8Array | number) => void) {
    this.#handle = handle;
    this.#ownOnRead = handle.onread;
    handle.closeDelayUs = CLOSE_DELAY_US;
    handle.onread = (buffer) => {
      const { streamBaseState: state, kReadBytesOrError, kArrayBufferOffset } = getStreamWrap();
      const length = state[kReadBytesOrError] as number;
      onRead(buffer === undefined ? length : new Uint8Array(buffer, state[kArrayBufferOffset], length));
    };
  }

  /** Hands the end of the stream, or an error, to the socket. */
  passOn(status: number): void {
    emitRead(this.#handle, status, this.#ownOnRead);
  }

  /** Returns true if the write is over, and otherwise calls `done` later. As in Node.js, only a read reports a broken connection. */
  write(bytes: Uint8Array, done: () => void): boolean {
    const { streamBaseState: state, kLastWriteWasAsync } = getStreamWrap();
    return this.#handle.writeBuffer({ oncomplete: done }, bytes) !== 0 || state[kLastWriteWasAsync] === 0;
  }
}
