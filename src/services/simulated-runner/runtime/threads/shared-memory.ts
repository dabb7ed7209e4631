/**
 * `Atomics.wait`, `waitAsync` and `notify`. A `SharedArrayBuffer` is really shared, since all threads have one heap. They also have one
 * stack, so no thread can run while another blocks.
 */
import { types } from 'node:util';
import { noteSharedState } from '../container/untested.ts';
import { callingPackages } from '../process/calling-packages.ts';
import { type Life, refuse, type Scheduled } from '../process/life.ts';
import { whileSimulated } from '../process/replace.ts';
import { drawDelayUs } from './delays.ts';
import { perProcess, threadOf } from './thread-group.ts';

interface Location {
  readonly buffer: ArrayBufferLike;
  readonly offset: number;
}

interface Waiter extends Location {
  readonly life: Life;
  readonly resolve: (result: string) => void;
  timeout?: Scheduled;
}

/** In the order in which they began to wait. */
const waitersOf = perProcess(() => new Set<Waiter>());
/** The buffers that were in a message. */
const sentBuffersOf = perProcess((): ArrayBufferLike[] => []);

function locate(view: unknown, index: unknown): Location {
  const { buffer, byteOffset, BYTES_PER_ELEMENT } = view as Int32Array;
  return { buffer, offset: byteOffset + (Math.trunc(Number(index)) || 0) * BYTES_PER_ELEMENT };
}

/** Each copy of a shared buffer is another object, so this changes a byte of one for a moment, and reads the other. */
function isSameMemory({ buffer, offset }: Location, other: ArrayBufferLike): boolean {
  const [own, others] = [new Uint8Array(buffer), new Uint8Array(other)];
  const before = own[offset] as number;
  if (others[offset] !== before) return false;
  own[offset] = before ^ 1;
  const hasChanged = others[offset] !== before;
  own[offset] = before;
  return hasChanged;
}

function membersOf(value: object): Iterable<unknown> {
  if (ArrayBuffer.isView(value)) return [value.buffer];
  if (types.isMap(value) || types.isSet(value)) return value;
  if (types.isNativeError(value)) return [value.cause];
  return Reflect.get(value, Symbol.toStringTag) === 'WebAssembly.Memory' ? [Reflect.get(value, 'buffer')] : Object.values(value);
}

function noteSentBuffer(life: Life, buffer: SharedArrayBuffer): void {
  // Pools keep counters of their own there.
  if (callingPackages().length === 0) noteSharedState('a SharedArrayBuffer');
  sentBuffersOf(life).push(buffer);
}

/** Records the shared buffers in `copy`, which is a structured clone and so has no getters. */
export function noteSentMemory(life: Life, copy: unknown): void {
  if (typeof copy !== 'object' || copy === null) return;
  const objects = new Set<object>([copy]);
  for (const object of objects) {
    if (types.isSharedArrayBuffer(object)) noteSentBuffer(life, object);
    else for (const member of membersOf(object)) if (typeof member === 'object' && member !== null) objects.add(member);
  }
}

function timeoutMsOf(timeout: unknown): number {
  const ms = Number(timeout);
  return Number.isNaN(ms) ? Number.POSITIVE_INFINITY : Math.max(ms, 0);
}

/** A wait that no other thread can end is a synchronous sleep. Like computing, it takes no simulated time. */
function block(life: Life, location: Location, ms: number): 'timed-out' {
  const canBeNotified = threadOf(life).group.lives.size > 1 && sentBuffersOf(life).some((sent) => isSameMemory(location, sent));
  if (ms === 0 || (Number.isFinite(ms) && !canBeNotified)) return 'timed-out';
  throw refuse(life.name, 'a blocking wait on shared memory (Atomics.wait)', 'use Atomics.waitAsync, or wait for a message');
}

/** As in Node.js, the wait does not keep the thread alive. */
function waitAsync(life: Life, location: Location, ms: number): Promise<string> {
  return new Promise((resolve) => {
    const waiter: Waiter = { ...location, life, resolve };
    waitersOf(life).add(waiter);
    if (!Number.isFinite(ms)) return;
    waiter.timeout = life.schedule(ms * 1000, () => {
      waitersOf(life).delete(waiter);
      resolve('timed-out');
    });
    waiter.timeout.isBackground = true;
  });
}

function notify(life: Life, location: Location, count: number): number {
  const waiters = waitersOf(life);
  let woken = 0;
  for (const waiter of waiters) {
    if (woken >= count) break;
    if (waiter.life.ended !== null || waiter.offset !== location.offset || !isSameMemory(location, waiter.buffer)) continue;
    woken++;
    waiters.delete(waiter);
    if (waiter.timeout !== undefined) waiter.timeout.run = null;
    if (waiter.life === life) waiter.resolve('ok');
    else waiter.life.post(drawDelayUs(life), () => waiter.resolve('ok'));
  }
  return woken;
}

/** Each calls the real function in a way that cannot wait, which checks the arguments. */
export function simulateSharedMemory(): void {
  whileSimulated(Atomics, 'wait', (life, [view, index, value, timeout], _self, original) =>
    original(view, index, value, 0) === 'not-equal' ? 'not-equal' : block(life, locate(view, index), timeoutMsOf(timeout)),
  );
  whileSimulated(Atomics, 'waitAsync', (life, [view, index, value, timeout], _self, original) => {
    const immediate = original(view, index, value, 0) as { readonly value: string };
    const ms = timeoutMsOf(timeout);
    return immediate.value === 'not-equal' || ms === 0 ? immediate : { async: true, value: waitAsync(life, locate(view, index), ms) };
  });
  whileSimulated(Atomics, 'notify', (life, [view, index, count = Number.POSITIVE_INFINITY], _self, original) => {
    original(view, index, 0);
    return notify(life, locate(view, index), Math.trunc(Number(count)) || 0);
  });
}
