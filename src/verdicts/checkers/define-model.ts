/**
 * A model of one's own: a step function over plain values. The step never sees an answer: it says what the operation does and
 * what it would answer, and the search compares. So an operation that never returned needs no answer. Where several outcomes are
 * possible, the search carries the set of all states that the answers so far allow.
 */
import {
  checkFields,
  equalValues,
  getOrCreate,
  LightconeError,
  type OptionFields,
  synchronous,
  throwIfError,
  type Value,
} from '../../base/core/index.ts';
import { checkValue, FAIL, type History, INFO, NONE, NotAValue, showInput } from '../trace/index.ts';
import { type Domain, memoized, STATES_MAX } from './domain.ts';
import { ILLEGAL, type Machine, type Model, OWN, OWN_READ } from './model.ts';
import { showValue } from './story.ts';

/** The operation of a client. */
export interface Asked {
  readonly f: string;
  /** The key. It is present only with `acrossKeys`; otherwise each key has a separate state. */
  readonly key?: Value;
  /** The argument. Absent if the operation has none. */
  readonly value?: Value;
}

/** A possible outcome of an operation. */
export interface Step<S> {
  /** The next state. If omitted, the state does not change. */
  readonly state?: S | undefined;
  /** The answer that the client must get; null for none. If omitted, any answer is correct. */
  readonly answer?: Value | undefined;
}

/** The type of all states, inferred from the initial one. 0 is a number; null or an empty list can become anything. */
export type StateOf<S> = [S] extends [null]
  ? Value
  : [S] extends [number]
    ? number
    : [S] extends [string]
      ? string
      : [S] extends [boolean]
        ? boolean
        : [S] extends [readonly never[]]
          ? readonly Value[]
          : [keyof S] extends [never]
            ? { readonly [key: string]: Value }
            : S;

export interface ModelDefinition<S, A = Asked> {
  /** The name of the model in reports. */
  readonly name?: string;
  /** The state before the first operation. */
  readonly initial: S;
  /**
   * Returns the outcome of the operation in this state: `{ state, answer }`. A list means that any of these outcomes is
   * possible. An empty list means that the operation is impossible in this state. Never change a state in place.
   */
  readonly step: (state: StateOf<S>, operation: A) => Step<StateOf<S>> | readonly Step<StateOf<S>>[];
  /** One state for all keys; the step then gets the key. By default each key has a separate state, which is much faster to check. */
  readonly acrossKeys?: boolean;
}

const MODEL_FIELDS: OptionFields<ModelDefinition<Value>> = {
  name: 'warn',
  initial: { otherNames: ['init', 'initialState'] },
  step: 'refuse',
  acrossKeys: 'refuse',
};

/**
 * Defines a model for `checkOperations`, `checkLinearizability` and your own workloads: an initial state, and a step that returns
 * the next state and the answer that the client must get.
 *
 * @example
 * ```ts
 * import { checkOperations, defineModel } from 'lightcone';
 *
 * const tickets = defineModel({ initial: 1, step: (next) => ({ state: next + 1, answer: next }) });
 * const first = { client: 1, f: 'take', answer: 1, from: 0, to: 5 };
 * const second = { client: 2, f: 'take', answer: 1, from: 2, to: 7 };
 * checkOperations([first, second], { model: tickets }).verdict; // 'violation'
 * ```
 */
export function defineModel<S extends Value, A = Asked>(definition: ModelDefinition<S, A>): Model {
  checkFields('defineModel', definition, MODEL_FIELDS);
  const { name = 'your model', initial, step, acrossKeys = false } = definition;
  if (typeof step !== 'function')
    throw new LightconeError('LC_USAGE', 'a model needs a `step`: (state, { f, value }) => ({ state, answer })');
  const wrong = wrongValue(initial);
  if (wrong !== null) throw new LightconeError('LC_USAGE', `the initial state of a model ${wrong}`);
  const definitionOf: OwnDefinition = { name, step: step as unknown as OwnDefinition['step'], acrossKeys };
  return {
    name,
    functions: [],
    machine: (domain, given) => new OwnMachine(definitionOf, domain, given ?? initial),
  };
}

interface OwnDefinition {
  readonly name: string;
  readonly step: (state: Value, operation: Asked) => unknown;
  readonly acrossKeys: boolean;
}

/** An operation as the step is told of it, with the answer that was seen. */
interface Told {
  readonly asked: Asked;
  /** The same without its answer. */
  readonly question: number;
  /** `any`: nobody knows it. */
  readonly answer: Value | 'any' | undefined;
  /** The first row that has it. */
  readonly row: number;
}

