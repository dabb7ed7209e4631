/** What channels work with: a `Replication`, or a `SavedReplica`. */
import type { Link } from '../crdt/index.ts';

export interface Connects {
  /** See `Replication.connect`. */
  connect(send: (bytes: Uint8Array) => void, waits?: boolean, session?: string): Link;
  /** Resolves once all pending messages were passed to `send`. Absent: messages are passed at once. */
  settled?(): Promise<void>;
}

/** 80 random bits. */
export const randomName = (): string =>
  Array.from(crypto.getRandomValues(new Uint8Array(10)), (byte) => byte.toString(16).padStart(2, '0')).join('');

/** Connects with a random session name, which `Replication` cannot draw itself: its module is deterministic. */
export const openLink = (store: Connects, send: (bytes: Uint8Array) => void, waits = false): Link =>
  store.connect(send, waits, randomName());

const closedStores = new WeakSet<Connects>();
const endListeners = new WeakMap<Link, () => void>();

export const markClosed = (store: Connects): void => void closedStores.add(store);
/** A closed store never connects again, so a channel need not retry. */
export const isClosedStore = (store: Connects): boolean => closedStores.has(store);

/** `listener` is called if the store ends the link. The channel must then end too, or its peer would wait for ever. */
export const onLinkEnd = (link: Link, listener: () => void): void => void endListeners.set(link, listener);
export const reportLinkEnd = (link: Link): void => endListeners.get(link)?.();
