/** One Redis server or Sentinel of a recovery. */
import { RedisConnection, type RedisReply, redisFields } from '../../../clusters/adapters/index.ts';
import type { RedisAddress } from '../../watch/index.ts';
import { ServerError, type StepContext } from '../step.ts';
import { printable } from '../step-context.ts';

/** The position of the subcommands in an entry of COMMAND. */
const SUBCOMMANDS = 9;

export const AS_ADMINISTRATOR = 'Run this as one who may, with the password in REDISCLI_AUTH, and --user NAME unless that is `default`';

export type Fields = { readonly [name: string]: string };

/** The user may not run the command, or the server has renamed it. */
export const isDenied = (error: unknown): boolean => error instanceof ServerError && /^(NOPERM|UNKNOWN_COMMAND)$/.test(error.reason);

export const listOf = (reply: RedisReply | undefined): readonly RedisReply[] => (Array.isArray(reply) ? reply : []);

/** The databases that have keys, from INFO. */
export const databasesIn = (info: Fields): readonly number[] =>
  Object.keys(info).flatMap((name) => (/^db\d+$/.test(name) ? [Number(name.slice(2))] : []));

export class Server {
  readonly address: RedisAddress;
  readonly timeoutMs: number;
  readonly #connection: RedisConnection;
  readonly #tlsFlags: readonly string[];

  constructor(address: RedisAddress, timeoutMs: number, tlsFiles: Fields = {}) {
    this.#tlsFlags = ['--tls', ...Object.entries(tlsFiles).flatMap(([name, path]) => [name === 'ca' ? '--cacert' : `--${name}`, path])];
    this.address = address;
    this.timeoutMs = timeoutMs;
    this.#connection = new RedisConnection(address);
  }

  get node(): string {
    return this.address.node;
  }

  /** One command at a time. Throws ServerError, which quotes the server only for commands that carry neither data nor secrets. */
  async call(...words: readonly string[]): Promise<RedisReply> {
    this.#connection.begin(this.timeoutMs);
    const result = await this.#connection.ask(...words);
    if (!('code' in result)) return result.reply;
    const reason = (/^(SENTINEL|REPLICAOF|BGSAVE)$/.test(words[0] ?? '') && result.text) || result.code;
    const hint = reason.includes('save config file') ? ' (its disk may be full, or its file or folder read-only)' : '';
    throw new ServerError(this.node, result.code, `${words[0]} failed with ${printable(reason)}${hint}`);
  }

  /** Undefined if the command is denied, which says nothing about its answer. */
  tryCall(...words: readonly string[]): Promise<RedisReply | undefined> {
    return this.call(...words).catch((error: unknown) => (isDenied(error) ? undefined : Promise.reject(error)));
  }

  async info(): Promise<Fields> {
    return redisFields(await this.call('INFO'));
  }

  /** Undefined: this user may not read it. */
  async setting(name: string): Promise<string | undefined> {
    return redisFields((await this.tryCall('CONFIG', 'GET', name)) ?? null)[name];
  }

  /** The names of the commands that change data, as INFO spells them. Undefined: this user may not list them. */
  async writeCommands(): Promise<readonly string[] | undefined> {
    const reply = await this.tryCall('COMMAND');
    if (reply === undefined) return undefined;
    const entries = listOf(reply).flatMap((entry) => [entry, ...listOf(listOf(entry)[SUBCOMMANDS])]);
    return entries.map(listOf).flatMap(([name, , flags]) => (listOf(flags).includes('write') ? [String(name).toLowerCase()] : []));
  }

  /** The command as a person types it. */
  typed(words: readonly string[]): readonly string[] {
    const { host, port, tls } = this.address;
    return ['redis-cli', '-h', host, '-p', String(port), ...(tls === undefined ? [] : this.#tlsFlags), ...words];
  }

  /** Runs the commands, or lets a person run them if they are denied. Returns when `check` holds. */
  async asAdministrator(
    context: StepContext,
    commands: readonly (readonly string[])[],
    check: () => Promise<true | string>,
  ): Promise<void> {
    try {
      for (const words of commands) await this.call(...words);
    } catch (error) {
      if (!isDenied(error)) throw error;
      const typed = commands.map((words) => this.typed(words));
      if ((await check()) !== true) await context.askOperator(`This user may not do it. ${AS_ADMINISTRATOR}`, typed, check);
      return;
    }
    await context.until(`${this.node} has carried out ${commands.at(-1)?.[0]}`, check);
  }

  close(): void {
    this.#connection.close();
  }
}
