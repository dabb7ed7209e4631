/**
 * Keeps a client with one cluster when its endpoints lead to two, as after a member was started with an empty folder. Locks and
 * data of both would otherwise mix. The first cluster, or a new one after a restore, is accepted if most endpoints lead to it.
 * Endpoints that lead to the same member count as one.
 */
import { type HeaderResponse, type Method, methods } from '../messages/index.ts';
import { Connection } from './connection.ts';
import { AttemptFailed, broken } from './failure.ts';
import type { Settings } from './options.ts';

/** The endpoints that refuse to tell their cluster count as one. A member that came up empty has no logins, and is not among them. */
const UNTOLD = -1n;

interface Identity {
  readonly id: bigint;
  readonly memberId?: bigint | undefined;
}

export class ClusterCheck {
  readonly #settings: Settings;
  readonly #checks = new WeakMap<Connection, Promise<void>>();
  readonly #asking = new Set<Connection>();
  #accepted: bigint | undefined;

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  /** Checks each connection once. Throws `AttemptFailed` if it leads to another cluster. */
  admit(connection: Connection): Promise<void> {
    const check = this.#checks.get(connection) ?? this.#check(connection);
    this.#checks.set(connection, check);
    return check.catch((error) => {
      this.#checks.delete(connection);
      throw error;
    });
  }

  close(): void {
    for (const connection of this.#asking) connection.destroy(broken('the client was closed'));
  }

  /**
   * Status needs a login since etcd 3.4.42, 3.5.28 and 3.6, and in some versions the role root. A transaction without operations
   * needs neither. No token is sent, because it may be one of the other cluster.
   */
  async #identify(connection: Connection): Promise<Identity> {
    for (const method of [methods.status, methods.txn] as Method<object, HeaderResponse>[]) {
      const call = connection.open(method, { local: true });
      call.send({}, true);
      try {
        const { header } = await call.single();
        return { id: header?.cluster_id ?? UNTOLD, memberId: header?.member_id };
      } catch (error) {
        if (!(error instanceof AttemptFailed) || ['retry', 'tls'].includes(error.failure.next)) throw error;
      }
    }
    return { id: UNTOLD };
  }

  async #check(connection: Connection): Promise<void> {
    const identity = await this.#identify(connection);
    const { id } = identity;
    if (id === this.#accepted) return;
    const { agree, differ, all } = await this.#poll(identity, connection.endpoint);
    // With a cluster accepted, silent endpoints may still belong to it.
    const against = this.#accepted === undefined ? differ : all - agree;
    if (id !== this.#accepted && agree <= against)
      throw new AttemptFailed(
        broken(
          `it belongs to ${id === UNTOLD ? 'a cluster that does not tell its id' : `cluster ${id.toString(16)}`}, which has no majority of the endpoints (those of one member count once): correct the endpoints, or restart this client if the store was restored`,
          false,
        ),
      );
    this.#accepted = id;
  }

  /** Asks the other endpoints, until a majority agrees. */
  async #poll(first: Identity, own: string): Promise<{ agree: number; differ: number; all: number }> {
    const { endpoints } = this.#settings;
    const counts = { agree: 1, differ: 0, all: endpoints.length };
    const seen = [first];
    const others = endpoints.filter((endpoint) => endpoint !== own).map((endpoint) => new Connection(endpoint, this.#settings));
    const ask = async (connection: Connection): Promise<void> => {
      this.#asking.add(connection);
      const other = await this.#identify(connection).catch(() => undefined);
      if (other?.memberId && seen.some(({ id, memberId }) => id === other.id && memberId === other.memberId)) counts.all--;
      else if (other !== undefined) {
        seen.push(other);
        counts[other.id === first.id ? 'agree' : 'differ']++;
      }
      for (const each of 2 * counts.agree > counts.all ? others : [connection]) each.destroy(broken('no longer needed'));
      this.#asking.delete(connection);
    };
    await Promise.all(others.map(ask));
    return counts;
  }
}
