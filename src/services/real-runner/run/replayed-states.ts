/**
 * Reaches the starting states of a recording. A state is replayed from the nearest kept state that leads to it, and is then kept too.
 * The memory of the processes is not saved, so `CurrentStart` checks each failure on a loaded state.
 */
import { type Experiment, keyOfStart, type StartingState } from '../../experiments/index.ts';
import type { RecordedProgram } from '../../recording/index.ts';
import type { SavedState, Session } from './session.ts';
import { asLightcone } from './user-code.ts';
import { abortable } from './waiting.ts';

/** `continue` may go on from the current or a kept state. `rebuild` begins with the first state, and `restart` also with new processes. */
export type Effort = 'continue' | 'rebuild' | 'restart';
type Failures = { readonly [name: string]: string };

/** The seeds before it are those of `prepare`, of an experiment and of its twin. */
const FIRST_STUB_SEED = 3;
/** With `MOST_KEPT_BYTES`, this bounds the memory of each worker. The least recently used states are dropped first. */
const MOST_KEPT_STATES = 200;
const MOST_KEPT_BYTES = 256 * 2 ** 20;
/** The times in a kept state fall behind the clock. Its age counts from the first replayed request. */
const LONGEST_KEEP_MS = 300_000;
/** A state is not loaded if one of its logins expires sooner. */
const LOGIN_MARGIN_MS = 60_000;
/** One stale state may be due to an expired code. A second suggests that the processes keep state in memory. */
const MOST_STALE_STATES = 1;

interface Build {
  readonly id: number;
  readonly saved: SavedState;
  readonly progress: ReturnType<RecordedProgram['progressIn']>;
  readonly failures: Failures;
  readonly expiresMs: number;
  /** How long its replay has waited for background work. */
  readonly settleMs: ReadonlyMap<string, number>;
}

export class ReplayedStates {
  /** The time that the background work of each operation needs, as `observe` has seen it. */
  readonly settleMs = new Map<string, number>();
  /** The current state stems from a kept state, so the memory of the processes may not fit it, and a code in it may have expired. */
  isLoaded = false;
  readonly #session: Session;
  readonly #recorded: RecordedProgram;
  /** The requests that fail on new processes too. */
  readonly #broken = new Set<string>();
  /** A second replay has failed on the same processes, as with a rate limit or a cache in their memory. */
  #needsRestarts = false;
  /** By the keys of their states. The least recently used come first. */
  readonly #kept = new Map<string, Build>();
  /** `startCount` is that of the deployment when the build was entered, and `replaced` was kept for its state until then. */
  #current: { readonly build: Build; readonly startCount: number; readonly replaced: Build | undefined } | undefined;
  #buildCount = 0;
  #staleCount = 0;

  constructor(session: Session, recorded: RecordedProgram) {
    this.#session = session;
    this.#recorded = recorded;
  }

  observe({ prefix, calls }: Experiment): void {
    for (const { operation, settleMs } of [...prefix, ...calls])
      this.settleMs.set(operation, Math.max(settleMs, this.settleMs.get(operation) ?? 0));
  }

