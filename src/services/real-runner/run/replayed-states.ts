/** Reaches the starting states of a recording by replaying its requests. */
import type { Experiment, StartingState } from '../../experiments/index.ts';
import type { RecordedProgram } from '../../recording/index.ts';
import type { Session } from './session.ts';
import type { Effort, StartingStates } from './starting-states.ts';
import { asLightcone } from './user-code.ts';
import { abortable } from './waiting.ts';

type Failures = { readonly [name: string]: string };

/** The seeds before it are those of `prepare`, of an experiment and of its twin. */
const FIRST_STUB_SEED = 3;

export class ReplayedStates implements StartingStates {
  readonly settleMs = new Map<string, number>();
  readonly #session: Session;
  readonly #recorded: RecordedProgram;
  /** The requests that fail on new processes too. */
  readonly #broken = new Set<string>();
  /** A second replay has failed on the same processes, as with a rate limit or a cache in their memory. */
  #needsRestarts = false;

  constructor(session: Session, recorded: RecordedProgram) {
    this.#session = session;
    this.#recorded = recorded;
  }

  observe({ prefix, calls }: Experiment): void {
    for (const { operation, settleMs } of [...prefix, ...calls]) this.settleMs.set(operation, settleMs);
  }

  /** Goes on from where the program is. */
  replay(start: StartingState): Promise<Failures> {
    const { test, waiting, deployment, outside, signal, frontUrl: url } = this.#session;
    const settle = async (name: string): Promise<void> => {
      await waiting.sleep(this.settleMs.get(name) ?? 0, () => deployment.tap.isDrained);
      await deployment.start();
      // A state without some requests may need many others again. Their jobs run together at its end.
      if (this.settleMs.has(name) && start.without.length === 0) await waiting.drain();
    };
    const context = {
      url,
      mail: test.mail.mailbox,
      settle: (name: string) => asLightcone(() => settle(name)),
      sleep: (ms: number) => asLightcone(() => waiting.sleep(ms)),
    };
    outside.beginExperiment(test.state, FIRST_STUB_SEED + 1 + this.#recorded.names.indexOf(start.before ?? ''));
    return abortable(
      test.run(() => this.#recorded.replayTo(start, test.state, context)),
      signal,
    );
  }

  async moveTo(start: StartingState | undefined, least: Effort): Promise<Failures> {
    const session = this.#session;
    const goesOn =
      least === 'continue' && start !== undefined && this.#recorded.canReach(session.test.state, start) && (await session.restore());
    const restarts =
      !goesOn && (least === 'restart' || this.#needsRestarts || (await session.deployment.fileStates.needsRestartToRewind()));
    if (!goesOn) await session.rewind(restarts);
    const failures = start === undefined ? {} : await this.replay(start);
    const unexpected = Object.keys(failures).filter((name) => !this.#broken.has(name));
    // What follows a broken request may well fail too.
    if (unexpected.length > 0 && !restarts && this.#broken.size === 0) {
      const again = await this.moveTo(start, goesOn ? 'rebuild' : 'restart');
      this.#needsRestarts ||= !goesOn && this.#broken.size === 0;
      return again;
    }
    for (const name of unexpected) this.#broken.add(name);
    await session.waiting.drain();
    await session.checkpoint();
    return failures;
  }
}