/** An outcome with its state as a number. */
interface Possible {
  readonly next: number;
  readonly answers: boolean;
  readonly answer: Value;
}

/** What one call of a step costs, in steps of the search. */
const CALL_STEPS = 30;
/** Operations that ask more different things are not looked at as reads: each is tried in every state. */
const QUESTIONS_MAX = 32;

class OwnMachine implements Machine {
  readonly initial: number;
  readonly registers = false;
  readonly perArgument = false;
  readonly acrossKeys: boolean;
  readonly step: Machine['step'];
  readonly #definition: OwnDefinition;
  readonly #domain: Domain;
  readonly #told: Told[] = [];
  readonly #ids = new Map<string, number>();
  readonly #frozen = new Map<number, Value>();
  readonly #possible = new Map<number, readonly Possible[]>();
  /** Functions that have changed no state so far, and what they ask. Reads take effect as soon as they can, which saves most of the search. */
  readonly #reads = new Map<string, Set<number>>();
  readonly #visited = new Set<number>();
  #held = true;
  /** Of the numbers that are remembered here (domain.ts). */
  #generation = 0;

  constructor(definition: OwnDefinition, domain: Domain, initial: Value) {
    this.#definition = definition;
    this.#domain = domain;
    this.acrossKeys = definition.acrossKeys;
    this.initial = domain.sequence([domain.intern(initial)]);
    const next = memoized(domain, (states, told) => this.#next(states, told));
    // Once an assumption was wrong the search is to end soon: it begins anew.
    this.step = (states, _kind, told) => {
      domain.work++;
      return this.#held ? next(states, told) : ILLEGAL;
    };
  }

  readonly translator: Machine['translator'] = (f) => (history, row, out) => {
    if (history.status[row] === FAIL) return false;
    out.kind = OWN;
    out.b = this.#id(f, history, row, -1);
    out.a = history.status[row] === INFO ? out.b : this.#id(f, history, row, out.b);
    return true;
  };

  readonly assume = ({ kind, b }: { readonly kind: Uint8Array; readonly b: Int32Array }): (() => boolean) => {
    if (this.#generation !== this.#domain.generation) {
      for (const remembered of [this.#frozen, this.#possible, this.#visited]) remembered.clear();
      this.#generation = this.#domain.generation;
    }
    this.#visit(this.initial);
    this.#held = true;
    for (let i = 0; i < kind.length; i++) {
      const { f } = (this.#told[b[i] as number] as Told).asked;
      kind[i] = this.#reads.has(f) ? OWN_READ : OWN;
    }
    return () => this.#held;
  };

  /** One number for all operations that ask the same and were answered alike; `question` -1: whatever they were answered. */
  #id(f: string, { argument, expected, result, key, keys }: History, row: number, question: number): number {
    const columns = [argument[row], expected[row], question < 0 ? 'any' : result[row], this.acrossKeys ? key[row] : '', f];
    const name = columns.join();
    const known = this.#ids.get(name);
    if (known !== undefined) return known;
    const id = this.#told.length;
    this.#ids.set(name, id);
    if (question >= 0) {
      const { asked } = this.#told[question] as Told;
      this.#told.push({ asked, question, row, answer: this.#valueAt(result[row] as number) });
      return id;
    }
    const [given, wanted] = [this.#valueAt(argument[row] as number), this.#valueAt(expected[row] as number)];
    const value = wanted === undefined ? given : [wanted, given as Value];
    const own = this.acrossKeys && key[row] !== NONE ? { key: frozen(keys[key[row] as number] as Value) } : {};
    this.#told.push({ asked: { f, ...own, ...(value === undefined ? {} : { value }) }, question: id, row, answer: 'any' });
    this.#reads.set(f, (this.#reads.get(f) ?? new Set()).add(id));
    return id;
  }

  /** A value that the step cannot change. */
  #valueAt(id: number): Value | undefined {
    if (id === NONE) return undefined;
    return getOrCreate(this.#frozen, id, () => frozen(this.#domain.value(id)));
  }

  /** All states that one of `states` can become, where the answer is the one that was seen. */
  #next(states: number, id: number): number {
    const told = this.#told[id] as Told;
    const next = new Set<number>();
    for (const state of this.#domain.items(states))
      for (const possible of this.#possibleIn(state, told.question)) if (this.#fits(possible, told)) next.add(possible.next);
    if (next.size === 0) return ILLEGAL;
    const all = this.#domain.sequence([...next].sort((x, y) => x - y));
    this.#visit(all);
    return all;
  }

  /** Looks at a new state: what changes it is no read. */
  #visit(states: number): void {
    if (this.#visited.has(states)) return;
    this.#visited.add(states);
    const [state = 0, ...others] = this.#domain.items(states);
    for (const [f, questions] of this.#reads) {
      // Of several states a read leaves those that answer like that.
      if (others.length === 0 && questions.size <= QUESTIONS_MAX && ![...questions].some((id) => this.#changes(state, id))) continue;
      this.#reads.delete(f);
      this.#held = false;
    }
  }

  #changes(state: number, question: number): boolean {
    try {
      return this.#possibleIn(state, question).some(({ next }) => next !== state);
    } catch {
      // It may never be asked in this state.
      return true;
    }
  }

  #fits({ answers, answer }: Possible, told: Told): boolean {
    if (told.answer === 'any' || !answers) return true;
    if (told.answer !== undefined) return equalValues(answer, told.answer);
    const sentence = `${this.#definition.name} answers ${told.asked.f}, and the operation has no recorded answer: give what came back (\`answer\`, of a client of a system \`value\`), null for nothing`;
    throw new LightconeError('LC_HISTORY_OPERATION', sentence, { row: told.row });
  }

  #possibleIn(state: number, question: number): readonly Possible[] {
    const name = question * STATES_MAX + state;
    const known = this.#possible.get(name);
    if (known !== undefined) return known;
    const domain = this.#domain;
    const before = domain.bytesMade;
    const possible = stepsOf(this.#definition, this.#valueAt(state) as Value, this.#told[question] as Told).map((step) => ({
      next: 'state' in step ? domain.intern(step.state ?? null) : state,
      answers: 'answer' in step,
      answer: step.answer ?? null,
    }));
    this.#possible.set(name, possible);
    domain.bytesMade += 100;
    domain.work += CALL_STEPS + Math.floor((domain.bytesMade - before) / 16);
    return possible;
  }
}

/** What the caller's step says, checked. */
function stepsOf({ name, step }: OwnDefinition, state: Value, { asked, row }: Told): readonly Step<Value>[] {
  const refuse = (what: string, cause?: unknown): never => {
    const question = `${asked.f}${asked.value === undefined ? '' : ` ${showValue(asked.value)}`}`;
    throw new LightconeError(
      'LC_HISTORY_OPERATION',
      `${name}: the step for ${question} in the state ${showValue(state)} ${what}`,
      { row },
      cause,
    );
  };
  let given: unknown;
  try {
    given = throwIfError(step(state, asked));
    if (Array.isArray(given)) given.forEach(throwIfError);
  } catch (error) {
    const said = error instanceof Error ? error.message : String(error);
    const inPlace = error instanceof TypeError && /extensible|read.only|delete/.test(said);
    refuse(`failed: ${said}${inPlace ? '; a state is never changed in place, return a new one' : ''}`, error);
  }
  const steps: readonly unknown[] = Array.isArray(given) ? given : [given];
  for (const one of steps) synchronous(one, `the \`step\` of ${name}`);
  for (const one of steps) {
    const fields = one !== null && typeof one === 'object' ? Object.keys(one) : null;
    if (fields?.every((field) => field === 'state' || field === 'answer') !== true)
      refuse(`must return { state, answer }, or a list of these, not ${one === undefined ? 'nothing' : showInput(one)}`);
    for (const [field, value] of Object.entries(one as Step<Value>)) {
      const wrong = value === undefined ? null : wrongValue(value);
      if (wrong !== null) refuse(`returned \`${field}\`, which ${wrong}`);
    }
  }
  return steps as readonly Step<Value>[];
}

const MAX_DEPTH = 60;

/** Why something is no value, as the end of a sentence; null: it is one. */
function wrongValue(value: unknown): string | null {
  try {
    checkValue(value, MAX_DEPTH);
    return null;
  } catch (error) {
    if (error instanceof NotAValue) return error.message;
    throw error;
  }
}

/** A copy that nobody can change. */
function frozen(value: Value): Value {
  if (value === null || typeof value !== 'object') return value;
  if (value instanceof Uint8Array) return value.slice();
  if (Array.isArray(value)) return Object.freeze(value.map((item: Value) => frozen(item)));
  return Object.freeze(Object.fromEntries(Object.entries(value).map(([name, item]) => [name, frozen(item as Value)])));
}
