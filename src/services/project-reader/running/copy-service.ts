/**
 * Copies the databases of a running service, whatever form its settings have.
 *
 * 1. Its command starts in the fence, with the servers and copies so far.
 * 2. If it connects to a further server, or chooses a further database, the start ends. That server is added, or that database is copied.
 * 3. A start that shows nothing new is the result. If that start fails, the next command is tried.
 * 4. Each worker is added in the same way. A worker that does not start is left out.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { LightconeError } from '../../../base/core/index.ts';
import { variablesOfCopy } from '../../definition/index.ts';
import { ConnectionWatch, type CopyDraft, type CopySource } from '../../real-runner/index.ts';
import {
  type DatabaseName,
  databaseNames,
  describePlace,
  kindAtPort,
  kindNamedIn,
  type ServerPlace,
  STORES,
  usualPortOf,
} from '../../stores/index.ts';
import { findOwnSqliteFiles } from '../real/sqlite-files.ts';
import { mayBeScheduler } from '../schedulers.ts';
import { workerNameOf } from '../trial/backend-draft.ts';
import { describeFailedWorker, withPrintedError } from '../trial/backend-repairs.ts';
import { type Fields, folderUrl } from '../trial/draft.ts';
import { type Failure, failureOf, NO_LISTENER } from '../trial/exploration.ts';
import { createRealRunner } from '../trial/runners.ts';
import { type NamedDatabases, readNamedDatabases } from './named-databases.ts';
import type { RunningService } from './running-service.ts';
import type { TypedCommand } from './typed-command.ts';
import { visitPages } from './visit-pages.ts';

export interface CopyOptions {
  readonly signal: AbortSignal;
  /** The values of `--database`. */
  readonly databaseUrls: readonly string[];
  onStep(text: string): void;
  onLine(text: string): void;
  onCommand(command: TypedCommand): void;
}

export interface CopiedService {
  /** The fields of the new definition. The caller adds the field `copy`. */
  readonly fields: Fields;
  readonly origins: readonly string[];
  readonly failure: Failure | null;
}

const MOST_STARTS = 24;
/** Services often connect to all their servers at once. */
const GATHERING_MS = 300;
/** Matches errors about a held lock or lease. The original service may store a lease in its database, and the copy inherits it. */
const HELD_LEASE = /(already|another).*\b(instance|process)\b|\b(lock|lease)\b.*\b(held|acquire)|acquire.*\b(lock|lease)\b/i;
const LEASE_WAIT_MS = 30_000;
const MOST_LEASE_WAITS = 2;
const CATALOG = /^(template[01]|mysql|sys|information_schema|performance_schema)$/;
/** Clients log in there to ask for their own database, but some keep their tables there. */
const FOR_ADMINISTRATION = /^(postgres|admin)$/;
const NO_SUCH_DATABASE = ['3D000', 'ER_BAD_DB_ERROR'];
const EMPTY_DATABASE = 'NamespaceNotFound';

const isSamePort = (a: ServerPlace, b: ServerPlace): boolean => 'port' in a && 'port' in b && a.port === b.port;

const noDatabase = (port: number): LightconeError =>
  new LightconeError(
    'LC_USAGE',
    `the service of port ${port} has used no database of PostgreSQL, MySQL, MongoDB or SQLite at its start or on its first pages: add --from URL to name it, or if that is a front end, give the port of its backend`,
  );

class ServiceCopier {
  readonly #service: RunningService;
  readonly #draft: CopyDraft;
  readonly #options: CopyOptions;
  readonly #named: NamedDatabases;
  readonly #watch: ConnectionWatch;
  /** The kinds for which the user has named a URL or a dump. */
  readonly #givenKinds: readonly DatabaseName[];
  /** The servers and databases that a start has shown. */
  readonly #seen = new Set<string>();
  /** What is left to do for those of them that are new. */
  readonly #pending: (() => unknown)[] = [];
  #workers: readonly (TypedCommand & { readonly nodes: number })[] = [];
  #stop = new AbortController();
  #hasLoggedIn = false;
  #usesSqlite = false;
  #hasEmptyDatabase = false;

