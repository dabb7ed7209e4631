/** One PostgreSQL server of a recovery: how to log in before and behind the fence, and how to run statements that need a superuser. */
import { pbkdf2Sync, randomBytes } from 'node:crypto';
import { deriveScramKeys } from '../../../base/node/scram.ts';
import { FENCE_DATABASE, FENCE_STANDBY, type PostgresAddress } from '../../watch/index.ts';
import { fileNameOf } from '../saved-files.ts';
import { ServerError, type StepContext } from '../step.ts';
import { NOT_ADMITTED, Session } from './session.ts';
import { literal } from './sql-text.ts';

/** The only role that the fence admits to the applications' databases. It exists only on the loser, and goes with its data. */
export const RESCUER = 'lightcone_recover';
export const PROGRAM_FAILED = '38000';
export const IS_SUPERUSER = "current_setting('is_superuser') = 'on'";
export const IS_FENCED = `current_setting('synchronous_standby_names') = '${FENCE_STANDBY}'`;
/** It changes nothing and needs no privilege, but writes WAL. So its commit flushes everything before it. */
const FLUSH = 'SELECT lo_unlink(lo_create(0))';

/** The server stores this instead of the password, which so appears in none of its logs (RFC 5803). */
export function scramVerifier(password: string): string {
  const salt = randomBytes(16);
  const { storedKey, serverKey } = deriveScramKeys('sha256', pbkdf2Sync(password, salt, 4096, 32, 'sha256'));
  return `SCRAM-SHA-256$4096:${salt.toString('base64')}$${storedKey.toString('base64')}:${serverKey.toString('base64')}`;
}

export class Server {
  readonly address: PostgresAddress;
  readonly #timeoutMs: number;
  /** It is only in memory. A resumed recovery sets a new one. */
  #rescuePassword: string | null = null;
  #control: Session | null = null;

  constructor(address: PostgresAddress, timeoutMs: number) {
    this.address = address;
    this.#timeoutMs = timeoutMs;
  }

  get node(): string {
    return this.address.node;
  }

  #as(login: Partial<PostgresAddress['login']>): PostgresAddress {
    return { ...this.address, login: { ...this.address.login, ...login } };
  }

  /** A session with the server's own settings. */
  plain(login: Partial<PostgresAddress['login']>): Promise<Session> {
    return Session.plain(this.#as(login), this.#timeoutMs);
  }

  open(database: string): Promise<Session> {
    return Session.open(this.#as({ database }), this.#timeoutMs);
  }

  /** A session of the given user, in the database that a fence leaves open if need be. */
  async #behindFence(open: (database: string) => Promise<Session>): Promise<Session> {
    try {
      return await open(this.address.login.database);
    } catch (error) {
      if (!(error instanceof ServerError) || error.reason !== NOT_ADMITTED) throw error;
      return await open(FENCE_DATABASE).catch((later: unknown) => {
        throw later instanceof ServerError && later.reason === NOT_ADMITTED ? error : later;
      });
    }
  }

  /** A session for a base backup. */
  replicate(): Promise<Session> {
    return this.#behindFence((database) => Session.replicating(this.#as({ database }), this.#timeoutMs));
  }

  /** The session is kept until `close`, and holds the recovery's lock. `work` must leave no transaction open. */
  async use<T>(work: (session: Session) => Promise<T>): Promise<T> {
    if ((await this.#control?.answersWithin(this.#timeoutMs)) !== true) {
      this.#control?.close();
      this.#control = await this.#behindFence((database) => this.open(database));
    }
    return await work(this.#control as Session);
  }

  run(statements: readonly string[]): Promise<void> {
    return this.use(async (session) => {
      for (const statement of statements) await session.rows(statement);
    });
  }

  holds(condition: string): Promise<boolean> {
    return this.use((session) => session.holds(condition));
  }

  /** Whether a command of the server's shell exits with 0. It needs a superuser. */
  succeeds(command: string): Promise<boolean> {
    return this.programSucceeds(`COPY (SELECT WHERE false) TO PROGRAM ${literal(command)}`);
  }

  programSucceeds(copyStatement: string): Promise<boolean> {
    return this.run([copyStatement]).then(
      () => true,
      (error: unknown) => (error instanceof ServerError && error.reason === PROGRAM_FAILED ? false : Promise.reject(error)),
    );
  }

  /** The database of the kept session. */
  async controlDatabase(): Promise<string> {
    return (await this.use((session) => session.value('SELECT current_database()'))) as string;
  }

  /** The user for the commands that a person runs. */
  async administrator(): Promise<string> {
    return (await this.holds(IS_SUPERUSER)) ? this.address.login.user : 'postgres';
  }

  /**
   * Makes `read` work behind the fence. This is a write, so it must precede the snapshot that shows that no write follows.
   * Returns whether it has written.
   */
  prepareReading(): Promise<boolean> {
    return this.use(async (session) => {
      if (this.#rescuePassword !== null || !(await session.holds(`${IS_SUPERUSER} AND ${IS_FENCED} AND NOT pg_is_in_recovery()`)))
        return false;
      const password = randomBytes(24).toString('base64url');
      const verb = (await session.holds(`to_regrole('${RESCUER}') IS NULL`)) ? 'CREATE' : 'ALTER';
      await session.rows(`${verb} ROLE ${RESCUER} SUPERUSER LOGIN PASSWORD ${literal(scramVerifier(password))}`);
      this.#rescuePassword = password;
      return true;
    });
  }

  /** A smart shutdown would wait for the session, and after a rewind the rescuer is gone. */
  close(): void {
    this.#control?.close();
    this.#control = null;
    this.#rescuePassword = null;
  }

  read(database: string): Promise<Session> {
    const password = this.#rescuePassword;
    return password === null ? this.open(database) : Session.open(this.#as({ database, user: RESCUER, password }), this.#timeoutMs);
  }

  /** A position up to which the WAL files are written, and which is behind every commit so far, also an asynchronous one. */
  flushedPosition(): Promise<number> {
    return this.use(async (session) => {
      const at = async (lsn: string): Promise<number> => Number(await session.value(`SELECT ${lsn} - '0/0'`));
      if (await session.holds('pg_is_in_recovery()')) return await at('pg_last_wal_replay_lsn()');
      if (await session.holds('pg_current_wal_insert_lsn() > pg_current_wal_flush_lsn()')) await session.rows(FLUSH);
      return await at('pg_current_wal_flush_lsn()');
    });
  }

  /** Runs the statements as a superuser, or lets a person run them. Returns when `check` holds. */
  async asSuperuser(context: StepContext, name: string, statements: readonly string[], check: () => Promise<true | string>): Promise<void> {
    if (await this.holds(IS_SUPERUSER)) {
      await this.run(statements);
      return await context.until(`${this.node} has carried out "${name}"`, check);
    }
    if ((await check()) === true) return;
    const file = `commands/${fileNameOf(this.node)}-${name}.sql`;
    const preamble = ['SET default_transaction_read_only = off', 'SET synchronous_commit = local'];
    await context.files.writeText(file, [...preamble, ...statements].map((statement) => `${statement};\n`).join(''));
    const { host, port } = this.address;
    const psql = ['psql', '-X', '-h', host, '-p', String(port), '-U', 'postgres', '-d', FENCE_DATABASE, '-v', 'ON_ERROR_STOP=1'];
    await context.askOperator('This user is no superuser. Run this as one', [[...psql, '-f', context.files.path(file)]], check);
  }
}
