/**
 * A workload of the caller: the operations of the clients, and the model that checks the answers. It is seeded like the
 * built-in ones, so the same seed and the same answers give the same operations.
 */
import { checkFields, LightconeError, type OptionFields, type Random, synchronous, type Value } from '../../base/core/index.ts';
import { finalKeys, keyName, Questions } from './questions.ts';
import type { Operation, Specification, WorkloadKind, WorkloadOptions } from './workload.ts';

/** The values from which a client builds its next operation. */
export interface Asking {
  /** Number of the client, from 0. */
  readonly client: number;
  readonly random: Random;
  /** A number that no other operation of the run gets. */
  readonly unique: () => number;
  /** One of the scenario's keys: k0, k1, ... */
  readonly key: () => string;
  /** True with the probability of the scenario's share of reads. */
  readonly reads: () => boolean;
}

export interface WorkloadDefinition {
  /** The name in scenarios: `workload: { kind: name }`. */
  readonly name: string;
  readonly about?: string;
  /** A model of your own (`defineModel`), or the name of a built-in one. */
  readonly model: string | Specification;
  /** The initial value in the service, if the model does not define it. */
  readonly initial?: Value;
  /** Returns the next operation of a client, or null if it has none now. */
  readonly ask: (asking: Asking) => Operation | null;
  /** The final operations of each client, after all faults are healed. */
  readonly last?: (keys: readonly string[]) => readonly Operation[];
  /** Operations that are sent one after another before all others. They are not checked. */
  readonly setup?: readonly Operation[];
}

const WORKLOAD_FIELDS: OptionFields<WorkloadDefinition> = {
  name: 'refuse',
  about: 'warn',
  model: 'refuse',
  initial: 'refuse',
  ask: 'refuse',
  last: 'refuse',
  setup: 'refuse',
};

class OwnQuestions extends Questions {
  override readonly setup: readonly Operation[];
  readonly #definition: WorkloadDefinition;

  constructor(definition: WorkloadDefinition, options: WorkloadOptions) {
    super(options, definition.name);
    this.#definition = definition;
    this.setup = definition.setup ?? [];
  }

  next(client: number): Operation | null {
    const random = this.random(client);
    const operation = this.#definition.ask({
      client,
      random,
      unique: () => this.unique(client),
      key: () => keyName(random.below(this.options.keys)),
      reads: () => this.reads(client),
    });
    return synchronous(operation, `\`ask\` of the workload ${this.#definition.name}`);
  }

  protected override finals(client: number): readonly Operation[] {
    const keys = finalKeys(this.options.keys, client, this.options.clients).map(keyName);
    return synchronous(this.#definition.last?.(keys), `\`last\` of the workload ${this.#definition.name}`) ?? [];
  }
}

/**
 * Defines what clients ask and the model that checks the answers, for `workloads` of `defineSystem`. Throws LC_USAGE if `name`,
 * `model` or `ask` is missing.
 *
 * @example
 * ```ts
 * import { defineModel, defineWorkload } from 'lightcone';
 *
 * export const tickets = defineWorkload({
 *   name: 'tickets',
 *   model: defineModel({ initial: 1, step: (next) => ({ state: next + 1, answer: next }) }),
 *   ask: () => ({ f: 'take' }),
 * });
 * ```
 */
export function defineWorkload(definition: WorkloadDefinition): WorkloadKind {
  checkFields('defineWorkload', definition, WORKLOAD_FIELDS);
  const { name, about = '', model, initial = null, ask } = definition;
  if (
    typeof name !== 'string' ||
    name === '' ||
    typeof ask !== 'function' ||
    (typeof model !== 'string' && typeof model?.machine !== 'function')
  )
    throw new LightconeError(
      'LC_USAGE',
      'a workload needs a `name`, a `model` (a name, or one made with defineModel) and `ask`, which gives the next operation',
    );
  return {
    name,
    about,
    initial,
    checks: [],
    functions: [],
    ...(typeof model === 'string' ? { model } : { model: model.name, specification: model }),
    generator: (options) => new OwnQuestions(definition, options),
  };
}
