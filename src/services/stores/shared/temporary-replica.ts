/**
 * The read replica of a temporary server.
 *
 * 1. Whenever the primary is about to start, no process uses its data folder, and `startWith` copies that folder for the replica.
 * 2. The replica follows the primary through a `ReplicationRelay`.
 * 3. `catchUp` waits until the replica has applied every commit, unless the stream is held.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { LightconeError } from '../../../base/core/index.ts';
import { within } from '../../../base/node/timeout.ts';
import { ReplicationRelay } from './replication-relay.ts';
import { copyFolder } from './saved-folder.ts';
import type { Keeper, KeptProcess, Replica } from './server.ts';
import { createServerFolder } from './temporary-server.ts';

const CATCH_UP_LIMIT_MS = 300_000;

export abstract class TemporaryReplica implements Replica {
  isHeld = false;
  protected readonly keeper: Keeper;
  protected readonly folder: string;
  protected readonly data: string;
  protected readonly relay: ReplicationRelay;
  readonly #name: string;
  /** Null while the replica is down. */
  #process: KeptProcess | null = null;
  #queue: Promise<unknown> = Promise.resolve();
  #releaseCount = 0;

  constructor(keeper: Keeper, name: string, primarySocket: string) {
    this.keeper = keeper;
    this.folder = createServerFolder(keeper, `${name}-ro`);
    this.data = join(this.folder, 'data');
    this.relay = new ReplicationRelay(primarySocket);
    this.#name = name;
  }

  /** Starts the replica on the copy in `data`. The primary is running. */
  protected abstract launch(): Promise<KeptProcess>;
  /** Returns a function that tells whether the replica has applied all that the primary has committed by now. */
  protected abstract markPosition(): Promise<() => Promise<boolean>>;
  protected abstract closeSessions(): void;
  abstract countWaits(): Promise<number>;

  /** Starts the primary, which must be down, and then the replica. Resolves with the primary. */
  async startWith(primaryData: string, launchPrimary: () => Promise<KeptProcess>): Promise<KeptProcess> {
    await this.stop();
    const problem = await copyFolder(this.keeper, primaryData, this.data);
    if (problem !== null) throw this.#error(`cannot get its copy of the data (${problem}): name a larger folder in TMPDIR`);
    const primary = await launchPrimary();
    try {
      this.#process = await this.launch();
      await this.catchUp();
      // An open session would keep `setup` from dropping or copying its database.
      this.closeSessions();
      return primary;
    } catch (error) {
      await primary.stop();
      throw error;
    }
  }

  /** Call this before stopping the primary, whose shutdown would otherwise wait for the replica. */
  async stop(): Promise<void> {
    const process = this.#process;
    this.#process = null;
    this.release();
    this.closeSessions();
    await process?.stop();
    this.relay.disconnect();
  }

  catchUp(): Promise<void> {
    return this.#runExclusive(() => this.#catchUp());
  }

  hold(): Promise<void> {
    const releaseCount = this.#releaseCount;
    return this.#runExclusive(async () => {
      await this.#catchUp();
      if (this.#releaseCount !== releaseCount) return;
      this.isHeld = true;
      this.relay.hold();
    });
  }

  release(): void {
    this.#releaseCount++;
    this.isHeld = false;
    this.relay.release();
  }

  #runExclusive(work: () => Promise<void>): Promise<void> {
    const result = this.#queue.then(work);
    this.#queue = result.catch(() => undefined);
    return result;
  }

  async #catchUp(): Promise<void> {
    const process = this.#process;
    if (process === null || this.isHeld) return;
    const poll = async (): Promise<void> => {
      const hasArrived = await this.markPosition();
      while (this.#process === process && !(await hasArrived())) await sleep(1);
    };
    try {
      await within(poll(), CATCH_UP_LIMIT_MS, () => {
        throw new Error(`it is still behind after ${CATCH_UP_LIMIT_MS / 1000} s`);
      });
    } catch (error) {
      // A replica that is being stopped has lost its sessions.
      if (this.#process === process) throw this.#error(`does not follow its primary (${(error as Error).message})`);
    }
  }

  #error(problem: string): LightconeError {
    const advice = `to run without a replica, set \`replicas: { ${this.#name}: 0 }\``;
    return new LightconeError('LC_ENVIRONMENT', `the temporary replica of ${this.#name} ${problem}; ${advice}`);
  }
}
