/**
 * A simulated `MessagePort`, and the copying of messages. The port is marked as one of Node's transferable objects, so Node's own
 * structured clone finds it at any depth, checks the transfer list, and asks for the receiver's port.
 */
import { inspect } from 'node:util';
import workerThreads from 'node:worker_threads';
import { current, type Life, refuse } from '../process/life.ts';
import { requireInternal } from '../process/node-builtins.ts';
import { Mailbox, type Message, type Reader } from './mailbox.ts';
import { dataCloneError, typeError } from './node-errors.ts';
import { noteSentMemory } from './shared-memory.ts';
import { threadOf } from './thread-group.ts';

interface EventTargets {
  readonly NodeEventTarget: new () => object;
  readonly kNewListener: symbol;
  readonly kRemoveListener: symbol;
}

interface Transferables {
  markTransferMode(object: object, isCloneable: boolean, isTransferable: boolean): void;
  readonly kTransfer: symbol;
  readonly kTransferList: symbol;
  readonly kDeserialize: symbol;
}

interface Target extends EventTarget {
  emit(type: string, value: unknown): boolean;
  on(type: string, listener: (value: unknown) => void): void;
  once(type: string, listener: unknown): void;
}

const { MessagePort } = workerThreads;
const clone = structuredClone;

const RECEIVING_PORTS = Symbol.for('nodejs.internal.kCurrentlyReceivingPorts');
/** Where Node.js looks for the constructor of a received port. */
const FACTORY = { module: 'internal/worker/io', name: 'SimulatedMessagePort' };
/** Node.js transfers these over real ports or as real file descriptors. */
const NOT_SIMULATED = ['ReadableStream', 'WritableStream', 'TransformStream', 'AbortSignal', 'FileHandle'];

/** The simulation behind each port that a program holds. */
export const ports = new WeakMap<object, Port>();

/** The mailboxes that the running structured clone has taken from their ports. It reads them back in the same order. */
const inTransfer: Mailbox[] = [];

/** The clone calls getters of the program, so its thread is the current one. */
const running = (): Life => current() as Life;

function createTarget(): Target {
  const { NodeEventTarget } = requireInternal<EventTargets>('internal/event_target');
  const { markTransferMode, kDeserialize } = requireInternal<Transferables>('internal/worker/js_transferable');
  const target = Reflect.construct(NodeEventTarget, [], MessagePort) as Target;
  markTransferMode(target, false, true);
  return Object.defineProperty(target, kDeserialize, { value: () => undefined });
}

function registerFactory(): void {
  const { kDeserialize } = requireInternal<Transferables>('internal/worker/js_transferable');
  function createReceivedPort(): object {
    const mailbox = inTransfer.shift() as Mailbox;
    mailbox.attach(running());
    return new Port(mailbox).target;
  }
  createReceivedPort.prototype[kDeserialize] = () => undefined;
  requireInternal<{ [name: string]: unknown }>(FACTORY.module)[FACTORY.name] ??= createReceivedPort;
}

const isIterable = (value: unknown): value is Iterable<unknown> =>
  typeof value === 'object' && value !== null && typeof Reflect.get(value, Symbol.iterator) === 'function';

/** The second argument of `postMessage` is the list, or has it as `transfer`. */
export function readTransferList(argument: unknown): readonly unknown[] {
  if (argument === undefined || argument === null) return [];
  if (Object(argument) !== argument) throw typeError('ERR_INVALID_ARG_TYPE', 'Optional transferList argument must be an iterable');
  if (isIterable(argument)) return [...argument];
  const { transfer = [] } = argument as { readonly transfer?: unknown };
  if (!isIterable(transfer)) throw typeError('ERR_INVALID_ARG_TYPE', 'Optional options.transfer argument must be an iterable');
  return [...transfer];
}

/** Copies `value` for a receiver. The ports in it belong to no thread until the message is read. */
export function createMessage(life: Life, value: unknown, transfer: readonly unknown[] = []): Message {
  for (const entry of transfer) {
    const type = Object(entry).constructor?.name;
    if (NOT_SIMULATED.includes(type)) throw refuse(life.name, `the transfer of a ${type}`, 'send its data in messages');
  }
  const transferred = transfer.flatMap((entry) => ports.get(entry as object)?.mailbox ?? []);
  const data: unknown = clone(value, { transfer: transfer.map((entry) => Object(entry)) });
  for (const mailbox of transferred) mailbox.detach();
  noteSentMemory(life, data);
  return { data, transferred };
}

export class Port implements Reader {
  readonly target = createTarget();
  /** Null once the port has been transferred. */
  mailbox: Mailbox | null;

