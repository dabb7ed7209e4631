/** A simulated `Worker`: the parent's view of a thread, which is a further life on the parent's node. */
import diagnostics from 'node:diagnostics_channel';
import { EventEmitter } from 'node:events';
import type { Readable, Writable } from 'node:stream';
import v8 from 'node:v8';
import type { ResourceLimits, WorkerOptions } from 'node:worker_threads';
import type { Handle, Life } from '../process/life.ts';
import { requireInternal } from '../process/node-builtins.ts';
import { startChild } from '../process/process-table.ts';
import { captureContext, OrderedEvents } from './delays.ts';
import type { Mailbox, Message } from './mailbox.ts';
import { createChannel, createMessage, type Port } from './message-port.ts';
import { nodeError } from './node-errors.ts';
import { runEntry } from './thread-entry.ts';
import { addThread, type Thread, threadOf } from './thread-group.ts';
import { connectInput, ThreadOutput, type ToParent } from './thread-stdio.ts';
import { readOptions, type ThreadOptions } from './worker-options.ts';

const FASTEST_START_US = 10_000;
const SLOWEST_START_US = 40_000;
/** The exit code after `terminate`. */
const TERMINATED = 1;

interface ErrorSerialization {
  serializeError(error: unknown): Uint8Array;
  deserializeError(serialized: Uint8Array): unknown;
}

interface StartData extends Pick<Thread, 'parentPort' | 'workerData' | 'environmentData'> {}

/** The simulation behind each `Worker` that a program holds. */
export const workers = new WeakMap<object, SimulatedWorker>();

/** Piscina and Tinypool block in `Atomics.wait` between tasks, unless this variable is set. It is hidden from a listing of the others. */
function preventBlockingPools({ env }: Life): void {
  Object.defineProperty(env, 'PISCINA_DISABLE_ATOMICS', { value: '1', writable: true, configurable: true });
}

export class SimulatedWorker {
  readonly stdin: Writable | null;
  readonly #target: EventEmitter;
  readonly #parent: Life;
  readonly #child: Life;
  readonly #thread: Thread;
  readonly #port: Port;
  readonly #outputs: readonly [ThreadOutput, ThreadOutput];
  readonly #toParent: ToParent;
  readonly #handle: Handle;
  #isReferenced = true;
  #hasStarted = false;
  /** The parent has heard of the thread's end. */
  #hasExited = false;

