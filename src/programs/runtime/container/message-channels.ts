/** `MessageChannel` and `BroadcastChannel` within one process, which has no other thread. A message arrives like an immediate. */
import { EventEmitter } from 'node:events';
import workerThreads from 'node:worker_threads';
import { type Life, perLife, refuse } from '../process/life.ts';
import { whileSimulated } from '../process/replace.ts';

type EventListener = ((event: object) => void) | { handleEvent(event: object): void };

const DELAY_US = 2;

/** Listeners of `on` get the value, and those of `addEventListener` and `onmessage` an event. */
class Port extends EventEmitter {
  readonly #life: Life;
  /** All open ports of the channel, with this one. */
  readonly #channel: Set<Port>;
  /** False for a `BroadcastChannel`, whose other ports stay open. */
  readonly #closesChannel: boolean;
  readonly #inbox: unknown[] = [];
  readonly #wrappers = new Map<EventListener, (data: unknown) => void>();
  #onmessage: EventListener | null = null;

  constructor(life: Life, channel: Set<Port>, closesChannel: boolean) {
    super();
    this.#life = life;
    this.#channel = channel.add(this);
    this.#closesChannel = closesChannel;
    // Messages wait for the first listener.
    this.on('newListener', (name) => name === 'message' && this.start());
  }

  postMessage(value: unknown, transfer: readonly unknown[] | { readonly transfer?: readonly unknown[] } = []): void {
    const moved = 'length' in transfer ? transfer : (transfer.transfer ?? []);
    if (moved.some((one) => one instanceof Port)) throw refuse(this.#life.name, 'the transfer of a MessagePort', 'pass the port itself');
    const sent: unknown = structuredClone(value, { transfer: moved as ArrayBuffer[] });
    if (!this.#channel.has(this)) return;
    for (const other of this.#channel) {
      if (other === this) continue;
      other.#inbox.push(this.#closesChannel ? sent : structuredClone(sent));
      other.start();
    }
  }

  start(): void {
    const deliver = (): void => {
      if (this.#inbox.length === 0 || this.listenerCount('message') === 0) return;
      const data = this.#inbox.shift();
      this.start();
      this.emit('message', data);
    };
    if (this.#inbox.length > 0) this.#life.schedule(DELAY_US, deliver);
  }

  /** For `receiveMessageOnPort`. */
  take(): { readonly message: unknown } | undefined {
    return this.#inbox.length === 0 ? undefined : { message: this.#inbox.shift() };
  }

  close(): void {
    for (const port of this.#closesChannel ? [...this.#channel] : [this])
      if (this.#channel.delete(port)) this.#life.schedule(DELAY_US * (port.#inbox.length + 1), () => port.emit('close'));
  }

  addEventListener(type: string, listener: EventListener, options?: { readonly once?: boolean }): void {
    const wrapper = (data: unknown): void => {
      const event = { type, data, target: this, ports: [] };
      if (typeof listener === 'function') listener.call(this, event);
      else listener.handleEvent(event);
    };
    this.#wrappers.set(listener, wrapper);
    this[options?.once === true ? 'once' : 'on'](type, wrapper);
  }

  removeEventListener(type: string, listener: EventListener): void {
    const wrapper = this.#wrappers.get(listener);
    if (wrapper !== undefined) this.off(type, wrapper);
  }

  get onmessage(): EventListener | null {
    return this.#onmessage;
  }

  set onmessage(listener: EventListener | null) {
    if (this.#onmessage !== null) this.removeEventListener('message', this.#onmessage);
    this.#onmessage = listener ?? null;
    if (this.#onmessage !== null) this.addEventListener('message', this.#onmessage);
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  hasRef(): boolean {
    return false;
  }
}

const broadcastsOf = perLife(() => new Map<string, Set<Port>>());

export function simulateMessageChannels(): void {
  for (const owner of [workerThreads, globalThis]) {
    whileSimulated(owner, 'MessageChannel', (life) => {
      const channel = new Set<Port>();
      return { port1: new Port(life, channel, true), port2: new Port(life, channel, true) };
    });
    whileSimulated(owner, 'BroadcastChannel', (life, [given]) => {
      const name = String(given);
      const channel = broadcastsOf(life).get(name) ?? new Set();
      broadcastsOf(life).set(name, channel);
      return Object.assign(new Port(life, channel, false), { name });
    });
  }
  whileSimulated(workerThreads, 'receiveMessageOnPort', (_, [port], _self, original) =>
    port instanceof Port ? port.take() : original(port),
  );
}
