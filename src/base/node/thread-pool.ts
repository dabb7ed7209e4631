/**
 * Starts, replaces and stops worker threads that run the same script. The script's side is `pool-member.ts`.
 *
 * 1. Each thread has a numbered slot, and a private port, because the user's code in the thread may use `parentPort`.
 * 2. Its messages are received in order. Its error or its exit comes after its last message.
 * 3. The caller decides what follows from the end of a thread.
 */
import { MessageChannel, receiveMessageOnPort, threadId, Worker, type WorkerOptions } from 'node:worker_threads';
import { LightconeError } from '../core/index.ts';
import type { Envelope, MemberData } from './pool-member.ts';

export interface ThreadScript {
  readonly script: URL;
  /** Its fields become fields of `workerData`. */
  readonly data: object;
}

interface PoolOptions<Request> extends ThreadScript, Pick<WorkerOptions, 'env'> {
  /** Asks a thread to clean up and exit. Without this request, threads are terminated. */
  readonly stopRequest?: Request;
  onExit?(slot: number): void;
}

export interface Thread<Request, Message> {
  readonly slot: number;
  readonly exitCode: Promise<number>;
  send(request: Request): void;
  /** Resolves with null if the thread has exited, and rejects if it has failed. Calls must not overlap. */
  receive(): Promise<Message | null>;
  stop(): Promise<unknown>;
}

let hasStartedThread = false;

/** True in the first thread that a process has started, such as that of the command, until this thread starts a pool. */
export const isOnlyWorker = (): boolean => threadId === 1 && !hasStartedThread;

function startThread<Request, Message>(slot: number, options: PoolOptions<Request>): Thread<Request, Message> {
  const { script, data, env, stopRequest } = options;
  const { port1: port, port2 } = new MessageChannel();
  const member: MemberData = { slot, port: port2, requestCount: new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)) };
  hasStartedThread = true;
  const worker = new Worker(script, { workerData: { ...data, ...member }, transferList: [port2], env });
  const inbox: Message[] = [];
  let end: { readonly error: unknown } | 'exited' | null = null;
  let wake = (): void => undefined;
  const accept = (envelope: Envelope<Message>): void => {
    if ('message' in envelope) inbox.push(envelope.message);
    else end ??= { error: new LightconeError(envelope.error.code, envelope.error.message, envelope.error.data) };
    wake();
  };
  const finish = (reason: typeof end): void => {
    // The events of the worker can overtake the messages of the port.
    for (let next = receiveMessageOnPort(port); next !== undefined; next = receiveMessageOnPort(port)) accept(next.message);
    end ??= reason;
    wake();
  };
  port.on('message', accept);
  worker.on('error', (error) => finish({ error }));
  worker.on('exit', () => {
    options.onExit?.(slot);
    finish('exited');
  });
  const exitCode = new Promise<number>((resolve) => worker.on('exit', resolve));
  const send = (request: Request): void => {
    port.postMessage(request);
    Atomics.add(member.requestCount, 0, 1);
    Atomics.notify(member.requestCount, 0);
  };
  const receive = async (): Promise<Message | null> => {
    while (inbox.length === 0) {
      if (end === 'exited') return null;
      if (end !== null) throw end.error;
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
    }
    return inbox.shift() as Message;
  };
  const stop = (): Promise<number> => {
    if (stopRequest === undefined) void worker.terminate();
    else send(stopRequest);
    return exitCode;
  };
  return { slot, exitCode, send, receive, stop };
}

export class ThreadPool<Request, Message> {
  #isStopped = false;
  readonly #options: PoolOptions<Request>;
  readonly #threads: Thread<Request, Message>[] = [];

  constructor(options: PoolOptions<Request>) {
    this.#options = options;
  }

  /** The latest thread of each slot, whether or not it still runs. */
  get threads(): readonly Thread<Request, Message>[] {
    return this.#threads;
  }

  /** Starts a thread in a new slot. Slots are numbered from 1. */
  start(): Thread<Request, Message> {
    return this.#fill(this.#threads.length + 1);
  }

  /** Stops the thread, and starts another thread in its slot. Resolves with null if the pool has been stopped. */
  async replace(thread: Thread<Request, Message>): Promise<Thread<Request, Message> | null> {
    await thread.stop();
    return this.#isStopped ? null : this.#fill(thread.slot);
  }

  /** Resolves when all threads have exited. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#threads.map((thread) => thread.stop()));
  }

  #fill(slot: number): Thread<Request, Message> {
    const thread = startThread<Request, Message>(slot, this.#options);
    this.#threads[slot - 1] = thread;
    return thread;
  }
}
