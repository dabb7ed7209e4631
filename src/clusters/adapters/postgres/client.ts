/**
 * A client at its node. It looks for a server that accepts writes, its own first, as libpq does with several hosts and
 * `target_session_attrs=read-write`. An error before COMMIT is sent is a definite failure, because the server rolls
 * back. If the connection breaks later, the commit may have happened.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { getOrCreate } from '../../../base/core/index.ts';
import { Broken, beforehand, completionOf, type Functions, Refused } from '../completion.ts';
import { deadlineClient } from '../deadline-client.ts';
import { refusal } from '../definite-codes.ts';
import { always, Deadline, type Patience } from '../patience.ts';
import { choiceSetting, type Settings } from '../settings.ts';
import type { ClientOptions, SystemClient } from '../system.ts';
import type { Destination } from '../tls.ts';
import { type Login, OURS } from './login.ts';
import { type Answer, Postgres, type Row } from './protocol.ts';
import { bank, counter, queue, registers, sets, transactions, uniqueIds } from './workloads.ts';

const PAGE = 10_000;
/** When many clients connect at once, each waits for a server process of its own. */
const CONNECT_MS = 5000;

export class Session {
  readonly #routes: readonly Destination[];
  readonly #patience: Patience;
  readonly #login: Login;
  readonly #isolation: string;
  readonly #replicaReads: boolean;
  /** Connections in progress, by server. */
  readonly #entering = new Map<Destination, Promise<Postgres>>();
  #primary: Postgres | null = null;
  #own: Postgres | null = null;
  #closed = false;

  constructor(routes: readonly Destination[], patience: Patience, settings: Settings, login: Login) {
    this.#login = login;
    this.#routes = routes;
    this.#patience = patience;
    this.#isolation = choiceSetting(settings, 'isolation', ['serializable', 'repeatable read', 'read committed']);
    this.#replicaReads = choiceSetting(settings, 'readMode', ['primary', 'replica']) === 'replica';
  }

  /** Executes one statement on the primary, or several in one transaction. */
  async write(text: string): Promise<Answer> {
    return await (await this.#connected()).query(text);
  }

  async read(text: string): Promise<Answer> {
    return await (await this.#reader()).query(text);
  }

  /** All rows at one moment, however many there are. */
  async readAll(select: string): Promise<readonly Row[]> {
    const reader = await this.#reader();
    const fetch = `FETCH ${PAGE} FROM everything`;
    const found: Row[] = [];
    try {
      let { rows } = await reader.query(`BEGIN; DECLARE everything CURSOR FOR ${select}; ${fetch}`);
      for (const row of rows) found.push(row);
      while (rows.length === PAGE) {
        ({ rows } = await reader.query(fetch));
        for (const row of rows) found.push(row);
      }
      await reader.query('COMMIT');
    } catch (error) {
      // Its transaction goes with it.
      reader.close();
      throw error;
    }
    return found;
  }

  /** The primary, or the node's own server if the scenario reads from replicas. */
  async #reader(): Promise<Postgres> {
    if (!this.#replicaReads) return await this.#connected();
    if (this.#own?.isOpen !== true) this.#own = await Postgres.connect(this.#routes[0] as Destination, this.#patience, this.#login);
    return this.#own;
  }

  /** Executes a transaction statement by statement, so that transactions of several clients interleave. */
  async transaction<T>(run: (query: (text: string) => Promise<Answer>) => Promise<T>): Promise<T> {
    const connection = await this.#connected();
    const work = async (): Promise<T> => {
      await connection.query(`BEGIN ISOLATION LEVEL ${this.#isolation.toUpperCase()}`);
      return await run((text) => connection.query(text));
    };
    const undo = async (error: unknown): Promise<never> => {
      if (connection.isOpen) await connection.query('ROLLBACK').catch(() => connection.close());
      throw error;
    };
    const result = await beforehand(work().catch(undo));
    const { tag } = await connection.query('COMMIT');
    if (tag !== 'COMMIT') throw refusal('postgres', 'ROLLED_BACK');
    return result;
  }

  close(): void {
    this.#closed = true;
    this.#primary?.close();
    this.#own?.close();
    for (const entering of this.#entering.values())
      entering.then(
        (late) => late.close(),
        () => {},
      );
  }

  /** An error here means that the operation itself was not sent. */
  async #connected(): Promise<Postgres> {
    if (this.#primary?.isOpen === true) return this.#primary;
    let code = 'NO_PRIMARY';
    // All hosts within the time-out, so that a silent one does not use up what the next one needs.
    const eachMs = Math.ceil(this.#patience() / (this.#routes.length + 1));
    for (const route of this.#routes) {
      try {
        this.#primary = (await this.#entered(route, eachMs)).within(this.#patience);
        return this.#primary;
      } catch (error) {
        code = completionOf(error, true).code ?? code;
      }
    }
    throw new Refused(code, true);
  }

  /**
   * If a server is slow to accept a login, the attempt continues after the operation has timed out. The next operation
   * can then use the connection.
   */
  async #entered(route: Destination, withinMs: number): Promise<Postgres> {
    const entering = getOrCreate(this.#entering, route, () => this.#enter(route));
    const ended = entering.then(
      () => true,
      () => true,
    );
    if (!(await Promise.race([ended, sleep(withinMs, false)]))) throw new Broken('LC_TIMEOUT', false);
    this.#entering.delete(route);
    return await entering;
  }

  async #enter(route: Destination): Promise<Postgres> {
    const connection = await Postgres.connect(route, always(CONNECT_MS), this.#login);
    if (!this.#closed && (await connection.takesWrites())) return connection;
    connection.close();
    throw new Refused('NO_PRIMARY', true);
  }
}

export function postgresClient(
  routes: readonly Destination[],
  { workload, timeoutMs, localReads }: ClientOptions,
  settings: Settings,
  login: Login = OURS,
): SystemClient {
  const deadline = new Deadline(timeoutMs);
  const session = new Session(routes, deadline.left, localReads === true ? { ...settings, readMode: 'replica' } : settings, login);
  const kinds: { readonly [workload: string]: Functions } = {
    set: sets(session),
    'set-full': sets(session),
    replication: sets(session),
    counter: counter(session),
    queue: queue(session),
    bank: bank(session),
    'unique-ids': uniqueIds(session),
  };
  const functions = kinds[workload] ?? { ...registers(session), ...transactions(session) };
  return deadlineClient(functions, deadline, () => session.close());
}
