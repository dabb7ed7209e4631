/** The later passes: runs the tests up to the request of an operation, and pauses them there. */
import { LostStart } from '../../experiments/index.ts';
import { operationResultOf, type RequestMessage, refusalOf, sendRequest } from '../../recording/index.ts';
import { LOOPBACK } from '../fence/machine.ts';
import type { Variables } from '../program.ts';
import { variablesSetByTests } from './environment.ts';
import type { Arrival } from './request-queue.ts';
import { matchesRoute, messageOf } from './routes.ts';
import type { Selection, TestOperation } from './selection.ts';
import { TestRun } from './test-run.ts';
import { TEST_HAS_ENDED, type TestSession } from './test-session.ts';

export class TestCursor {
  readonly #session: TestSession;
  readonly #selection: Selection;
  /** For each operation, the latest request of its kind in this pass. It has the ids and the login that hold now. */
  readonly #requests = new Map<string, RequestMessage>();
  /** The keys of the requests that this pass has left behind. */
  readonly #passed = new Set<string>();
  #run: TestRun | null = null;
  #paused: Arrival | undefined;

  constructor(session: TestSession, selection: Selection) {
    this.#session = session;
    this.#selection = selection;
  }

  /** Performs the operation. */
  async send({ name, entry }: TestOperation, url: string): Promise<Response> {
    const request = this.#requests.get(name) ?? entry.request;
    const response = await sendRequest(url, request);
    return operationResultOf(response, refusalOf(request, response, entry.response));
  }

  /** Throws a LostStart unless the test still waits. */
  checkPaused(): void {
    if (this.#paused === undefined || this.#run?.waitsFor(this.#paused) !== true) throw new LostStart(TEST_HAS_ENDED);
  }

  async #beginPass(): Promise<void> {
    await this.stop();
    await this.#session.clear();
    this.#run = new TestRun(this.#session);
    await this.#run.start();
  }

  async #advance(run: TestRun, target: TestOperation): Promise<Arrival | undefined> {
    if (this.#paused !== undefined) await run.proceed(this.#paused);
    for (let arrival = await run.next(); arrival !== undefined; arrival = await run.next()) {
      const { key, request } = arrival;
      const operation = key === target.key ? target : this.#selection.operationOfKey.get(key);
      const isExpected = operation !== undefined && matchesRoute(operation.pattern, request.path);
      if (isExpected) this.#requests.set(operation.name, messageOf(request));
      this.#passed.add(key);
      if (key === target.key) return isExpected ? arrival : undefined;
      this.#session.deployment.tap.beginPhase();
      await run.proceed(arrival);
    }
    return undefined;
  }

  /** Within the current pass. Resolves with the variables that the tests have set, or with undefined if the request has not come. */
  async goOnTo(target: TestOperation): Promise<Variables | undefined> {
    const run = this.#run as TestRun;
    if (this.#paused?.key !== target.key) this.#paused = await this.#advance(run, target);
    const paused = this.#paused && (this.#paused.paused ?? (await run.pause(this.#paused)));
    if (paused === undefined) return undefined;
    this.#session.client.endpoint = { host: LOOPBACK, port: paused.port };
    return variablesSetByTests(run.env, paused.env);
  }

  /** Resolves with the variables that the tests have set, and with whether an earlier pause may have disturbed them. Throws a LostStart. */
  async pauseBefore(target: TestOperation): Promise<{ readonly variables: Variables; readonly isFirstPause: boolean }> {
    const running = this.#passed.has(target.key) && this.#paused?.key !== target.key ? null : this.#run;
    if (running === null) await this.#beginPass();
    const variables = await this.goOnTo(target);
    if (variables !== undefined) return { variables, isFirstPause: running === null };
    await this.stop();
    // Experiments can make a test fail before its later requests, as when it counts the calls of a mock.
    if (running !== null) return this.pauseBefore(target);
    throw new LostStart('the tests did not send it when they ran again');
  }

  /** The next pause gets a new pass. */
  async stop(): Promise<void> {
    await this.#run?.stop();
    this.#run = null;
    this.#paused = undefined;
    this.#passed.clear();
    this.#requests.clear();
  }
}
