/** A second copy of Node's own `node:http2`, in which the handles of this folder replace all that is native. */
import type http2 from 'node:http2';
import net from 'node:net';
import { instantiateBuiltIn, internalBinding, requireInternal } from '../../process/node-builtins.ts';
import { DuplexHandle } from './duplex-handle.ts';
import { FilePipe, FileSource } from './file-pipe.ts';
import { readOptions } from './protocol/settings.ts';
import { CALLBACK_NAMES, type Callbacks, type NativeBinding, SessionHandle } from './session-handle.ts';
import type { StreamHandle } from './stream-handle.ts';
import type { EventLoop } from './transport.ts';

export type Http2Module = Pick<typeof http2, 'connect' | 'createServer' | 'performServerHandshake'>;
export type Timers = Pick<typeof globalThis, 'setTimeout' | 'clearTimeout' | 'setImmediate'>;

export interface Environment extends EventLoop {
  readonly timers: Timers;
  /** The value of the header `date`. */
  formatDate(): string;
}

const SERVER_TYPE = 0;

/** A session or a stream. */
interface IdleWatched extends NodeJS.EventEmitter {
  readonly destroyed: boolean;
  timeout: unknown;
  _onTimeout(): void;
  [hidden: symbol]: unknown;
}

/** Node's own `setTimeout` of sessions and streams uses the real list of timers. */
function createSetTimeout(timers: Timers): (this: IdleWatched, ms: unknown, callback?: () => void) => IdleWatched {
  const { kTimeout, getTimerDuration } = requireInternal<{ kTimeout: symbol; getTimerDuration(ms: unknown, name: string): number }>(
    'internal/timers',
  );
  const { kUpdateTimer } = requireInternal<{ readonly kUpdateTimer: symbol }>('internal/stream_base_commons');
  const { validateFunction } = requireInternal<{ validateFunction(value: unknown, name: string): void }>('internal/validators');
  return function setStreamTimeout(ms, callback) {
    if (this.destroyed) return this;
    this.timeout = ms;
    const delayMs = getTimerDuration(ms, 'msecs');
    timers.clearTimeout(this[kTimeout] as NodeJS.Timeout);
    if (delayMs > 0) {
      this[kTimeout] = timers.setTimeout(() => this._onTimeout(), delayMs).unref();
      (this[kUpdateTimer] as () => void)();
    }
    if (callback === undefined) return this;
    validateFunction(callback, 'callback');
    return delayMs > 0 ? this.once('timeout', callback) : this.removeListener('timeout', callback);
  };
}

/** Node.js wraps each socket that has no native handle. A socket with a simulated handle needs no wrapper. */
function createSocketWrapper(timers: Timers): unknown {
  const Wrapper = instantiateBuiltIn<new (stream: object) => net.Socket>('internal/js_stream_socket', {
    modules: (id) => (id === 'timers' ? timers : undefined),
    bindings: { js_stream: { JSStream: DuplexHandle } },
  });
  return function JSStreamSocket(stream: object): object {
    return stream instanceof net.Socket && Reflect.get(stream, '_handle') ? stream : new Wrapper(stream);
  };
}

export function createHttp2Module(environment: Environment): Http2Module {
  const { timers } = environment;
  const native = internalBinding<NativeBinding & { readonly Http2Stream: { readonly prototype: object } }>('http2');
  // Since Node.js 26.
  const reportsReads = 'consumeInbound' in native.Http2Stream.prototype;
  let callbacks: Callbacks;
  // Node.js passes the options of a session just before it constructs the handle.
  let options = readOptions({}, reportsReads);
  const replacedExports: { readonly [id: string]: object } = {
    timers,
    'internal/http': { utcDate: environment.formatDate },
    'internal/stream_base_commons': { setStreamTimeout: createSetTimeout(timers) },
    'internal/http2/util': {
      updateOptionsBuffer(given: { readonly [name: string]: unknown }) {
        options = readOptions(given, reportsReads);
      },
      getSettings: (handle: SessionHandle, isRemote: boolean) => handle.describeSettings(isRemote),
      getSessionState: (handle: SessionHandle) => handle.describeState(),
      getStreamState: (handle: StreamHandle) => handle.describeState(),
    },
  };
  return instantiateBuiltIn<Http2Module>('internal/http2/core', {
    modules(id) {
      if (id === 'internal/js_stream_socket') return createSocketWrapper(timers);
      return id in replacedExports ? { ...requireInternal<object>(id), ...replacedExports[id] } : undefined;
    },
    bindings: {
      fs: { FileHandle: FileSource },
      stream_pipe: { StreamPipe: FilePipe },
      http2: {
        Http2Session: class extends SessionHandle {
          constructor(type: number) {
            super({ isServer: type === SERVER_TYPE, options, loop: environment, callbacks, native });
          }
        },
        setCallbackFunctions(...functions: readonly unknown[]) {
          callbacks = Object.fromEntries(CALLBACK_NAMES.map((name, i) => [name, functions[i]])) as Callbacks;
        },
      },
    },
  });
}