  constructor(service: RunningService, draft: CopyDraft, named: NamedDatabases, options: CopyOptions) {
    this.#service = service;
    this.#draft = draft;
    this.#options = options;
    this.#givenKinds = draft.kinds;
    this.#named = named;
    const namedPorts = this.#named.addresses.flatMap(({ kind, port }) => (databaseNames.some((each) => each === kind) ? (port ?? []) : []));
    this.#watch = new ConnectionWatch({
      ports: [...new Set([...service.otherPorts, ...namedPorts, ...databaseNames.map(usualPortOf)])],
      mayConnect: (kind, place) => !this.#givenKinds.includes(kind) && service.whyNotLocal(place) === null,
      onServer: (kind, place) => this.#note(`${kind} at ${describePlace(place)}`, () => draft.addPlace(kind, place)),
      onSource: (source) => this.#noteSource(source),
    });
    // The settings already name these running servers, so no trial start is needed to discover them.
    for (const { kind, place } of named.sources)
      if ('port' in place && service.otherPorts.includes(place.port) && !this.#givenKinds.includes(kind)) draft.addPlace(kind, place);
    for (const kind of service.peerPorts.flatMap((port) => kindAtPort(port) ?? [])) draft.changeServer(kind, {});
    // A service may not connect to a store that starts empty, such as Redis, until a user logs in.
    for (const kind of databaseNames.filter((each) => STORES[each].loadCopier === undefined))
      for (const { port = usualPortOf(kind) } of named.addresses.filter((address) => address.kind === kind))
        if (service.otherPorts.includes(port)) draft.addPlace(kind, { host: '', port });
  }

  get #hasDatabase(): boolean {
    return this.#hasEmptyDatabase || this.#draft.kinds.some((kind) => this.#draft.serverOf(kind).databases.length > 0);
  }

  #note(key: string, work: () => unknown): void {
    if (this.#seen.has(key)) return;
    this.#seen.add(key);
    this.#pending.push(work);
    const stop = this.#stop;
    setTimeout(() => stop.abort(), GATHERING_MS);
  }

  #noteSource(source: CopySource): void {
    const { kind, name } = source;
    if (CATALOG.test(name)) return;
    this.#hasLoggedIn = true;
    if (this.#draft.serverOf(kind).databases.some((each) => each.name === name)) this.#seen.add(`${kind} ${name}`);
    this.#note(`${kind} ${name}`, () => (this.#givenKinds.includes(kind) ? this.#rename(source) : this.#copy(source)));
  }

  /** A given database that the service has not asked for takes the name that the service uses. */
  #rename({ kind, name }: CopySource): void {
    const { databases } = this.#draft.serverOf(kind);
    const unused = databases.find((each) => !this.#seen.has(`${kind} ${each.name}`) || FOR_ADMINISTRATION.test(each.name));
    if (unused === undefined && !FOR_ADMINISTRATION.test(name))
      throw new LightconeError('LC_USAGE', `the service also uses the database ${name} of ${kind}: add --from URL for it`);
    this.#draft.changeServer(kind, { databases: databases.map((each) => (each === unused ? { ...each, name } : each)) });
  }

  async #copy(source: CopySource): Promise<void> {
    const { kind, name, place } = source;
    const { signal, onStep, onLine } = this.#options;
    const reason = this.#service.whyNotLocal(place);
    if (reason !== null)
      throw new LightconeError(
        'LC_USAGE',
        `the database ${name} of ${kind} ${reason}, so it was not read: if you may copy it, add --from URL`,
      );
    onStep(`copying the database ${name}`);
    this.#draft.addPlace(kind, place);
    const lines = await this.#draft.add(source, signal).catch((error: Error) => {
      // MongoDB creates a database with its first document.
      this.#hasEmptyDatabase ||= Object(error.cause).code === EMPTY_DATABASE && !FOR_ADMINISTRATION.test(name);
      if (Object(error.cause).code === EMPTY_DATABASE) return [`The database ${name} is empty, so the copy starts empty too.`];
      if (NO_SUCH_DATABASE.includes(Object(error.cause).code))
        return [`The service asks for the database ${name}, which your server lacks.`];
      // Some clients cannot lend their login, but the variables may have it.
      const named = this.#named.sources.find((each) => each !== source && kind === 'mysql' && each.kind === kind && each.name === name);
      if (named === undefined || !isSamePort(named.place, place) || this.#service.whyNotLocal(named.place) !== null) throw error;
      return this.#draft.add(named, signal);
    });
    for (const line of lines) onLine(line);
  }

  #fieldsOf({ command, cwd }: TypedCommand, nodes: number): Fields {
    const databases = this.#draft.kinds;
    const workers = this.#workers.map((each, i) => [
      workerNameOf(i),
      { command: each.command, cwd: folderUrl(each.cwd), port: null, nodes: each.nodes },
    ]);
    return {
      services: { web: { command, cwd: folderUrl(cwd), port: this.#service.port, nodes }, ...Object.fromEntries(workers) },
      ...(databases.length > 0 && { databases }),
    };
  }

  /** Resolves with null if the start has shown something new. */
  async #start(command: TypedCommand, nodes: number): Promise<CopiedService | null> {
    const { onLine, databaseUrls } = this.#options;
    const purpose = this.#hasDatabase
      ? `trying the copy with ${nodes === 1 ? 'one instance' : 'two instances'}`
      : 'looking for its databases';
    const onStep = (text: string): void => this.#options.onStep(`${purpose}: ${text}`);
    [this.#stop, this.#hasLoggedIn] = [new AbortController(), false];
    const [fields, signal] = [this.#fieldsOf(command, nodes), AbortSignal.any([this.#options.signal, this.#stop.signal])];
    const urls = databaseUrls.filter((url) => this.#draft.kinds.some((kind) => kind === kindNamedIn(url.split(':', 1).join())));
    const trial = await createRealRunner({ isFenced: true, signal, onStep, watch: this.#watch }, urls).tryWork(
      { ...fields, copy: pathToFileURL(this.#draft.folder) },
      ({ url }) => visitPages(url, `http://localhost:${this.#service.port}`, () => this.#hasLoggedIn, signal),
      NO_LISTENER,
    );
    this.#options.signal.throwIfAborted();
    this.#usesSqlite = (trial.facts?.sqliteFiles ?? []).length > 0;
    const isMissing = (kind: DatabaseName): boolean => this.#draft.manifest.servers[kind]?.databases.length === 0 || !this.#hasDatabase;
    if (this.#pending.length === 0 && 'value' in trial)
      for (const source of this.#named.sources) if (isMissing(source.kind)) this.#noteSource(source);
    const pending = this.#pending.splice(0);
    for (const work of pending) await work();
    if (pending.length > 0) return null;
    if ('value' in trial && Number(trial.value) >= 500) onLine(`The first page of the copy answers with status ${trial.value}.`);
    return { fields, origins: trial.origins, failure: 'error' in trial ? failureOf(trial.error) : null };
  }

  async #tryCommand(command: TypedCommand, mostNodes = 2): Promise<CopiedService> {
    this.#draft.change({ variables: Object.assign({}, command.variables, ...this.#workers.map(({ variables }) => variables)) });
    for (let starts = 0, waits = 0, nodes = mostNodes; starts < MOST_STARTS; starts++) {
      const result = await this.#start(command, this.#hasDatabase ? nodes : 1);
      if (result === null) continue;
      const mayWait = waits < MOST_LEASE_WAITS && this.#hasDatabase && result.failure?.node === 'web-1';
      if (mayWait && result.failure && HELD_LEASE.test(withPrintedError(result.failure).printed ?? '')) {
        waits++;
        this.#options.onStep("waiting for the original service's lock to expire in the copied database");
        await sleep(LEASE_WAIT_MS, undefined, { signal: this.#options.signal }).catch(() => this.#options.signal.throwIfAborted());
        continue;
      }
      const worker = this.#workers.at(-1);
      if (result.failure?.node === 'web-2') nodes = 1;
      else if (worker !== undefined && result.failure?.node === `${workerNameOf(this.#workers.length - 1)}-2`)
        this.#workers = this.#workers.with(-1, { ...worker, nodes: 1 });
      else return result;
      this.#options.onLine(`${result.failure?.node?.replace(/-2$/, '')} gets one instance, because ${result.failure?.message}`);
    }
    throw new LightconeError(
      'LC_USAGE',
      `the service has asked for a further database at each of ${MOST_STARTS} starts: give only --from URL`,
    );
  }

  /** `alone` is the result of starting the server without workers. */
  async #addWorkers(server: TypedCommand, alone: CopiedService): Promise<CopiedService> {
    let best = alone;
    for (const alternatives of this.#service.workers) {
      const [earlier, { variables = {} }, notes] = [this.#workers, this.#draft.manifest, [] as string[]];
      for (const worker of alternatives) {
        this.#options.onLine(`Worker: \`${worker.command}\`.`);
        this.#workers = [...earlier, { ...worker, nodes: this.#hasDatabase && !mayBeScheduler(worker.command) ? 2 : 1 }];
        const result = await this.#tryCommand(server, Object(alone.fields.services).web.nodes);
        if (result.failure === null) {
          best = result;
          break;
        }
        notes.push(describeFailedWorker(worker.command, withPrintedError(result.failure)));
        this.#workers = earlier;
        this.#draft.change({ variables });
      }
      if (this.#workers === earlier) this.#options.onLine(notes[0] as string);
    }
    for (const note of this.#service.notes) this.#options.onLine(note);
    return best;
  }

  async run(commands: readonly TypedCommand[]): Promise<CopiedService> {
    const results: CopiedService[] = [];
    try {
      for (const command of commands) {
        this.#options.onCommand(command);
        const result = await this.#tryCommand(command);
        const { failure } = result;
        if (failure === null && !this.#hasDatabase && !this.#usesSqlite && findOwnSqliteFiles([command.cwd], {}).length === 0)
          throw noDatabase(this.#service.port);
        if (failure === null) return await this.#addWorkers(command, result);
        // No other command mends the load of a copy, or a missing server.
        if (failure.node === undefined) throw new LightconeError(failure.code, failure.message);
        if (commands.length > 1) this.#options.onLine(failure.message);
        results.push(result);
      }
    } finally {
      await this.#watch.close();
    }
    const [command, result] = [commands[0] as TypedCommand, results[0] as CopiedService];
    if (!this.#hasDatabase) throw new LightconeError('LC_USAGE', `${result.failure?.message}\nName another command with --command.`);
    this.#draft.change({ variables: command.variables });
    return { ...result, fields: this.#fieldsOf(command, 2) };
  }
}

/** `draft` has the databases that the user has named, and gets the others. There is at least one command. Rejects with a LightconeError. */
export async function copyService(
  service: RunningService,
  commands: readonly TypedCommand[],
  draft: CopyDraft,
  options: CopyOptions,
): Promise<CopiedService> {
  const named = await readNamedDatabases(service.cwd, variablesOfCopy({ ...draft.manifest, variables: service.variables }));
  return new ServiceCopier(service, draft, named, options).run(commands);
}
