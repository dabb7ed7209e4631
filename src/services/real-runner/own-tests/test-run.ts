/** One run of the test command, which goes on request by request. */
import { once } from 'node:events';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import type { Variables } from '../program.ts';
import { environmentOfTests } from './environment.ts';
import type { PausedMessage, PauseTimes } from './messages.ts';
import { testPreloadScript } from './preload/script.ts';
import { type Arrival, keyOfTest, RequestQueue } from './request-queue.ts';
import type { TestSession } from './test-session.ts';

const TICK_MS = 100;
/** These limits count only the time in which no process of the tests computes. */
export const LONGEST_SILENCE_MS = 120_000;
/** A request may wait for the next one, as a long poll does. */
const LONGEST_BLOCKING_MS = 2000;

const monotonicMs = (): number => Number(process.hrtime.bigint()) / 1e6;

export class TestRun {
  readonly queue = new RequestQueue(() => this.#wakeUp());
  /** What the command was started with. */
  readonly env: Variables;
  /** Undefined while the command runs, and if it had to be stopped. */
  ending: number | string | undefined;
  readonly #session: TestSession;
  readonly #server = createServer((socket) => this.queue.accept(socket)).unref();
  readonly #files: { readonly socket: string; readonly pause: string; readonly script: string };
  #pauseStartMs = 0;
  #wakeUp = (): void => undefined;

  constructor(session: TestSession) {
    const { client, deployment } = session;
    const { folder, definition } = client.options;
    this.#session = session;
    // Frames in the folder of `sources` are not taken for the project's code.
    this.#files = { socket: join(folder, 'tests'), pause: join(folder, 'pause.json'), script: join(client.sources.folder, 'tests.cjs') };
    this.env = environmentOfTests(deployment.environmentOf(definition, client), this.#files.script);
  }

  async start(): Promise<void> {
    const { client, deployment } = this.#session;
    const { socket, pause, script } = this.#files;
    for (const path of [socket, pause]) rmSync(path, { force: true });
    writeFileSync(script, testPreloadScript(socket, pause));
    await once(this.#server.listen(socket), 'listening');
    await deployment.coverSockets();
    void client.runToEnd(this.env).then((ending) => {
      this.ending = ending;
      this.#wakeUp();
    });
  }

  /** Also ends with the command, and after a long silence. */
  async #until(isOver: (idleMs: number) => boolean): Promise<void> {
    const { client, signal } = this.#session;
    for (let idleMs = 0; !isOver(idleMs) && this.ending === undefined && idleMs < LONGEST_SILENCE_MS; ) {
      const hasTicked = await new Promise<boolean>((resolve) => {
        const timer = setTimeout(resolve, TICK_MS, true);
        this.#wakeUp = () => {
          clearTimeout(timer);
          resolve(false);
        };
      });
      signal.throwIfAborted();
      if (hasTicked && (client.machine.view?.busyThreads().length ?? 0) === 0) idleMs += TICK_MS;
    }
  }

  /** Undefined after the last request. */
  async next(): Promise<Arrival | undefined> {
    await this.#until(() => this.queue.waiting.length > 0);
    return this.queue.take();
  }

  #announcePause(endMs: number | null): void {
    const { pause } = this.#files;
    writeFileSync(`${pause}.new`, JSON.stringify({ startMs: this.#pauseStartMs, endMs } satisfies PauseTimes));
    renameSync(`${pause}.new`, pause);
  }

  /** Lasts until `proceed`. Undefined: the process has ended. */
  async pause(arrival: Arrival): Promise<PausedMessage | undefined> {
    this.#pauseStartMs = monotonicMs();
    this.#announcePause(null);
    arrival.instruct('pause');
    await this.#until(() => arrival.paused !== undefined || arrival.socket.destroyed);
    return arrival.paused;
  }

  /** False if the test has not waited for this request, and may have changed the data. */
  waitsFor({ socket, test }: Arrival): boolean {
    const hasGoneOn = this.queue.waiting.some((each) => keyOfTest(each.test) !== keyOfTest(test));
    return this.ending === undefined && !socket.destroyed && !hasGoneOn;
  }

  /** Resolves when the request has its `response`, or is no longer waited for. */
  async proceed(arrival: Arrival): Promise<void> {
    if (arrival.paused !== undefined) this.#announcePause(monotonicMs());
    arrival.instruct('proceed');
    const blocks = (idleMs: number): boolean => idleMs >= LONGEST_BLOCKING_MS && this.queue.waiting.length > 0;
    await this.#until((idleMs) => arrival.response !== undefined || arrival.socket.destroyed || blocks(idleMs));
  }

  async stop(): Promise<void> {
    this.#server.close();
    await this.#session.client.stop();
  }
}
