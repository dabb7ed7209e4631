/**
 * Keeps a client with one cluster when its endpoints lead to two, as after a member was started with an empty folder. Locks and
 * data of both would otherwise mix. The first cluster, or a new one after a restore, is accepted if most endpoints lead to it.
 */
import { methods } from '../messages/index.ts';
import { Connection } from './connection.ts';
import { AttemptFailed, broken } from './failure.ts';
import type { Settings } from './options.ts';

export class ClusterCheck {
  readonly #settings: Settings;
  readonly #checks = new WeakMap<Connection, Promise<void>>();
  readonly #asking = new Set<Connection>();
  #accepted: bigint | undefined;

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  /** Checks each connection once. Throws `AttemptFailed` if it leads to another cluster. */
  admit(connection: Connection, token: string | undefined): Promise<void> {
    const check = this.#checks.get(connection) ?? this.#check(connection, token);
    this.#checks.set(connection, check);
    return check.catch((error) => {
      this.#checks.delete(connection);
      throw error;
    });
  }

  close(): void {
    for (const connection of this.#asking) connection.destroy(broken('the client was closed'));
  }

  /** Undefined if the member answers, but may not tell this user. */
  async #idAt(connection: Connection, token: string | undefined): Promise<bigint | undefined> {
    const call = connection.open(methods.status, { token, local: true });
    call.send({}, true);
    try {
      return (await call.single()).header?.cluster_id;
    } catch (error) {
      if (error instanceof AttemptFailed && !['retry', 'tls'].includes(error.failure.next)) return undefined;
      throw error;
    }
  }

  async #check(connection: Connection, token: string | undefined): Promise<void> {
    const id = await this.#idAt(connection, token);
    if (id === undefined || id === this.#accepted) return;
    const { agree, differ } = await this.#poll(id, connection.endpoint, token);
    // With a cluster accepted, silent endpoints may still belong to it.
    const against = this.#accepted === undefined ? differ : this.#settings.endpoints.length - agree;
    if (id !== this.#accepted && agree <= against)
      throw new AttemptFailed(broken(`it belongs to cluster ${id.toString(16)}, and most endpoints do not: correct the endpoints`, false));
    this.#accepted = id;
  }

  /** Asks the other endpoints, until a majority agrees. */
  async #poll(id: bigint, own: string, token: string | undefined): Promise<{ agree: number; differ: number }> {
    const { endpoints } = this.#settings;
    const counts = { agree: 1, differ: 0 };
    const others = endpoints.filter((endpoint) => endpoint !== own).map((endpoint) => new Connection(endpoint, this.#settings));
    const ask = async (connection: Connection): Promise<void> => {
      this.#asking.add(connection);
      const other = await this.#idAt(connection, token).catch(() => undefined);
      if (other !== undefined) counts[other === id ? 'agree' : 'differ']++;
      for (const each of 2 * counts.agree > endpoints.length ? others : [connection]) each.destroy(broken('no longer needed'));
      this.#asking.delete(connection);
    };
    await Promise.all(others.map(ask));
    return counts;
  }
}
