/**
 * Moves the program to the state before a request of its tests.
 *
 * 1. The tests run up to the request, and are paused. The rows that they have prepared are then in the databases.
 * 2. The services start with the tests' environment, the contents are opened, and the request is tried.
 *    For a rival the tests are paused before its winner. They now go on to the rival, and the rows are put back.
 * 3. Unless it works as in the test, the services are suspended, and the test's process becomes the only front.
 * 4. After the experiments the rows are put back, the contents are closed, and the test goes on.
 */
import { LightconeError } from '../../../base/core/index.ts';
import { type ExperimentReply, type ExperimentRequest, LostStart } from '../../experiments/index.ts';
import { PausedTest } from './paused-test.ts';
import { keyOfTest } from './request-queue.ts';
import type { TestOperation } from './selection.ts';
import type { StartedService } from './started-service.ts';
import type { TestCursor } from './test-cursor.ts';
import type { TestSession } from './test-session.ts';

/** Where an operation was raced. */
export interface Placement {
  readonly operation: TestOperation;
  /** Why the test's process was used, as a clause. Null on the started service. */
  readonly whyInProcess: string | null;
  readonly hasEffect: boolean;
  /** Its experiments had to end early. */
  isLost?: boolean;
  lacksConnections?: boolean;
}

export class TestStates {
  readonly placements = new Map<string, Placement>();
  /** The same as `placements`, except in the trial of a remedy, whose placements are not reported. */
  #placements = this.placements;
  current: PausedTest | null = null;
  readonly #session: TestSession;
  readonly #cursor: TestCursor;
  readonly #service: StartedService;
  readonly #lost = new Map<TestOperation, LostStart>();
  /** The experiment without operations. It has to see the polls of the services, even if the first request does not work on them. */
  #idle: { readonly request: ExperimentRequest; reply?: ExperimentReply } | null = null;

  constructor(session: TestSession, cursor: TestCursor, service: StartedService) {
    this.#session = session;
    this.#cursor = cursor;
    this.#service = service;
  }

  /** Throws a LostStart. */
  async reply(operation: TestOperation, request: ExperimentRequest): Promise<ExperimentReply> {
    if (this.#session.usePatch(request.experiment.patch)) await this.#beginTrial();
    if (this.#lost.has(operation)) throw this.#lost.get(operation);
    try {
      if (this.current?.operation !== operation) {
        await this.#leave(operation);
        this.#idle = request.experiment.start === undefined ? { request } : null;
        this.current = await this.#enter(operation);
        if (this.#idle?.reply !== undefined) return this.#idle.reply;
      }
      this.#cursor.checkPaused();
      const reply = await this.current.reply(request);
      this.#cursor.checkPaused();
      (this.#placements.get(operation.name) as Placement).lacksConnections = this.current.lacksConnections;
      return reply;
    } catch (error) {
      this.#session.signal.throwIfAborted();
      // Such as a transaction of the test that keeps a table locked. Other tests may still work.
      const lost =
        error instanceof LightconeError && error.code === 'LC_USAGE' ? new LostStart(error.message.split('\n', 1).join()) : error;
      if (!(lost instanceof LostStart)) throw error;
      this.#lost.set(operation, lost);
      const placement = this.#placements.get(operation.name);
      if (placement !== undefined) placement.isLost = true;
      await this.#abandon();
      throw lost;
    }
  }

  async #beginTrial(): Promise<void> {
    this.#placements = new Map();
    this.#lost.clear();
    await this.#abandon();
  }

  async #openContents(): Promise<void> {
    const { deployment, client, waiting } = this.#session;
    for (const server of deployment.servers.values()) server.focusOn?.([...client.databaseNames].reverse());
    await waiting.rest();
    // A suspended service may have ended because its statements timed out.
    deployment.crashes.length = 0;
    await this.#session.watchContents();
  }

  /** Resolves with null, or with why the request has to be raced in the test's process. */
  async #tryOnService(paused: PausedTest): Promise<string | null> {
    if (this.#idle !== null) this.#idle.reply = await paused.reply(this.#idle.request);
    let problem = await paused.tryAlone();
    if (problem !== null && this.#service.isStale) {
      this.#service.isStale = false;
      problem = await paused.tryAlone('fresh');
    }
    if (problem !== null) return `on the started service ${problem}`;
    this.#service.noteSuccess();
    return null;
  }

  #place(paused: PausedTest, whyInProcess: string | null): PausedTest {
    const { operation, hasEffect } = paused;
    this.#placements.set(operation.name, { operation, whyInProcess, hasEffect });
    return paused;
  }

  /** With `knownReason`, the services are left out. */
  async #enter(operation: TestOperation, knownReason?: string): Promise<PausedTest> {
    const [session, service] = [this.#session, this.#service];
    const { deployment } = session;
    const { variables, isFirstPause } = await this.#cursor.pauseBefore(operation.winner ?? operation);
    const { startCount } = deployment;
    const isServiceUp = knownReason === undefined && (await service.wake(variables));
    let reason = knownReason ?? service.whyUnused ?? '';
    await this.#openContents();
    if (operation.winner !== undefined && !((await this.#cursor.goOnTo(operation)) && (await session.restore())))
      throw new LostStart('the request before it could not be undone');
    if (isServiceUp) {
      const paused = new PausedTest(session, operation);
      const problem = await this.#tryOnService(paused).catch((error) =>
        error instanceof LostStart ? error.message : Promise.reject(error),
      );
      if (problem === null) return this.#place(paused, null);
      reason = problem;
    }
    await service.suspend();
    const isIntact = await session.restore();
    deployment.isClientFront = true;
    const paused = new PausedTest(session, operation);
    const problem = isIntact ? await paused.tryAlone() : 'its data could not be put back';
    if (problem === null) return this.#place(paused, reason);
    if (knownReason !== undefined || operation.winner !== undefined || (isFirstPause && deployment.startCount === startCount))
      throw new LostStart(`when its test ran again, ${problem}`);
    // The start of the service may have emptied the tables, or earlier experiments may have used up a rate limit.
    await this.#abandon();
    return this.#enter(operation, reason);
  }

  async #leave(next: TestOperation): Promise<void> {
    const session = this.#session;
    if (this.current === null) return;
    const { winner, test } = this.current.operation;
    // The rows of the winner are gone, and the rest of its test builds on them.
    if (winner !== undefined && keyOfTest(test) === keyOfTest(next.test)) return this.#abandon();
    this.current = null;
    session.deployment.isClientFront = false;
    await this.#service.suspend();
    try {
      if (!(await session.restore())) return await this.#abandon();
      await session.contents?.close();
    } catch (error) {
      if (!(error instanceof LightconeError)) throw error;
      await this.#abandon();
    }
  }

  /** The next state gets a new pass of the tests. */
  async #abandon(): Promise<void> {
    this.current = null;
    this.#session.deployment.isClientFront = false;
    await this.#cursor.stop();
    await this.#service.stop();
  }
}
