/** The running program of one search: brings it into its first state, and lets the calls of the test reach it. */

import { LightconeError } from '../../../base/core/index.ts';
import { type Contents, joinStores } from '../../database-changes/index.ts';
import { isSamePatch, type OperationCall, type Patch, Patcher, StoredCode } from '../../experiments/index.ts';
import { isToProvider } from '../../recording/index.ts';
import { hasRows, type Migration } from '../../stores/index.ts';
import { isSafeMethod, oneLine } from '../../wire/index.ts';
import type { SnapshotName } from '../files/snapshots.ts';
import { type HttpRequest, type HttpResponse, sendTo } from '../network/http-messages.ts';
import { Outside } from '../network/outside.ts';
import type { RealProgram } from '../program.ts';
import type { RunOptions } from '../results.ts';
import type { Starts } from '../slow-starts.ts';
import { ExperimentTime } from '../time/experiment-time.ts';
import { Caller } from './caller.ts';
import { Deployment } from './deployment.ts';
import { FileReview } from './file-review.ts';
import { Fronts } from './fronts.ts';
import type { Instance } from './instance.ts';
import { describeOutput } from './output.ts';
import { adoptSetup, describeBeforeSetup, saveSetup } from './saved-setup.ts';
import { runSetup } from './setup.ts';
import { type CallContext, TestCode } from './test-code.ts';
import { abortable, Waiting } from './waiting.ts';

/** For the work that a service goes on with after it listens, or after its last answer to `prepare`. */
const SETTLE_MS = 100;
const LONGEST_BACKOFF_MS = 5000;
export const LONGEST_PREPARE_MS = 3_600_000;
const LONGEST_ANSWER = 1000;
/** How often open transactions are waited for before the databases are put back. */
const TRANSACTION_WAITS = 50;

const MOST_RESTORES = 3;
/** An open transaction of a service can keep the index of a remedy waiting. */
const LONGEST_MIGRATION_MS = 30_000;

export interface CallOptions {
  readonly state: unknown;
  readonly streamName: string;
  /** Is added to the client's timeout. */
  readonly delayMs: number;
  readonly send?: CallContext['send'];
}

/** The databases, the files and the state of the test at a checkpoint. */
export interface SavedState {
  /** An estimate of its memory and disk space. */
  readonly bytes: number;
  isOutdated(): boolean;
  /** Returns to it under the running processes, and makes it the checkpoint. After false, only `rewind` leads to a known state. */
  load(): Promise<boolean>;
}

export class Session {
  readonly program: RealProgram;
  /** The date before `setup`. */
  readonly startMs: number;
  readonly deployment: Deployment;
  readonly fileReview: FileReview;
  readonly waiting: Waiting;
  readonly time = new ExperimentTime(this);
  readonly outside: Outside;
  readonly test: TestCode;
  /** Its reason is the error that has ended the search. */
  readonly signal: AbortSignal;
  /** Null until `watchContents`. */
  contents: Contents | null = null;
  storedCode = new StoredCode();
  /** How long the services have taken to start and to be prepared. */
  launchMs = 0;
  readonly starts: Starts = { count: 0, totalMs: 0 };
  /** The databases hold the result of a startup experiment, so only `renew` leads to a known state. */
  needsRenewal = false;
  /** Called after each answer to the test. */
  onAnswer = (): void => undefined;
  /** Awaited between the start and `prepare`. */
  onStarted = async (): Promise<void> => undefined;
  readonly #options: RunOptions;
  readonly #failure = new AbortController();
  readonly #fronts: Fronts;
  /** The calls that have not ended, by their ids, the oldest first. */
  readonly #callers = new Map<string, Caller>();
  #rewindTest = (): boolean => false;
  /** Only the first `setup` of a session is saved, or taken from another session. */
  #isFirstSetup = true;
  /** The latest launch has begun from a saved result. */
  #hasSkippedSetup = false;
  /** Advances the stubs' random number generator, so that stubs do not repeat the ids they generated during the saved `setup`. */
  #skipIdsOfSetup = (): void => undefined;
  /** The services' date at the current checkpoint. */
  #checkpointDateMs = 0;
  #nextCallId = 0;
  #latestRequest = 'It had sent no request.';

