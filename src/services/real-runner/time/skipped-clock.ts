/** The clock of a session's services and servers, which can be moved ahead. Its supervisor and the protocol are in native/skip-time.c. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { LightconeError } from '../../../base/core/index.ts';
import { buildSupervisor } from '../../../base/node/native-code.ts';

const LONGEST_SELF_TEST_MS = 20_000;
const HOUR_MS = 3_600_000;

/** Resolves with null if the process succeeds, and otherwise with its error message. */
async function waitForError(child: ChildProcessWithoutNullStreams): Promise<string | null> {
  let text = '';
  child.stderr.on('data', (data: Buffer) => {
    text += data;
  });
  const [code, signal] = await once(child, 'close').catch((error: Error) => [error.message]);
  return code === 0 ? null : text.trim().replace(/^skip-time: /, '') || `the clock supervisor exited with ${code ?? signal}`;
}

/** Lets the event loop receive what the traced processes sent: one turn accepts a connection, and the next turn reads from it. */
export async function receivePendingData(): Promise<void> {
  for (let turns = 3; turns > 0; turns--) await nextTurn();
}

export class SkippedClock {
  /** Why time cannot be skipped, as a clause. Null if it can. */
  obstacle: string | null = 'time skipping was not requested';
  /** How far the services' monotonic clock and date are ahead of Lightcone's. */
  leadMs = 0;
  dateLeadMs = 0;
  /** Called with the length of each clock step. */
  onStep = (_ms: number): void => undefined;
  #supervisor: { readonly child: ChildProcessWithoutNullStreams; readonly ended: Promise<unknown> } | null = null;
  #onDone = (): void => undefined;
  /** True if the latest step woke only the database servers, so the services still need the "wake" command. */
  #areServicesAsleep = false;
  #latestCommand = Promise.resolve();

  /** The services' monotonic time. It differs between sessions only by their `leadMs`. */
  get nowMs(): number {
    return performance.timeOrigin + performance.now() + this.leadMs;
  }

  get dateMs(): number {
    return Date.now() + this.dateLeadMs;
  }

  /** Starts the supervisor and tests it. If that fails, `obstacle` says why. `fail` gets the error if the supervisor ends later. */
  async open(fail: (error: LightconeError) => void): Promise<void> {
    let program: string;
    try {
      program = buildSupervisor();
    } catch (error) {
      this.obstacle = (error as Error).message;
      return;
    }
    // Detached, so that the supervisor still serves the servers while they shut down after Ctrl-C.
    const child = spawn(program, [], { cwd: '/', env: {}, detached: true });
    const ended = waitForError(child);
    const supervisor = { child, ended };
    child.stdin.on('error', () => undefined);
    [this.#supervisor, this.obstacle] = [supervisor, null];
    createInterface(child.stdout).on('line', (line) => this.#read(line));
    child.stdout.once('close', () => this.#onDone());
    const problem = await Promise.race([ended, this.#runSelfTest(program, ended)]);
    if (problem !== null) await this.close();
    this.obstacle = problem;
    void ended.then((reason) => {
      const message = `time could no longer be skipped (${reason}), so the services were ended: run again, or add --no-skip-time`;
      if (this.#supervisor === supervisor) fail(new LightconeError('LC_ENVIRONMENT', message));
    });
  }

  async #runSelfTest(program: string, supervisorEnded: Promise<string | null>): Promise<string | null> {
    // The answer to this command shows that the supervisor is ready.
    await this.setDateBack();
    if (this.#supervisor?.child.stdout.closed !== false) return supervisorEnded;
    const test = spawn(program, [...this.prefixFor('service').slice(1), program, 'test'], { cwd: '/', env: {} });
    const [ended, endMs] = [waitForError(test), performance.now() + LONGEST_SELF_TEST_MS];
    while (test.exitCode === null && test.signalCode === null && this.obstacle === null && performance.now() < endMs)
      await this.step(HOUR_MS, 0).then(() => nextTurn());
    const hasTimedOut = test.kill('SIGKILL');
    await this.setDateBack();
    return this.obstacle ?? (hasTimedOut ? 'the self-test of the clock supervisor timed out' : await ended);
  }

  /** The prefix that runs a command on this clock. Empty if there is no supervisor. */
  prefixFor(role: 'service' | 'server'): readonly string[] {
    const { child } = this.#supervisor ?? {};
    return child === undefined ? [] : [child.spawnfile, String(child.pid), role];
  }

  #read(line: string): void {
    const [kind, ...words] = line.trim().split(' ');
    if (kind === 'lead') {
      const [leadMs = 0, dateLeadMs = 0] = words.map(Number);
      const stepMs = leadMs - this.leadMs;
      [this.leadMs, this.dateLeadMs] = [leadMs, dateLeadMs];
      this.onStep(stepMs);
      return;
    }
    if (kind === 'asleep') {
      this.#areServicesAsleep = true;
      return;
    }
    if (words.length > 0) this.obstacle ??= words.join(' ');
    this.#onDone();
  }

  /** Sends a command. Resolves when the supervisor has answered or exited. */
  #send(line: string): Promise<void> {
    this.#latestCommand = this.#latestCommand.then(() => {
      const { child } = this.#supervisor ?? {};
      if (child === undefined || child.stdout.closed) return;
      child.stdin.write(`${line}\n`);
      return new Promise<void>((resolve) => {
        this.#onDone = resolve;
      });
    });
    return this.#latestCommand;
  }

  /**
   * Moves to the next deadline, by at most `mostMs`, unless a thread has run since the previous step. Waits shorter than `grainMs` may
   * end up to `grainMs` late. Resolves when the threads sleep again, or after a moment.
   */
  async step(mostMs: number, grainMs: number): Promise<void> {
    await this.#send(`step ${mostMs.toFixed(3)} ${grainMs.toFixed(3)}`);
    if (!this.#areServicesAsleep) return;
    this.#areServicesAsleep = false;
    await receivePendingData();
    await this.#send('wake');
  }

  /** Resets the services' date to the real date. The monotonic clock stays ahead. */
  setDateBack(): Promise<void> {
    return this.#send('back');
  }

  /** Resolves when the supervisor has exited. The supervisor first waits for the traced processes. */
  async close(): Promise<void> {
    const supervisor = this.#supervisor;
    this.#supervisor = null;
    supervisor?.child.stdin.end();
    await supervisor?.ended;
  }
}

/** Null if this machine can skip time, and otherwise the reason. */
export async function whyNoSkipping(): Promise<string | null> {
  const clock = new SkippedClock();
  await clock.open(() => undefined);
  await clock.close();
  return clock.obstacle;
}
