/** The project's tests as a runner of experiments. What it can do depends on where the current request is raced. */
import { type Ability, type ExperimentReply, type ExperimentRequest, LostStart, type Timing, type Work } from '../../experiments/index.ts';
import type { ComparedRunner } from '../compare.ts';
import { RealRunner } from '../run/runner.ts';
import type { TestOperation } from './selection.ts';
import type { TestSession } from './test-session.ts';
import type { TestStates } from './test-states.ts';

export class TestsRunner implements ComparedRunner {
  readonly isRealTime = true;
  readonly instanceNames: readonly string[];
  readonly timing: Timing;
  readonly observations = { hasGotPage: false };
  onOutcome: ComparedRunner['onOutcome'] = () => undefined;
  readonly #session: TestSession;
  readonly #states: TestStates;
  readonly #operations: readonly TestOperation[];
  /** Describes the services while no test is paused. */
  readonly #ofServices: RealRunner;

  /** `startMs` is the date before `setup`. */
  constructor(session: TestSession, states: TestStates, operations: readonly TestOperation[], startMs: number) {
    this.#session = session;
    this.#states = states;
    this.#operations = operations;
    this.#ofServices = new RealRunner(session, startMs);
    this.instanceNames = this.#ofServices.instanceNames;
    const longWaitMs = (): number => this.#current.timing.longWaitMs;
    this.timing = Object.defineProperty({ ...this.#ofServices.timing }, 'longWaitMs', { get: longWaitMs });
  }

  get #current(): RealRunner {
    return this.#states.current?.runner ?? this.#ofServices;
  }

  get #isInProcess(): boolean {
    return this.#states.current?.isInProcess === true;
  }

  /** A broken connection may end the test's process too. */
  get abilities(): readonly Ability[] {
    return this.#current.abilities.filter((ability) => !this.#isInProcess || !['kill', 'reset', 'fail'].includes(ability));
  }

  get frontCount(): number {
    return this.#current.frontCount;
  }

  get hasSeveralInstances(): boolean {
    return !this.#isInProcess && this.#current.hasSeveralInstances;
  }

  get servesInTurn(): boolean {
    return this.#current.servesInTurn;
  }

  /** The experiment without operations, which learns the routine, runs in the first state that can be reached. */
  async #reply(request: ExperimentRequest): Promise<ExperimentReply | LostStart> {
    const { start } = request.experiment;
    let lost = new LostStart('no test sends it');
    for (const operation of this.#operations.filter(({ name }) => start === undefined || name === start.before)) {
      try {
        return await this.#states.reply(operation, request);
      } catch (error) {
        if (!(error instanceof LostStart)) throw error;
        lost = error;
      }
    }
    return lost;
  }

  async run(work: Work<void>, goesOn: () => boolean): Promise<void> {
    for (let next = work.next(); !next.done; ) {
      const reply = await this.#reply(next.value).finally(this.#session.deployment.checkResources);
      if (reply instanceof LostStart) next = work.throw(reply);
      else {
        this.observations.hasGotPage ||= this.#current.observations.hasGotPage;
        if (reply.outcome !== null) this.onOutcome(next.value.experiment, reply.outcome);
        next = work.next(reply);
      }
      if (!goesOn()) return;
    }
  }

  async linger(): Promise<void> {
    await this.#states.current?.runner.linger();
  }
}