  constructor(program: RealProgram, options: RunOptions) {
    this.program = program;
    this.#options = options;
    this.signal = AbortSignal.any([this.#failure.signal, ...(options.signal === undefined ? [] : [options.signal])]);
    const [{ signal }, { isFenced, skipsTime }] = [this, options];
    const fail = (error: unknown): void => this.#failure.abort(error);
    const refuseHttp2 = (): void =>
      fail(new LightconeError('LC_USAGE', 'an operation speaks HTTP/2, which only `simulate` can order: use HTTP/1 here'));
    this.#fronts = new Fronts(this.#atGate.bind(this), refuseHttp2);
    this.test = new TestCode({
      program,
      route: (destination) => this.#fronts.route(destination) ?? this.deployment.routeToDatabase(destination),
      filesRoot: () => this.deployment.files.root,
      serverOf: (kind) => this.deployment.servers.get(kind),
      urls: () =>
        Object.fromEntries(program.services.map(({ name }) => [name, this.#instancesOf(name).map((each) => this.#fronts.urlOf(each))])),
      fail,
    });
    this.outside = new Outside({ program, mail: this.test.mail, runStub: (work) => this.test.run(work), fail });
    const { identity, startMs = Date.now() } = options.setupStore?.shared ?? {};
    this.startMs = startMs;
    this.deployment = new Deployment({ program, isFenced, skipsTime, identity, outside: this.outside, signal, fail });
    this.deployment.clock.onStep = (ms) => {
      for (const caller of this.#callers.values()) caller.noteSkipped(ms);
      for (const server of this.deployment.servers.values()) server.noteSkipped?.(ms);
    };
    this.fileReview = new FileReview(this.deployment, options.onNotice);
    this.waiting = new Waiting(this.deployment, isFenced, signal);
  }

  /** Whether background work and slow pollers are watched for longer, because skipped time makes that cheap. */
  get watchesLonger(): boolean {
    return this.#options.quick !== true && this.deployment.clock.obstacle === null;
  }

  /** Whether the date has been set back behind the current checkpoint, which may then contain future timestamps. */
  get hasFutureCheckpoint(): boolean {
    return this.#checkpointDateMs > this.deployment.clock.dateMs;
  }

  /** Where the code of the test reaches the first instance. */
  get frontUrl(): string {
    return this.#fronts.urlOf(this.deployment.fronts[0] as Instance);
  }

  #instancesOf(service: string): readonly Instance[] {
    return this.deployment.instances.filter((instance) => instance.service === service);
  }

  /** Runs `setup`, starts the services and runs `prepare`. Call `close` even if it rejects. */
  open(): Promise<void> {
    return this.#open().finally(this.deployment.checkResources);
  }

  async #open(): Promise<void> {
    this.#options.onStep?.('starting the databases');
    await this.deployment.open();
    for (const path of this.deployment.files.readOnlyPlaces)
      this.#options.onNotice?.(`${path} is read-only in the fence, because it can have no copy-on-write layer on this system.`);
    await this.#fronts.open(this.program.runsTests ? this.deployment.everyInstance : this.deployment.instances);
    await this.#repeatWithNewSetup(() => this.#launchFirst());
  }

  async #launchFirst(): Promise<void> {
    try {
      await this.#launch();
    } catch (error) {
      const { servers, sqlite } = this.deployment;
      const mayStartNow = sqlite.withdrawAfter(error) || [...servers.values()].some(({ hasLearnedTls }) => hasLearnedTls);
      if (this.signal.aborted || !mayStartNow) throw error;
      await this.deployment.reset();
      await this.#launch();
    }
  }

  /** Begins again from the result of `setup`. */
  async renew(): Promise<void> {
    await this.deployment.reset();
    await this.deployment.clock.setDateBack();
    [this.#checkpointDateMs, this.needsRenewal] = [0, false];
    await this.#repeatWithNewSetup(() => this.#launch());
    await this.watchContents();
  }

  /** Restores the state after `setup`, and starts only the listening instances that do not serve clients. */
  async returnToSetup(): Promise<void> {
    const { deployment } = this;
    this.needsRenewal = true;
    await deployment.reset();
    await this.setUp();
    await deployment.start(deployment.instances.filter((each) => each.options.mustListen && !deployment.fronts.includes(each)));
  }

  /**
   * Launches, and falls back to a fresh `setup` if the saved result is too old, as with an expired token. After a fallback, `setup` runs
   * for every launch.
   */
  async #repeatWithNewSetup(launch: () => Promise<void>): Promise<void> {
    try {
      await launch();
      if (!this.#hasSkippedSetup || this.test.logins?.hasExpired(Date.now()) !== true) return;
    } catch (error) {
      if (this.signal.aborted || !this.#hasSkippedSetup) throw error;
    }
    this.deployment.savedServers = null;
    this.test.forgetStart();
    await this.deployment.reset();
    await this.#launch();
  }

  /** Runs `setup`, unless `Deployment.reset` has restored its result, or another session has saved that result. */
  protected async setUp(): Promise<void> {
    const { deployment, program, signal } = this;
    const store = program.setup.length > 0 && this.#isFirstSetup ? this.#options.setupStore : undefined;
    const before = store && describeBeforeSetup(this);
    if (store && before) await abortable(adoptSetup(this, store, before), signal);
    this.#hasSkippedSetup = deployment.savedServers !== null;
    if (this.#hasSkippedSetup) this.#skipIdsOfSetup();
    else await runSetup(program, deployment, signal, this.#options.onStep);
    [this.#isFirstSetup, this.#skipIdsOfSetup] = [false, this.outside.snapshotRandom()];
    if (store && before && !this.#hasSkippedSetup) await abortable(saveSetup(this, store, before), signal);
  }

  async #launch(): Promise<void> {
    const { deployment, program, test } = this;
    test.begin();
    this.outside.beginExperiment(test.state, 0);
    await this.setUp();
    deployment.usedDatabases.clear();
    if (program.runsTests) return;
    const beginMs = Date.now();
    await this.startInOrder();
    await this.onStarted();
    if (program.prepare !== undefined) await this.#prepare();
    this.launchMs = Date.now() - beginMs;
    this.#rewindTest = test.remember();
  }

  /** A service may migrate its database as it starts. And the first is likely to call the others. */
  async startInOrder(): Promise<void> {
    this.#options.onStep?.('starting the services');
    const [first, ...others] = this.program.services.map(({ name }) => this.#instancesOf(name)[0] as Instance);
    await this.deployment.start(others.filter(({ options }) => options.mustListen));
    await this.start([first as Instance]);
    await this.start();
  }

  /** Starts the instances that are down, and waits until they are at rest. */
  async start(instances?: readonly Instance[]): Promise<void> {
    const { deployment, waiting } = this;
    deployment.tap.resume();
    deployment.tap.isStarting = true;
    const refusals = deployment.countOfTcp('AttemptFails');
    const [beginMs, earlierCount] = [Date.now(), deployment.startCount];
    await deployment.start(instances).finally(() => {
      this.starts.count += Number(deployment.startCount > earlierCount);
      this.starts.totalMs += Date.now() - beginMs;
    });
    await waiting.rest();
    // A service that has polled a port of its own, such as that of its proxy, is ready only after its next attempt.
    if (deployment.countOfTcp('AttemptFails') > refusals && deployment.fronts.some((front) => front.listening().length > 1))
      await waiting.sleep(LONGEST_BACKOFF_MS);
    if (instances === undefined) await waiting.sleep(SETTLE_MS);
    deployment.tap.isStarting = false;
  }

  /** Resolves with false if a service does not start. The files were saved while it ran, so it may refuse its own pid file. */
  async startOnRestoredFiles(): Promise<boolean> {
    try {
      await this.start();
      return true;
    } catch (error) {
      if (this.signal.aborted || !(error instanceof LightconeError) || error.data.node === undefined) throw error;
      return false;
    }
  }

  async #prepare(): Promise<void> {
    this.#options.onStep?.('sending the first requests');
    const front = this.deployment.fronts[0] as Instance;
    front.output.take();
    try {
      await abortable(
        this.test.prepare(this.#fronts.urlOf(front)),
        AbortSignal.any([this.signal, AbortSignal.timeout(LONGEST_PREPARE_MS)]),
      );
    } catch (error) {
      this.signal.throwIfAborted();
      const what = error instanceof Error ? error.message : String(error);
      const output = describeOutput(front.output.take())
        .replace('Its last lines', `The last lines of ${front.name}`)
        .replace('It printed', `${front.name} printed`);
      throw new LightconeError('LC_USAGE', `\`prepare\` failed: ${what}\n${this.#latestRequest}${output}`, {}, error);
    }
    await this.waiting.sleep(SETTLE_MS);
  }

  /** Returns false if that patch is in use already. Otherwise it applies to new connections, and from `watchContents` on. */
  usePatch(patch: Patch | undefined): boolean {
    const { tap } = this.deployment;
    if (isSamePatch(patch, tap.patcher?.patch)) return false;
    tap.patcher = patch === undefined ? null : new Patcher(patch);
    return true;
  }

  /** Returns to the state after `prepare`, and replaces the migration of the earlier trial with that of the current patch. */
  async beginTrial(earlier: Patcher | null): Promise<void> {
    const { contents } = this;
    const { tap, fileStates } = this.deployment;
    await this.rewind(await fileStates.needsRestartToRewind());
    if (this.contents !== contents || ![earlier, tap.patcher].some((each) => each?.patch.kind === 'migration')) return;
    try {
      await this.pause();
      await contents?.close();
      await earlier?.undo((migration) => this.#migrate(migration));
    } catch {
      this.signal.throwIfAborted();
      return this.renew();
    }
    await this.watchContents();
  }

  async #migrate(migration: Migration): Promise<unknown> {
    if (migration.server === 'sqlite') return this.deployment.sqlite.migrate(migration.sql);
    const server = this.deployment.servers.get(migration.server);
    const running =
      migration.server === 'mongodb' ? server?.mongodb?.(migration.command) : server?.sql?.(migration.sql, [], migration.database);
    if (running === undefined) throw new Error(`the program has no server of ${migration.server}`);
    return await abortable(running, AbortSignal.any([this.signal, AbortSignal.timeout(LONGEST_MIGRATION_MS)]));
  }

  async watchContents(): Promise<void> {
    await this.pause();
    await this.deployment.tap.patcher?.migrate((migration) => this.#migrate(migration));
    const stores = await Promise.all([...this.deployment.servers.values()].map((server) => server.openStores()));
    this.contents = joinStores([...stores.flat(), await this.deployment.sqlite.openStore()]);
    await this.readStoredCode();
    await this.deployment.fileStates.save('first');
    this.deployment.tap.resume();
  }

  async readStoredCode(): Promise<void> {
    const contents = this.contents as Contents;
    this.deployment.sqlite.hasLateFile = false;
    this.storedCode = new StoredCode(await contents.storedObjects(), await contents.viewNames());
  }

  /** Stops the pollers, which would otherwise keep their tables busy, and take jobs that belong to no experiment. */
  async pause(): Promise<void> {
    const { tap } = this.deployment;
    const isBusy = (): boolean =>
      tap.awaitingLinks.length > 0 || [...tap.links].some(({ transaction, holds }) => transaction && holds === 0);
    tap.pause();
    for (let waits = 0; waits < TRANSACTION_WAITS && isBusy(); waits++) await this.waiting.pause();
  }

  /** Puts the databases, the files and the state of the test back, and ends the pause. False: that was not possible. */
  async restore(files: SnapshotName = 'checkpoint'): Promise<boolean> {
    const { tap } = this.deployment;
    for (let round = 1; ; round++) {
      await this.pause();
      if (this.needsRenewal || !(await abortable((this.contents as Contents).restore(), this.signal))) return false;
      if (!(await this.deployment.fileStates.restore(files))) return false;
      if (!tap.resume() || round === MOST_RESTORES) return this.test.restore();
      // Late work of an earlier experiment must not count for the next.
      await this.waiting.rest();
    }
  }

  /** From now on, `restore` returns to this moment. Of the earlier checkpoints, only those with `keptIds` may still be loaded. */
  async checkpoint(id: number, keptIds: readonly number[]): Promise<SavedState> {
    const { contents } = this;
    const { clock, fileStates, tap } = this.deployment;
    const { startsWithNewFiles } = fileStates;
    await this.pause();
    const rows = await abortable((contents as Contents).checkpoint(), this.signal);
    const selectTestState = this.test.remember();
    await fileStates.save(id, keptIds);
    tap.resume();
    const { dateMs } = clock;
    this.#checkpointDateMs = dateMs;
    return {
      bytes: (await fileStates.changesSince('first')).reduce((sum, { bytes = 0 }) => sum + bytes, rows.bytes),
      isOutdated: () => this.contents !== contents || fileStates.startsWithNewFiles !== startsWithNewFiles || dateMs > clock.dateMs,
      load: async () => {
        if (fileStates.findRestartCause(await fileStates.changesSince(id)) !== undefined) return false;
        await this.pause();
        this.#checkpointDateMs = dateMs;
        return (await abortable(rows.select(), this.signal)) && selectTestState() && this.restore(id);
      },
    };
  }

  /** Forgets the checkpoint, and returns to the state after `prepare`. New processes may need the logins of `prepare` made again. */
  async rewind(restarts: boolean): Promise<void> {
    const { instances, fileStates } = this.deployment;
    if (this.needsRenewal || (restarts && this.program.prepare !== undefined)) return this.renew();
    if (restarts) await Promise.all(instances.map((instance) => instance.stop()));
    await this.pause();
    const isRewound = await abortable((this.contents as Contents).rewind(), this.signal);
    if (!isRewound || !this.#rewindTest() || !(await this.restore('first'))) return this.renew();
    if (instances.every(({ isUp }) => isUp)) return;
    await ((await this.startOnRestoredFiles()) ? fileStates.saveAfterRestart('first') : this.renew());
  }

  /** Starts the operation. Its first request waits at the gate. */
  call(call: OperationCall, { state, streamName, delayMs, send }: CallOptions): Caller {
    const { fronts } = this.deployment;
    const [callId, url] = [String(this.#nextCallId++), this.#fronts.urlOf(fronts[call.instance % fronts.length] as Instance)];
    for (const [id, { answer }] of this.#callers) if (answer !== null) this.#callers.delete(id);
    const caller = new Caller(call, {
      timeoutMs: this.program.timeoutMs + delayMs,
      perform: (random) => this.test.perform({ operation: call.operation, id: call.id, url, state, random, callId, streamName, send }),
      instanceAfter: (instance, offset) => {
        const all = this.#instancesOf(instance.service);
        return all[(all.indexOf(instance) + offset) % all.length] as Instance;
      },
      dateMs: () => this.deployment.clock.dateMs,
      isComputing: () => this.waiting.isComputing,
      changed: () => this.waiting.changed(),
      fail: (error) => this.#failure.abort(error),
    });
    this.#callers.set(callId, caller);
    return caller;
  }

  async #atGate(request: HttpRequest, instance: Instance, callId: string | undefined): Promise<HttpResponse | null> {
    if (isToProvider(request)) return this.outside.answerClient(request);
    // A request that does not name its call, such as that of a child process, comes from the call that is moving.
    const caller =
      callId === undefined ? [...this.#callers.values()].findLast(({ isBetweenRequests }) => isBetweenRequests) : this.#callers.get(callId);
    if (caller === undefined && callId !== undefined) return null;
    const response = await (caller?.send(request, instance) ?? sendTo(instance, request, { operation: undefined }));
    // The body of a success may hold a token.
    const body = response !== null && response.status >= 400 ? `: ${oneLine(String(response.body), LONGEST_ANSWER)}` : '';
    const ending = response === null ? 'got no answer' : `got status ${response.status}${body}`;
    this.#latestRequest = `Its last request, ${request.method} ${request.path.split('?', 1)[0]}, ${ending}`;
    if (response !== null && response.status < 400 && !isSafeMethod(request.method)) this.#demandDatabase();
    this.onAnswer();
    return response;
  }

  /** Without the fence, a service that has taken a write but has not logged in here may be writing to a real database. */
  #demandDatabase(): void {
    const kinds = this.program.databases.map(({ kind }) => kind);
    const main = kinds.find(hasRows) ?? kinds[0];
    if (this.#options.isFenced || main === undefined || this.deployment.usedDatabases.has(main)) return;
    const advice = 'let it read the address from the environment, or use the fence';
    const message = `the service has answered a writing request without using the temporary ${main}, so it may be using a real database: ${advice}`;
    this.#failure.abort(new LightconeError('LC_USAGE', message, { database: main }));
  }

  /** Call it when the `client` has ended. It does not reject, so that the recording is still saved. */
  async handOverClientFiles(): Promise<void> {
    const { isFenced, onClientFiles, onNotice } = this.#options;
    if (isFenced && this.deployment.client !== null)
      await this.deployment.files.listWrittenFiles().then(onClientFiles, (error: Error) => onNotice?.(error.message));
  }

  async close(): Promise<void> {
    this.#fronts.close();
    await this.deployment.close();
  }
}
