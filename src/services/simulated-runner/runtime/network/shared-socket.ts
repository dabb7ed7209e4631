/**
 * A connection that a child process has, or that several processes of a node have at once. The node's TCP runs in its main process,
 * so what arrives waits here until the process that reads it has its turn. The connection is closed with its last holder.
 */
import type { Life } from '../process/life.ts';
import type { Connection, End } from './connection.ts';

type Loss = Parameters<End['lost']>[0];
/** Data, the end of the stream (null), or the loss of the connection. */
export type Unread = Uint8Array | null | Loss;

/** A handle of one process. */
export interface Holder extends End {
  readonly life: Life;
  /** It reads, or waits for the connection to open. */
  readonly isWaiting: boolean;
}

export class SharedSocket implements End {
  /** Null once it is lost or reset. */
  connection: Connection | null = null;
  /** A holder has shut the sending side down. */
  hasEnded = false;
  /** The latest holder reads, since a process passes a socket on for that purpose. */
  #holders: readonly Holder[] = [];
  readonly #unread: Unread[] = [];

  /** Takes back what a holder has taken, and its program has not read. */
  putBack(unread: readonly Unread[]): void {
    this.#unread.unshift(...unread);
  }

  get reader(): Holder | null {
    return this.#holders.at(-1) ?? null;
  }

  add(holder: Holder): void {
    this.#holders = [...this.#holders, holder];
  }

  /** `hasUnread`: the holder has taken data that its program has not read. */
  remove(holder: Holder, hasUnread: boolean): void {
    this.#holders = this.#holders.filter((other) => other !== holder);
    if (this.#holders.length > 0) this.wake();
    else this.connection?.close(hasUnread || this.#unread.some((what) => what instanceof Uint8Array), this.hasEnded);
  }

  opened(): void {
    const [opener] = this.#holders;
    opener?.life.post(0, () => opener.opened());
  }

  arrived(data: Uint8Array | null): void {
    this.#unread.push(data);
    this.wake();
  }

  lost(why: Loss): void {
    this.connection = null;
    this.#unread.push(why);
    this.wake();
  }

  /** The host asks this for the main process. A child knows its own handles. */
  hasRef(): boolean {
    return this.#holders.some((holder) => holder.life.parent === null && holder.hasRef?.() !== false);
  }

  /** Gives the reader its turn. Each piece is an event of its own, as for the main process. */
  wake(): void {
    const { reader } = this;
    if (reader === null || this.#unread.length === 0) return;
    reader.life.post(0, () => {
      if (reader !== this.reader || !reader.isWaiting || this.#unread.length === 0) return;
      const what = this.#unread.shift() as Unread;
      this.wake();
      if (typeof what === 'string') reader.lost(what);
      else reader.arrived(what);
    });
  }
}