  constructor(mailbox: Mailbox) {
    this.mailbox = mailbox;
    mailbox.reader = this;
    ports.set(this.target, this);
    const { kNewListener, kRemoveListener } = requireInternal<EventTargets>('internal/event_target');
    const { kTransfer, kTransferList } = requireInternal<Transferables>('internal/worker/js_transferable');
    const watchListeners = (hook: symbol, changed: (count: number) => void): PropertyDescriptor => ({
      value: (count: number, type: string, ...rest: unknown[]): unknown => {
        if (type === 'message') changed(count);
        return Reflect.apply(Reflect.get(MessagePort.prototype, hook), this.target, [count, type, ...rest]);
      },
    });
    Object.defineProperties(this.target, {
      [kNewListener]: watchListeners(kNewListener, (count) => count === 1 && this.beginListening()),
      [kRemoveListener]: watchListeners(kRemoveListener, (count) => count === 0 && this.endListening()),
      [kTransferList]: { value: () => this.#checkTransferable() },
      [kTransfer]: { value: () => this.#transfer() },
      [inspect.custom]: { value: () => this.#describe() },
    });
  }

  /** A port with a listener for messages receives them, and keeps its thread alive. */
  beginListening(): void {
    this.ref();
    this.start();
  }

  endListening(): void {
    if (this.mailbox !== null) this.mailbox.isStarted = false;
    this.unref();
  }

  postMessage(...args: readonly unknown[]): true | undefined {
    if (args.length === 0) throw typeError('ERR_MISSING_ARGS', 'Not enough arguments to MessagePort.postMessage');
    const life = running();
    const transfer = readTransferList(args[1]);
    if (transfer.includes(this.target)) throw dataCloneError('Transfer list contains source port');
    const message = createMessage(life, args[0], transfer);
    const [peer] = this.mailbox?.peers ?? [];
    const isSentToItself = peer !== undefined && message.transferred.includes(peer);
    if (peer !== undefined && !isSentToItself) {
      peer.put(life, message);
      return true;
    }
    if (isSentToItself) process.emitWarning('The target port was posted to itself, and the communication channel was lost');
    for (const mailbox of message.transferred) mailbox.discard(life);
    return undefined;
  }

  start(): void {
    if (this.mailbox?.isOpen === true) this.mailbox.start();
  }

  drain(): void {
    this.mailbox?.drain();
  }

  close(callback?: unknown): void {
    if (typeof callback === 'function') this.target.once('close', callback);
    this.mailbox?.close();
  }

  ref(): void {
    if (this.mailbox?.isOpen === true) this.mailbox.isReferenced = true;
  }

  unref(): void {
    if (this.mailbox !== null) this.mailbox.isReferenced = false;
  }

  hasRef(): boolean {
    return this.mailbox?.isReferenced === true;
  }

  dispatch({ data, transferred }: Message): void {
    const received = transferred.map(({ reader }) => reader?.target);
    Object.defineProperty(this.target, RECEIVING_PORTS, { value: received, writable: true, configurable: true });
    this.target.emit('message', data);
  }

  closed(): void {
    this.target.dispatchEvent(new Event('close'));
  }

  #checkTransferable(): readonly never[] {
    if (this.mailbox?.isOpen !== true) throw dataCloneError('MessagePort in transfer list is already detached');
    // A clone that failed halfway may have left some.
    inTransfer.length = 0;
    return [];
  }

  #transfer(): object {
    const mailbox = this.mailbox as Mailbox;
    registerFactory();
    mailbox.detach();
    inTransfer.push(mailbox);
    this.mailbox = null;
    running().schedule(0, () => this.closed());
    return { data: null, deserializeInfo: `${FACTORY.module}:${FACTORY.name}` };
  }

  #describe(): object {
    const state = this.mailbox?.isOpen === true ? { active: true, refed: this.hasRef() } : { active: false };
    return Object.assign(Object.create(MessagePort.prototype), state, this.target);
  }
}

/**
 * A mailbox in `channel`, which `life` owns. In a process that has never started a thread, it does not keep the process alive:
 * saved runs depend on that.
 */
export function createMailbox(life: Life, channel: Set<Mailbox>, isPair: boolean): Mailbox {
  const { group } = threadOf(life);
  const mailbox = new Mailbox(channel, isPair, () => group.hasStartedThreads);
  mailbox.attach(life);
  return mailbox;
}

export function createChannel(life: Life): readonly [Port, Port] {
  const channel = new Set<Mailbox>();
  return [new Port(createMailbox(life, channel, true)), new Port(createMailbox(life, channel, true))];
}
