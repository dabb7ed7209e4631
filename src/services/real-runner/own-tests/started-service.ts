/** The program's services beside its tests. Starts are slow, so they live on while the tests run, with their statements held back. */
import { isDeepStrictEqual } from 'node:util';
import { LightconeError } from '../../../base/core/index.ts';
import type { Variables } from '../program.ts';
import { errorIn } from '../run/output.ts';
import type { TestSession } from './test-session.ts';

/** After so many starts in a row that no request has worked on, no further start is tried. */
const MOST_VAIN_STARTS = 3;

export class StartedService {
  /** Why requests are not tried on it, as a clause. */
  whyUnused: string | undefined;
  /** Its memory may hold data of an earlier test. */
  isStale = false;
  readonly #session: TestSession;
  readonly #mustStopForTests: boolean;
  #vainStarts = 0;
  #hasFailedToStart = false;

  constructor(session: TestSession, mustStopForTests: boolean) {
    this.#session = session;
    this.#mustStopForTests = mustStopForTests;
  }

  /** Resolves with whether the services run, with these variables on top of their own. */
  async wake(variables: Variables): Promise<boolean> {
    const { deployment } = this.#session;
    if (!isDeepStrictEqual(variables, deployment.addedVariables)) {
      await this.stop();
      deployment.addedVariables = variables;
      this.#hasFailedToStart = false;
    }
    deployment.tap.suspend([]);
    if (deployment.instances.every(({ isUp }) => isUp)) return true;
    if (this.#hasFailedToStart || this.#vainStarts++ >= MOST_VAIN_STARTS) {
      this.whyUnused ??= `the service was no longer tried after ${MOST_VAIN_STARTS} starts on which no request had worked`;
      return false;
    }
    try {
      await this.#session.startInOrder();
      return true;
    } catch (error) {
      this.#session.signal.throwIfAborted();
      if (!(error instanceof LightconeError)) throw error;
      const [first = '', ...output] = error.message.split('\n').map((line) => line.trim());
      const printed = errorIn(output);
      this.whyUnused = `with the tests' environment, ${first.replace(/; [^;]*$/, '')}${printed === undefined ? '' : ` (${printed})`}`;
      this.#hasFailedToStart = true;
      deployment.tap.isStarting = false;
      await this.stop();
      return false;
    }
  }

  noteSuccess(): void {
    this.#vainStarts = 0;
    this.isStale = true;
  }

  /** Keeps the services from the databases. A worker that waits at its server for a job would take those of the tests. */
  async suspend(): Promise<void> {
    const { deployment, client } = this.#session;
    const waitsForWork = [...deployment.tap.links].some((link) => link.blockingPoll !== undefined && link.instance !== client);
    if (this.#mustStopForTests || waitsForWork) await this.stop();
    else deployment.tap.suspend(deployment.instances);
  }

  async stop(): Promise<void> {
    const { deployment } = this.#session;
    await Promise.all(deployment.instances.map((instance) => instance.stop()));
    deployment.tap.suspend([]);
    this.isStale = false;
  }
}
