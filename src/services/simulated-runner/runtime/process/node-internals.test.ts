import { execFileSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { describe, expect, it } from 'vitest';
import { Files } from '../disk/files.ts';
import { TcpHandle } from '../network/tcp-handle.ts';
import { binding, drain } from './node-internals.ts';

const words = (text: string): readonly string[] => text.trim().split(/\s+/);

/** Where it fails, its message names them all. */
function expectOnly(known: readonly string[], names: readonly string[]): void {
  const others = names.filter((name) => !known.includes(name)).join(' ');
  expect(others, others).toBe('');
}

function allNames(object: object): readonly string[] {
  const above = Object.getPrototypeOf(object) as object | null;
  return above === null ? [] : [...Object.getOwnPropertyNames(object), ...allNames(above)];
}

/** As a process sees them that no test runner has changed. */
const globals = words(
  execFileSync(process.execPath, ['--input-type=module'], {
    encoding: 'utf8',
    input: "console.log(Object.getOwnPropertyNames(globalThis).join(' '))",
  }),
);

const KNOWN_GLOBALS = words(`
  Object Function Array Number parseFloat parseInt Infinity NaN undefined Boolean String Symbol Date Promise RegExp Error AggregateError
  EvalError RangeError ReferenceError SyntaxError TypeError URIError SuppressedError DisposableStack AsyncDisposableStack globalThis JSON
  Math Intl ArrayBuffer SharedArrayBuffer Atomics DataView Uint8Array Int8Array Uint16Array Int16Array Uint32Array Int32Array BigUint64Array
  BigInt64Array Uint8ClampedArray Float16Array Float32Array Float64Array BigInt Map Set WeakMap WeakSet WeakRef FinalizationRegistry Iterator
  Proxy Reflect decodeURI decodeURIComponent encodeURI encodeURIComponent escape unescape eval isFinite isNaN WebAssembly console process
  global Buffer URL URLSearchParams URLPattern DOMException AbortController AbortSignal Event EventTarget CustomEvent TextEncoder TextDecoder
  TransformStream TransformStreamDefaultController WritableStream WritableStreamDefaultController WritableStreamDefaultWriter ReadableStream
  ReadableStreamDefaultReader ReadableStreamBYOBReader ReadableStreamBYOBRequest ReadableByteStreamController ReadableStreamDefaultController
  ByteLengthQueuingStrategy CountQueuingStrategy TextEncoderStream TextDecoderStream CompressionStream DecompressionStream clearImmediate
  setImmediate clearInterval clearTimeout setInterval setTimeout queueMicrotask structuredClone atob btoa BroadcastChannel MessageChannel
  MessagePort Blob File Performance PerformanceEntry PerformanceMark PerformanceMeasure PerformanceObserver PerformanceObserverEntryList
  PerformanceResourceTiming performance fetch FormData Headers Request Response MessageEvent CloseEvent WebSocket crypto Crypto CryptoKey
  SubtleCrypto Navigator navigator Storage localStorage sessionStorage QuotaExceededError ErrorEvent Temporal
`);

const KNOWN_MODULES = words(`
  assert assert/strict async_hooks buffer child_process cluster console constants crypto dgram diagnostics_channel dns dns/promises domain
  events fs fs/promises http http2 https inspector inspector/promises module net os path path/posix path/win32 perf_hooks process punycode
  querystring readline readline/promises repl stream stream/consumers stream/promises stream/web string_decoder sys timers timers/promises
  tls trace_events tty url util util/types v8 vm wasi worker_threads zlib node:sea node:sqlite node:test node:test/reporters
  node:ffi
`);

describe('this Node.js has nothing that may pass by the simulated world', () => {
  it('no other globals', () => {
    expectOnly(KNOWN_GLOBALS, globals);
  });

  it('no other modules', () => {
    const { builtinModules } = createRequire(import.meta.url)('node:module') as { readonly builtinModules: readonly string[] };
    expectOnly(
      KNOWN_MODULES,
      builtinModules.filter((name) => !name.startsWith('_')),
    );
  });

  it('no other native functions for files', () => {
    const natives = binding<{ readonly [name: string]: unknown }>('fs');
    const functions = Object.keys(natives).filter((name) => typeof natives[name] === 'function');
    const refused = words('symlink cpSyncCheckPaths cpSyncOverrideFile cpSyncCopyDir CpDirJob StatWatcher mkstemp');
    const harmless = words('FSReqCallback FileHandle getFormatOfExtensionlessFile legacyMainResolve');
    const jobs = words('ReadFileJob WriteFileJob');
    expectOnly([...Object.getOwnPropertyNames(Files.prototype), ...jobs, ...refused, ...harmless], functions);
  });

  it('nothing else that a TCP connection can do', () => {
    const { prototype } = binding<{ readonly TCP: { readonly prototype: object } }>('tcp_wrap').TCP;
    const fields = words('fd bytesRead bytesWritten writeQueueSize isStreamBase onread owner');
    const unused = words('open useUserBuffer _externalStream getAsyncContextFrameForDebuggingOnly');
    const known = [
      ...Object.getOwnPropertyNames(TcpHandle.prototype),
      ...fields,
      ...unused,
      ...Object.getOwnPropertyNames(Object.prototype),
    ];
    expectOnly(known, allNames(prototype));
  });
});

it('all that follows from an event runs out at once, in a turn of its own', async () => {
  const seen: string[] = [];
  await new Promise<void>((resolve) => {
    setImmediate(() => {
      process.nextTick(() => seen.push('tick'));
      void Promise.resolve()
        .then(() => new Promise((later) => process.nextTick(later)))
        .then(() => seen.push('promise'));
      drain();
      seen.push('after');
      resolve();
    });
  });
  expect(seen).toEqual(['tick', 'promise', 'after']);
});
