/**
 * The models by name: registers, key-value stores, counters and mutexes here, collections in collections.ts. What a model is
 * stands in model.ts.
 */
import { LightconeError } from '../../base/core/index.ts';
import { FAIL, type History, NONE, OK } from '../trace/index.ts';
import { priorityQueue, queue, set, stack } from './collections.ts';
import { type Domain, memoized } from './domain.ts';
import { appending, growsInto } from './growth.ts';
import { CAS, DIFFERS, ILLEGAL, type Model, pick, read, registerStep, type Translator, UPDATE, update, WRITE } from './model.ts';

/** The answer of a comparison that failed: `ok` with false, or `fail` without an error code (an error code means that nobody compared). */
function comparisonFailed(history: History, row: number): boolean {
  const status = history.status[row];
  if (status === OK) return history.values[history.result[row] as number] === false;
  return status === FAIL && (history.code?.[row] ?? NONE) === NONE;
}

const remove: Translator = (history, row, out) => {
  out.kind = WRITE;
  out.a = 0;
  return history.status[row] !== FAIL;
};

const cas: Translator = (history, row, out) => {
  out.a = Math.max(0, history.expected[row] as number);
  out.b = Math.max(0, history.argument[row] as number);
  out.kind = comparisonFailed(history, row) ? DIFFERS : CAS;
  return out.kind === DIFFERS || history.status[row] !== FAIL;
};

function registerModel(name: string, translators: { readonly [f: string]: Translator }): Model {
  return {
    name,
    functions: Object.keys(translators),
    machine: (domain, initial) => ({
      initial: domain.find(initial),
      registers: true,
      perArgument: false,
      translator: pick(name, translators),
      step: registerStep,
    }),
  };
}

const register = registerModel('register', { read, write: update(WRITE) });
const casRegister = registerModel('cas-register', { read, write: update(WRITE), cas });

const kvFunctions = { get: read, put: update(WRITE), delete: remove, cas, append: update(UPDATE), read, write: update(WRITE) };

const kv: Model = {
  name: 'kv',
  functions: Object.keys(kvFunctions),
  machine(domain, initial) {
    const appends = domain.history.functions.includes('append') ? appending(domain) : null;
    return {
      initial: domain.find(initial),
      registers: appends === null,
      ...(appends === null ? {} : { growth: appends.growth, grows: (state, a) => growsInto(domain.value(state), domain.value(a)) }),
      perArgument: false,
      translator: pick('kv', kvFunctions),
      show: (state) => domain.value(state),
      step: (state, kind, a, b) => (kind === UPDATE && appends !== null ? appends.append(state, a) : registerStep(state, kind, a, b)),
    };
  },
};

/** The amount as the index of an integer value; `sign` -1 for decrements. */
function amount(domain: Domain, sign: number): Translator {
  const known = new Map<number, number>();
  return (history, row, out) => {
    const argument = history.argument[row] as number;
    let by = known.get(argument);
    if (by === undefined) {
      by = domain.intern(sign * (argument === NONE || argument === 0 ? 1 : domain.integer(argument, 'a counter')));
      known.set(argument, by);
    }
    out.kind = UPDATE;
    out.a = by;
    return history.status[row] !== FAIL;
  };
}

const counter: Model = {
  name: 'counter',
  functions: ['increment', 'decrement', 'add', 'read', 'get'],
  machine(domain, initial) {
    const start = initial === null ? 0 : initial;
    const plus = memoized(domain, (state, a) => domain.intern((domain.value(state) as number) + (domain.value(a) as number)));
    const machine = domain.intern(start);
    domain.integer(machine, 'the initial value of a counter');
    const up = amount(domain, 1);
    return {
      initial: machine,
      registers: false,
      counts: true,
      perArgument: false,
      translator: pick('counter', { increment: up, add: up, decrement: amount(domain, -1), read, get: read }),
      show: (state) => domain.value(state),
      step: (state, kind, a) => (kind === UPDATE ? plus(state, a) : state === a ? state : ILLEGAL),
    };
  },
};

/** Who holds a lock: the process, or the client of which it is known that it went on as another process. */
function holders({ wording }: History): (process: number) => number {
  if (wording === undefined) return (process) => process;
  const first = new Map<string, number>();
  for (const [process, client] of wording.clients.entries()) if (!first.has(client)) first.set(client, process);
  return (process) => first.get(wording.clients[process] as string) as number;
}

/** Held by nobody is state 0, held by process p is p + 1: acquire and release are compare-and-set. */
const mutex: Model = {
  name: 'mutex',
  functions: ['acquire', 'release'],
  machine: (domain) => {
    const holder = holders(domain.history);
    const move =
      (acquire: boolean): Translator =>
      (history, row, out) => {
        const held = holder(history.process[row] as number) + 1;
        out.kind = CAS;
        out.a = acquire ? 0 : held;
        out.b = acquire ? held : 0;
        return history.status[row] !== FAIL;
      };
    const translator = pick('mutex', { acquire: move(true), release: move(false) });
    return { initial: 0, registers: true, perArgument: false, translator, step: registerStep };
  },
};

export const models = {
  register,
  'cas-register': casRegister,
  kv,
  counter,
  set,
  queue,
  stack,
  'priority-queue': priorityQueue,
  mutex,
} as const satisfies Record<string, Model>;

export type ModelName = keyof typeof models;

/** The model of that name; LC_USAGE when there is none. */
export function modelNamed(name: string): Model {
  if (Object.hasOwn(models, name)) return models[name as ModelName];
  throw new LightconeError('LC_USAGE', `there is no model "${name}"; models are ${Object.keys(models).join(', ')}`, { model: name });
}

/** The first model that has all operations of the history; LC_HISTORY_OPERATION when none has. */
export function fittingModel(history: History): Model {
  if (readsLists(history)) return set;
  const used = history.functions;
  const fitting = Object.values(models).find((model: Model) => used.every((f) => model.functions.includes(f)));
  if (fitting) return fitting;
  const sentence = `no model has all of the operations ${used.map((f) => `"${f}"`).join(', ')}`;
  throw new LightconeError('LC_HISTORY_OPERATION', sentence, { functions: used });
}

/** `add` and `read` are a counter's or a set's: a set is read as a list. */
function readsLists(history: History): boolean {
  if (!history.functions.includes('add') || !history.functions.every((f) => set.functions.includes(f))) return false;
  const read = history.functions.indexOf('read');
  let reads = 0;
  for (let row = 0; row < history.count; row++) {
    const result = history.result[row] as number;
    if (history.f[row] !== read || result === NONE) continue;
    if (!Array.isArray(history.values[result])) return false;
    reads++;
  }
  return reads > 0;
}
