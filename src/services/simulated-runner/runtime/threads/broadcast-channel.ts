/** A simulated `BroadcastChannel`. It reaches the channels of its name in all threads of its process. */
import { inspect } from 'node:util';
import type { Life } from '../process/life.ts';
import { requireInternal } from '../process/node-builtins.ts';
import type { Mailbox, Message, Reader } from './mailbox.ts';
import { createMailbox, createMessage } from './message-port.ts';
import { nodeError } from './node-errors.ts';
import { perProcess } from './thread-group.ts';

/** The simulation behind each channel that a program holds. */
export const broadcasts = new WeakMap<object, Broadcast>();

const channelsOf = perProcess(() => new Map<string, Set<Mailbox>>());

export class Broadcast implements Reader {
  readonly name: string;
  readonly target: EventTarget;
  readonly mailbox: Mailbox;
  readonly #life: Life;

  /** `prototype` is that of `BroadcastChannel`, or of a subclass. */
  constructor(life: Life, name: string, prototype: object) {
    const channel = channelsOf(life).get(name) ?? new Set();
    channelsOf(life).set(name, channel);
    this.#life = life;
    this.name = name;
    this.target = Object.setPrototypeOf(new EventTarget(), prototype);
    this.mailbox = createMailbox(life, channel, false);
    this.mailbox.reader = this;
    this.mailbox.start();
    this.ref();
    broadcasts.set(this.target, this);
    const describe = (): string => `BroadcastChannel ${inspect({ name, active: this.mailbox.isOpen })}`;
    Object.defineProperty(this.target, inspect.custom, { value: describe });
  }

  postMessage(...args: readonly unknown[]): void {
    if (args.length === 0) throw nodeError('ERR_MISSING_ARGS', 'message');
    if (!this.mailbox.isOpen) throw new DOMException('BroadcastChannel is closed.', 'InvalidStateError');
    const { data } = createMessage(this.#life, args[0]);
    for (const peer of this.mailbox.peers) peer.put(this.#life, createMessage(this.#life, data));
  }

  close(): void {
    this.mailbox.close();
    this.mailbox.isStarted = false;
  }

  ref(): object {
    this.mailbox.isReferenced = true;
    return this.target;
  }

  unref(): object {
    this.mailbox.isReferenced = false;
    return this.target;
  }

  dispatch({ data }: Message): void {
    const undici = requireInternal<{ createFastMessageEvent(type: string, init: object): Event }>('internal/deps/undici/undici');
    this.target.dispatchEvent(undici.createFastMessageEvent('message', { data }));
  }

  /** A `BroadcastChannel` has no event for it. */
  closed(): void {}
}