  /** Goes on from where the program is. */
  replay(start: StartingState): Promise<Failures> {
    const { test, waiting, deployment, outside, signal, frontUrl: url } = this.#session;
    const settle = async (name: string): Promise<void> => {
      await waiting.sleep(this.settleMs.get(name) ?? 0, () => deployment.tap.isDrained);
      await deployment.start();
      // A state without some requests may need many others again. Their jobs run together at its end.
      if ((this.settleMs.has(name) || start.before === null) && start.without.length === 0) await this.#session.time.drain();
    };
    const context = {
      url,
      mail: test.mail.mailbox,
      calls: () => test.mail.calls,
      settle: (name: string) => asLightcone(() => settle(name)),
      sleep: (ms: number) => asLightcone(() => waiting.sleep(ms)),
    };
    outside.beginExperiment(test.state, FIRST_STUB_SEED + 1 + this.#recorded.names.indexOf(start.before ?? ''));
    return abortable(
      test.run(() => this.#recorded.replayTo(start, test.state, context)),
      signal,
    );
  }

  /** A request has failed on a state, and worked after a whole replay. */
  noteStaleState(): void {
    this.#staleCount++;
    this.#kept.clear();
  }

  forget(): void {
    this.#kept.clear();
    this.#current = undefined;
  }

  #isUsable({ saved, progress, settleMs }: Build): boolean {
    const mayLackJob = (name: string): boolean =>
      (this.settleMs.get(name) ?? 0) > Math.max(settleMs.get(name) ?? 0, this.#session.waiting.quietMs);
    return !saved.isOutdated() && ![...progress.statuses.keys()].some(mayLackJob);
  }

  /** A replay has shown that the replaced build was sound. It is kept again, so that its serial runs hold. False: there is none. */
  keepReplacedBuild(start: StartingState | undefined): boolean {
    const replaced = this.#current?.replaced;
    if (replaced !== undefined) this.#kept.set(keyOfStart(start), replaced);
    return replaced !== undefined;
  }

  /** Drops the states that are outdated or beyond the limits. Returns the `keptBuilds` of a reply. */
  pruneBuilds(): ReadonlyMap<string, number> {
    let bytes = 0;
    for (const [index, [key, build]] of [...this.#kept].reverse().entries()) {
      const fits = index < MOST_KEPT_STATES && bytes + build.saved.bytes <= MOST_KEPT_BYTES;
      if (fits && Date.now() < build.expiresMs && this.#isUsable(build)) bytes += build.saved.bytes;
      else this.#kept.delete(key);
    }
    return new Map([...this.#kept].map(([key, { id }]) => [key, id]));
  }

  /** Brings the program into the build that leaves the fewest requests to replay. Undefined if there is none, or if that has failed. */
  async #enterNearest(start: StartingState): Promise<Build | undefined> {
    const live = this.#current?.startCount === this.#session.deployment.startCount ? this.#current.build : undefined;
    const [nearest] = [this.#kept.get(keyOfStart(start)), live, ...this.#kept.values()]
      .flatMap((build) => (build?.progress.canReach(start) && this.#isUsable(build) ? build : []))
      .sort((a, b) => b.progress.statuses.size - a.progress.statuses.size);
    this.isLoaded ||= nearest !== live;
    return nearest !== undefined && (await (nearest === live ? this.#session.restore() : nearest.saved.load())) ? nearest : undefined;
  }

  #use(start: StartingState | undefined, build: Build): Failures {
    const { startCount, tap } = this.#session.deployment;
    this.#current = { build, startCount, replaced: this.#kept.get(keyOfStart(start)) };
    this.#kept.delete(keyOfStart(start));
    // The trial of a remedy has to see the replayed requests.
    if (start !== undefined && tap.patcher === null && this.#staleCount <= MOST_STALE_STATES) this.#kept.set(keyOfStart(start), build);
    return build.failures;
  }

  /** Afterwards `Session.restore` returns to `start`. Undefined is the state after `prepare`. */
  async moveTo(start: StartingState | undefined, least: Effort): Promise<Failures> {
    const session = this.#session;
    const base = least === 'continue' && start !== undefined ? await this.#enterNearest(start) : undefined;
    const goesOn = base !== undefined;
    if (goesOn && base === this.#kept.get(keyOfStart(start))) return this.#use(start, base);
    this.isLoaded &&= goesOn;
    const restarts =
      !goesOn && (least === 'restart' || this.#needsRestarts || (await session.deployment.fileStates.needsRestartToRewind()));
    if (!goesOn) await session.rewind(restarts);
    const keepUntilMs = base?.expiresMs ?? Date.now() + LONGEST_KEEP_MS;
    const failures = start === undefined ? {} : await this.replay(start);
    const unexpected = Object.keys(failures).filter((name) => !this.#broken.has(name));
    // What follows a broken request may well fail too.
    if (unexpected.length > 0 && !restarts && (this.#broken.size === 0 || this.isLoaded)) {
      const again = await this.moveTo(start, goesOn ? 'rebuild' : 'restart');
      this.#needsRestarts ||= !goesOn && this.#broken.size === 0;
      if (goesOn && unexpected.some((name) => !this.#broken.has(name))) this.noteStaleState();
      return again;
    }
    for (const name of unexpected) this.#broken.add(name);
    await session.time.drain();
    const id = this.#buildCount++;
    const saved = await session.checkpoint(id, [...this.pruneBuilds().values()]);
    const { state, logins } = session.test;
    const expiresMs = Math.min(keepUntilMs, (logins?.expiresMs ?? Number.POSITIVE_INFINITY) - LOGIN_MARGIN_MS);
    const progress = this.#recorded.progressIn(state);
    return this.#use(start, { id, saved, progress, failures, expiresMs, settleMs: new Map(this.settleMs) });
  }
}
