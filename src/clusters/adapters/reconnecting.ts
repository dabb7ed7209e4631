/** A connection that is opened on first use, and again after it has closed. With a `Key`, such as a node, there is one for each key. */
export class Reconnecting<Connection extends { readonly isOpen: boolean; close(): void }, Key = void> {
  readonly #connect: (key: Key) => Promise<Connection>;
  readonly #latest = new Map<Key, Connection>();

  constructor(connect: (key: Key) => Promise<Connection>) {
    this.#connect = connect;
  }

  async get(key: Key): Promise<Connection> {
    const known = this.#latest.get(key);
    if (known?.isOpen === true) return known;
    const opened = await this.#connect(key);
    this.#latest.set(key, opened);
    return opened;
  }

  close(key: Key): void {
    this.#latest.get(key)?.close();
  }

  closeAll(): void {
    for (const connection of this.#latest.values()) connection.close();
  }
}