  /** `target` is the new object, with the prototype of `Worker` or of a subclass. */
  constructor(parent: Life, target: EventEmitter, filename: unknown, given: WorkerOptions) {
    Reflect.apply(EventEmitter, target, []);
    const options = readOptions(filename, given);
    const { group, environmentData } = threadOf(parent);
    const [port, { target: parentPort }] = createChannel(parent);
    const data: StartData = { parentPort, workerData: given.workerData, environmentData };
    const start = createMessage(parent, data, [parentPort, ...(given.transferList ?? [])]);
    const startUs = parent.random.between(FASTEST_START_US, SLOWEST_START_US);
    const child = this.#startChild(parent, options, start, startUs);
    const [{ events }, inContext] = [port.mailbox as Mailbox, captureContext()];
    this.#target = target;
    this.#parent = parent;
    this.#child = child;
    this.#port = port;
    this.#toParent = (event) => void events.post(child, parent, () => inContext(event));
    this.#thread = addThread(child, {
      ...(start.data as StartData),
      group,
      threadId: ++group.lastThreadId,
      threadName: options.name,
      resourceLimits: options.resourceLimits,
      events: new OrderedEvents(parent.nowUs + startUs),
    });
    this.stdin = connectInput(parent, child, given);
    this.#outputs = [
      new ThreadOutput(child, 1, Boolean(given.stdout), this.#toParent),
      new ThreadOutput(child, 2, Boolean(given.stderr), this.#toParent),
    ];
    this.#handle = {
      hasRef: () => this.#isReferenced || this.#outputs.some((output) => output.keepsParentAlive),
      release: () => undefined,
    };
    parent.handles.add(this.#handle);
    this.#forwardMessages();
    this.#announce();
  }

  get threadId(): number {
    return this.#hasExited ? -1 : this.#thread.threadId;
  }

  get threadName(): string | null {
    return this.#hasExited ? null : this.#thread.threadName;
  }

  get resourceLimits(): ResourceLimits {
    return this.#hasExited ? {} : { ...this.#thread.resourceLimits };
  }

  get stdout(): Readable {
    return this.#outputs[0].stream;
  }

  get stderr(): Readable {
    return this.#outputs[1].stream;
  }

  postMessage(...args: readonly unknown[]): void {
    if (!this.#hasExited) this.#port.postMessage(...args);
  }

  terminate(callback?: unknown): Promise<unknown> {
    if (this.#hasExited) return Promise.resolve();
    if (typeof callback === 'function') this.#target.once('exit', (code) => callback(null, code));
    this.ref();
    this.#child.kill('SIGKILL');
    return new Promise((resolve) => this.#target.once('exit', resolve));
  }

  ref(): void {
    this.#isReferenced = true;
    this.#port.ref();
  }

  unref(): void {
    this.#isReferenced = false;
    this.#port.unref();
  }

  getHeapStatistics(): Promise<unknown> {
    return this.#measure(v8.getHeapStatistics());
  }

  cpuUsage(previous?: NodeJS.CpuUsage): Promise<unknown> {
    return this.#measure(process.cpuUsage(previous));
  }

  async #measure(result: unknown): Promise<unknown> {
    if (this.#hasExited || !this.#hasStarted) throw nodeError('ERR_WORKER_NOT_RUNNING');
    return result;
  }

  #startChild(parent: Life, options: ThreadOptions, start: Message, startUs: number): Life {
    const parentExecArgv = [...process.execArgv];
    const child = startChild(parent, {
      label: 'thread',
      env: typeof options.env === 'object' ? options.env : (parent.env as { readonly [name: string]: string }),
      isThread: true,
      startUs,
      begin: (life) => {
        this.#hasStarted = true;
        for (const mailbox of start.transferred) mailbox.attach(life);
        this.#toParent(() => this.#target.emit('online'));
        return runEntry(life, options, parentExecArgv);
      },
      ended: (life) => {
        if (!this.#hasStarted) for (const mailbox of start.transferred) mailbox.discard(life);
        this.#thread.group.lives.delete(this.#thread.threadId);
        this.#toParent(() => this.#exit(life.exitCode ?? (this.#hasStarted ? TERMINATED : 0)));
      },
    });
    if (options.env === 'shared') child.env = parent.env;
    preventBlockingPools(child);
    child.onEnded = () => this.#reportError();
    return child;
  }

  /** The listeners of the `Worker` stand for those of its port. */
  #forwardMessages(): void {
    const [target, port] = [this.#target, this.#port];
    port.target.on('message', (value) => target.emit('message', value));
    port.unref();
    target.on('newListener', (name) => name === 'message' && target.listenerCount(name) === 0 && port.beginListening());
    target.on('removeListener', (name) => name === 'message' && target.listenerCount(name) === 0 && port.endListening());
  }

  #announce(): void {
    const worker = this.#target;
    const eventLoopUtilization = (): object =>
      this.#hasStarted && !this.#hasExited ? performance.eventLoopUtilization() : { idle: 0, active: 0, utilization: 0 };
    Object.assign(worker, { performance: { eventLoopUtilization } });
    workers.set(worker, this);
    process.nextTick(() => (process as EventEmitter).emit('worker', worker));
    diagnostics.channel('worker_threads').publish({ worker });
  }

  /** Runs within the thread, since serializing calls the getters of the error. */
  #reportError(): void {
    const { uncaught } = this.#child;
    if (uncaught?.wasFatal !== true) return;
    const { serializeError, deserializeError } = requireInternal<ErrorSerialization>('internal/error_serdes');
    try {
      const serialized = serializeError(uncaught.error);
      this.#toParent(() => this.#target.emit('error', deserializeError(serialized)));
    } catch {
      this.#toParent(() => this.#target.emit('error', nodeError('ERR_WORKER_UNSERIALIZABLE_ERROR')));
    }
  }

  #exit(code: number): void {
    this.#port.drain();
    this.#port.mailbox?.discard(this.#parent);
    this.#parent.handles.delete(this.#handle);
    this.#hasExited = true;
    for (const output of this.#outputs) output.end();
    this.#target.emit('exit', code);
    this.#target.removeAllListeners();
  }
}
