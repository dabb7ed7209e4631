/** The side of the test: its `state` and mail, and the contexts that `prepare`, the operations and the stubs get. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { checkFields, isError, LightconeError, Random } from '../../../base/core/index.ts';
import { attempt } from '../../../base/node/attempt.ts';
import { Logins, MailStore, resetState, snapshotState } from '../../experiments/index.ts';
import { type DatabaseName, type DatabaseServer, type ServerQueries, type SqlDatabase, takesSql } from '../../stores/index.ts';
import type { RealProgram } from '../program.ts';
import { asLightcone, currentCallId, runUserCode, type UserContext } from './user-code.ts';

export interface TestParts {
  readonly program: RealProgram;
  readonly route: UserContext['route'];
  filesRoot(): string;
  serverOf(kind: DatabaseName): DatabaseServer | undefined;
  /** The addresses of the instances, by service. */
  urls(): { readonly [service: string]: readonly string[] };
  /** Ends the search. */
  fail(error: LightconeError): void;
}

export interface CallContext {
  readonly operation: string;
  readonly id: number;
  readonly url: string;
  readonly state: unknown;
  readonly random: Random;
  /** Its requests carry it. */
  readonly callId: string;
  /** Calls with the same name draw the same numbers from `Math.random` and `crypto`. */
  readonly streamName: string;
  /** Runs in place of the operation. */
  readonly send?: ((url: string) => unknown) | undefined;
}

type SqlOptions = { readonly database?: string; readonly server?: SqlDatabase };

export class TestCode {
  readonly mail: MailStore;
  state: unknown;
  /** Null without `prepare`. */
  logins: Logins | null = null;
  readonly #parts: TestParts;
  #restoreState: (() => boolean) | null = null;
  #restoreMail: () => void;
  /** Restores the mail and the state that `setup` left behind. */
  #restoreStart: () => void;
  readonly #emptyMail: () => void;

  constructor(parts: TestParts) {
    this.#parts = parts;
    this.mail = new MailStore({
      isInOperation: () => currentCallId() !== undefined,
      nowUs: () => 1000 * performance.now(),
      sleep: (ms) => sleep(ms, undefined, { ref: false }),
      checkFields,
      refuse: (message) => this.#refuse(message),
    });
    this.#emptyMail = this.mail.snapshot();
    [this.#restoreMail, this.#restoreStart] = [this.#emptyMail, this.#emptyMail];
  }

  #refuse(message: string): LightconeError {
    const error = new LightconeError('LC_USAGE', message);
    this.#parts.fail(error);
    return error;
  }

  run<T>(work: () => T, more: Partial<UserContext> = {}): T {
    return runUserCode({ route: this.#parts.route, filesRoot: this.#parts.filesRoot(), ...more }, work);
  }

  #newState(): unknown {
    const { state } = this.#parts.program;
    return state === undefined ? {} : this.run(state);
  }

  #query<Name extends keyof ServerQueries>(name: Name, kind: DatabaseName): NonNullable<ServerQueries[Name]> {
    const server = this.#parts.serverOf(kind);
    const query = server?.[name] as ((...args: unknown[]) => unknown) | undefined;
    if (query === undefined) throw this.#refuse(`\`${name}\` needs \`databases: ['${kind}']\``);
    return ((...args: unknown[]) => asLightcone(() => query.apply(server, args))) as NonNullable<ServerQueries[Name]>;
  }

  #surroundings(url: string, state: unknown): object {
    const sqlKind = this.#parts.program.databases.map(({ kind }) => kind).find(takesSql) ?? 'postgres';
    return {
      sql: async (text: string, values: readonly unknown[] = [], { database, server }: SqlOptions = {}) => {
        if (typeof text !== 'string') throw this.#refuse("`sql` is a function and no template tag: write sql('select $1', [value])");
        return this.#query('sql', server ?? sqlKind)(text, values, database);
      },
      redis: async (...words: readonly (string | number | readonly (string | number)[])[]) => this.#query('redis', 'redis')(words.flat()),
      mongodb: async (command: { readonly [field: string]: unknown }) => this.#query('mongodb', 'mongodb')(command),
      url,
      urls: this.#parts.urls(),
      state,
      mail: this.mail.mailbox,
    };
  }

  /** Resets the state, logins and mail before the services are launched. */
  begin(): void {
    this.state = this.#newState();
    this.logins = null;
    this.#restoreStart();
  }

  /** Whether a copy of the state would be complete. */
  get hasPlainState(): boolean {
    return attempt(() => isDeepStrictEqual(structuredClone(this.state), this.state)) === true;
  }

  /** Makes `begin` restore the current mail. With `keepsState`, `begin` also restores the current state, which must be plain data. */
  keepStart(keepsState: boolean): void {
    const [restoreMail, state] = [this.mail.snapshot(), keepsState && structuredClone(this.state)];
    this.#restoreStart = () => {
      restoreMail();
      if (keepsState && !resetState(this.state, structuredClone(state))) this.state = structuredClone(state);
    };
  }

  forgetStart(): void {
    this.#restoreStart = this.#emptyMail;
  }

  /** Rejects with the error of `prepare`. */
  async prepare(url: string): Promise<void> {
    const result = await this.run(async () => this.#parts.program.prepare?.(this.#surroundings(url, this.state)));
    if (isError(result)) throw result;
    if (result instanceof Response && result.status >= 400) throw new Error(`it returned a response with status ${result.status}`);
  }

  /** `restore` returns to this moment. So does the returned function, also after later calls. */
  remember(): () => boolean {
    const { prepare, recording } = this.#parts.program;
    const hasPrepare = (prepare ?? recording) !== undefined;
    this.logins = hasPrepare ? new Logins(this.state, Date.now()) : null;
    this.#restoreState = hasPrepare ? snapshotState(this.state) : null;
    this.#restoreMail = this.mail.snapshot();
    const remembered = [this.logins, this.#restoreState, this.#restoreMail] as const;
    return () => {
      [this.logins, this.#restoreState, this.#restoreMail] = remembered;
      return this.restore();
    };
  }

  /** False: `prepare` has to run again. */
  restore(): boolean {
    this.#restoreMail();
    if (this.#restoreState !== null) return this.#restoreState();
    const fresh = this.#newState();
    if (!resetState(this.state, fresh)) this.state = fresh;
    return true;
  }

  perform({ operation, id, url, state, random, callId, streamName, send }: CallContext): unknown {
    const context = { ...this.#surroundings(url, state), round: 1, id, random };
    const perform = (): unknown => (send === undefined ? this.#parts.program.operations[operation]?.(context) : send(url));
    return this.run(perform, { callId, random: new Random(0, 'client', streamName) });
  }
}
