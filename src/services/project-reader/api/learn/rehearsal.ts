/** Runs the fixtures as `prepare` will, with new accounts. A fixture may have worked during learning only because of an earlier request. */
import { listRoots } from '../workflow/expressions.ts';
import type { Answer } from '../workflow/interpreter.ts';
import type { Call, Fixture, Operation, Step } from '../workflow/workflow.ts';
import { isConflict } from './complaints.ts';
import { type LearnedFixture, SPARE, type Trial } from './trial.ts';

const MAX_ENABLERS = 8;

export class Rehearsal {
  readonly fixtures: Fixture[] = [];
  /** The fixtures that cannot be made, and the answer that shows it. */
  readonly failures = new Map<string, Answer>();
  readonly #trial: Trial;
  readonly #operations: readonly Operation[];
  readonly #learnedState: { readonly [name: string]: unknown };
  readonly #canMakeSpare: boolean;
  readonly #visited = new Set<string>();

  /** `operations` are in the order in which they were learned. */
  constructor(trial: Trial, operations: readonly Operation[], canMakeSpare: boolean) {
    this.#trial = trial;
    this.#operations = operations;
    this.#canMakeSpare = canMakeSpare;
    this.#learnedState = trial.interpreter.state;
    trial.interpreter.state = {};
  }

  /** Whether one operation destroys the fixture or what it belongs to, while another needs it. */
  #wantsPair({ name, kind, steps }: LearnedFixture): boolean {
    const trial = this.#trial;
    if (kind !== 'resource' && (name !== SPARE || !this.#canMakeSpare)) return false;
    if (!this.#operations.some(({ call, destroys }) => !destroys && trial.listNeeded(call).includes(name))) return false;
    const lastTarget = (call: Call) => listRoots(call.target).at(-1) ?? listRoots(call.body).at(-1);
    const isDestroyed = ({ call, destroys }: Operation) =>
      destroys && (name === SPARE ? trial.listNeeded(call).includes(name) : lastTarget(call) === name);
    return this.#operations.some(isDestroyed) || listRoots(steps).some((root) => trial.interpreter.pairs.has(root));
  }

  #run(steps: readonly Step[], copy: 0 | 1): Promise<Answer | null> {
    return this.#trial.interpreter.run(steps, { ...this.#trial.createScope(), copy });
  }

  /** Looks for a request that has to come first, such as filling the cart before the order. Returns the steps with it, or null. */
  async #findEnabler({ name, steps, owner }: LearnedFixture): Promise<Step[] | null> {
    const trial = this.#trial;
    const own = steps.flatMap((step) => (step.kind === 'call' ? JSON.stringify(step.call.target) + step.call.method : []));
    const candidates = this.#operations.filter(({ call, destroys }) => {
      const needed = trial.listNeeded(call);
      return (
        !destroys &&
        call.method !== 'GET' &&
        !needed.includes(name) &&
        !needed.includes(SPARE) &&
        !own.includes(JSON.stringify(call.target) + call.method)
      );
    });
    const shared = trial.listNeeded(steps);
    const relevance = ({ call }: Operation) =>
      listRoots({ ...call, actor: null }).filter((root) => shared.includes(root)).length +
      Number(call.actor?.root === owner) +
      Number(/cart|basket/.test(JSON.stringify(call.target)));
    for (const { call } of candidates.sort((a, b) => relevance(b) - relevance(a)).slice(0, MAX_ENABLERS)) {
      if ((await this.makeAll(call)) !== null) continue;
      const enabled: Step[] = [{ kind: 'call', call, captures: [] }, ...steps];
      if ((await this.#run(enabled, 1)) === null) return enabled;
    }
    return null;
  }

  /** Learning has left its traces: what can exist only once is there already, and a seeded account may have another password. */
  #isSpoiledByLearning({ name, kind, steps }: LearnedFixture, failure: Answer): boolean {
    if (this.#learnedState[name] === undefined) return false;
    if (kind === 'account') return steps.every((step) => step.kind !== 'register' && step.kind !== 'call');
    return kind === 'lookup' || isConflict(failure) || (!this.#canMakeSpare && failure.status === 401);
  }

  async #make(fixture: LearnedFixture): Promise<void> {
    const { interpreter } = this.#trial;
    const { name } = fixture;
    const waitedMs = interpreter.waitedMs;
    let { steps } = fixture;
    let failure = await this.#run(steps, 1);
    if (failure !== null && this.#isSpoiledByLearning(fixture, failure)) {
      interpreter.state[name] = this.#learnedState[name];
      return void this.fixtures.push({ name, steps, isPair: false });
    }
    const enabled = failure !== null && fixture.kind === 'resource' ? await this.#findEnabler(fixture) : null;
    if (enabled !== null) [steps, failure] = [enabled, null];
    if (failure !== null) return void this.failures.set(name, failure);
    const made = interpreter.state[name];
    if (this.#wantsPair({ ...fixture, steps })) {
      interpreter.pairs.add(name);
      interpreter.state[name] = [undefined, made];
      if ((await this.#run(steps, 0)) !== null) interpreter.pairs.delete(name);
      if (!interpreter.pairs.has(name)) interpreter.state[name] = made;
    }
    const ms = interpreter.waitedMs - waitedMs;
    this.fixtures.push({ name, steps: ms === 0 ? steps : [{ kind: 'sleep', ms }, ...steps], isPair: interpreter.pairs.has(name) });
  }

  /** Makes the fixtures that the data needs. Returns the name of one that cannot be made, or null. */
  async makeAll(data: unknown): Promise<string | null> {
    for (const name of this.#trial.listNeeded(data)) {
      const fixture = this.#trial.fixtures.get(name);
      const isNew = !this.#visited.has(name);
      this.#visited.add(name);
      if (isNew && fixture !== undefined) await this.#make(fixture);
      if (!this.fixtures.some((made) => made.name === name)) return name;
    }
    return null;
  }
}
