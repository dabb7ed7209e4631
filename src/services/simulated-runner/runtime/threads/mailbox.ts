/**
 * The receiving end of a channel. It outlives the transfers of its port from thread to thread.
 * A message is in the mailbox as soon as it is sent, as `receiveMessageOnPort` expects; its event comes later.
 */
import type { Handle, Life } from '../process/life.ts';
import { captureContext, OrderedEvents } from './delays.ts';

/** Within one thread, a message arrives like an immediate. */
const LOCAL_DELAY_US = 2;

export interface Message {
  /** The receiver's copy. */
  readonly data: unknown;
  /** The mailboxes of the ports that it transfers. */
  readonly transferred: readonly Mailbox[];
}

/** What the program holds of a mailbox. */
export interface Reader {
  /** The object that the program sees. */
  readonly target: object;
  dispatch(message: Message): void;
  closed(): void;
}

export class Mailbox {
  /** Orders what other threads send. */
  readonly events = new OrderedEvents();
  reader: Reader | null = null;
  /** Whether messages are dispatched. Otherwise they wait. */
  isStarted = false;
  /** Whether it keeps its thread alive. */
  isReferenced = false;
  readonly #channel: Set<Mailbox>;
  /** False for a broadcast channel, whose other ends stay open. */
  readonly #isPair: boolean;
  readonly #queue: { readonly message: Message; isDue: boolean }[] = [];
  /** Null while its port is within a message. */
  #owner: Life | null = null;
  #state: 'open' | 'closing' | 'closed' = 'open';
  /** `noticed`: the owner has learnt of it, and closes this end after the last message. */
  #peer: 'open' | 'closed' | 'noticed' = 'open';
  #isDispatching = false;
  #inContext = (run: () => void): void => run();
  readonly #handle: Handle;

  /** `canKeepAlive` says whether a referenced port keeps its thread alive now. */
  constructor(channel: Set<Mailbox>, isPair: boolean, canKeepAlive: () => boolean) {
    this.#channel = channel.add(this);
    this.#isPair = isPair;
    this.#handle = {
      hasRef: () => this.isReferenced && canKeepAlive(),
      release: () => this.#owner !== null && this.discard(this.#owner),
    };
  }

  get isOpen(): boolean {
    return this.#state === 'open';
  }

  get peers(): readonly Mailbox[] {
    return this.isOpen ? [...this.#channel].filter((other) => other !== this) : [];
  }

  /** The thread has created or received the port. */
  attach(life: Life): void {
    this.#owner = life;
    this.#inContext = captureContext();
    life.handles.add(this.#handle);
    for (const entry of this.#queue) entry.isDue = true;
    if (this.#peer !== 'open') this.#noticePeerLater(life);
  }

  /** The port leaves its thread. */
  detach(): void {
    this.#owner?.handles.delete(this.#handle);
    this.#owner = null;
    this.isStarted = false;
    this.isReferenced = false;
    if (this.#peer === 'noticed') this.#peer = 'closed';
  }

  put(sender: Life, message: Message): void {
    // `process.exit` only throws here, so code may run on after the end of its thread.
    if (sender.hasExited) return;
    const owner = this.#owner;
    const entry = { message, isDue: owner === sender };
    this.#queue.push(entry);
    if (owner === sender) this.#dispatchLater();
    else if (owner !== null)
      this.events.post(sender, owner, () => {
        if (this.#owner !== owner) return;
        entry.isDue = true;
        this.#inContext(() => this.#dispatchNext());
      });
  }

  start(): void {
    this.isStarted = true;
    this.#dispatchLater();
  }

  /** Removes the next message, also if its event is not yet due. */
  take(): Message | undefined {
    const owner = this.#owner;
    if (owner === null) return undefined;
    const message = this.#queue.shift()?.message;
    for (const mailbox of message?.transferred ?? []) mailbox.attach(owner);
    if (message !== undefined && this.#queue.length === 0 && this.#peer === 'noticed') this.#noticePeerLater(owner);
    return message;
  }

  /** Dispatches all messages at once. */
  drain(): void {
    for (let message = this.take(); message !== undefined; message = this.take()) this.reader?.dispatch(message);
  }

  close(): void {
    const owner = this.#owner;
    if (owner === null || !this.isOpen) return;
    owner.schedule(LOCAL_DELAY_US * (this.#queue.length + 1), () => this.#finish(owner));
    this.#leaveChannel(owner);
    this.#state = 'closing';
    // A listener that closes its own port still gets the messages that are already there.
    if (!this.#isDispatching) this.isStarted = false;
    else if (this.#queue.some(({ isDue }) => !isDue)) {
      for (const entry of this.#queue) entry.isDue = true;
      this.#dispatchLater();
    }
  }

  /** Closes it without an event: its thread has ended, or the message with its port will never be read. */
  discard(life: Life): void {
    this.#leaveChannel(life);
    this.#state = 'closed';
    this.detach();
    for (const { message } of this.#queue.splice(0)) for (const mailbox of message.transferred) mailbox.discard(life);
  }

  #leaveChannel(life: Life): void {
    const { peers } = this;
    this.#channel.delete(this);
    if (this.#isPair) for (const peer of peers) peer.#losePeer(life);
  }

  #losePeer(closer: Life): void {
    const owner = this.#owner;
    this.#peer = 'closed';
    if (owner === closer) this.#noticePeerLater(owner);
    else if (owner !== null) this.events.post(closer, owner, () => this.#noticePeer(owner));
  }

  #noticePeerLater(owner: Life): void {
    owner.schedule(LOCAL_DELAY_US * (this.#queue.length + 1), () => this.#noticePeer(owner));
  }

  #noticePeer(owner: Life): void {
    if (this.#owner !== owner) return;
    this.#peer = 'noticed';
    if (this.#queue.length === 0) this.#finish(owner);
  }

  #finish(owner: Life): void {
    if (this.#state === 'closed') return;
    this.discard(owner);
    this.reader?.closed();
  }

  #dispatchLater(): void {
    const owner = this.#owner;
    if (this.#queue[0]?.isDue === true) owner?.schedule(LOCAL_DELAY_US, () => this.#owner === owner && this.#dispatchNext());
  }

  #dispatchNext(): void {
    if (!this.isStarted || this.#queue[0]?.isDue !== true) return;
    const message = this.take() as Message;
    this.#dispatchLater();
    this.#isDispatching = true;
    try {
      this.reader?.dispatch(message);
    } finally {
      this.#isDispatching = false;
    }
  }
}
