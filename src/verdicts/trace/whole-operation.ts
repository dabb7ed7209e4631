/**
 * Reads records of complete operations, with the times of call and return. Users of Porcupine save
 * `porcupine.Operation` like this, and other programs use field names of their own. Fields are recognised by their
 * names, whatever their case and separators. If an answer is uncertain, the outcome of the operation is unknown.
 */
import type { Value } from '../../base/core/index.ts';
import { etcdOperations } from './etcd-operation.ts';
import { canonicalText } from './interner.ts';
import type { TimeUnit } from './recorded-clock.ts';

export interface WholeOperation {
  readonly client: string;
  readonly f: string;
  readonly key?: Value | undefined;
  readonly argument?: Value | undefined;
  /** The answer. Undefined: there is none in the record. */
  readonly answer?: Value | undefined;
  /** True if the answer says that the key was absent. */
  readonly absent?: boolean;
  /** Why the outcome is unknown; null: it was answered. */
  readonly unknown: string | null;
}

export interface Timed {
  readonly call: Value | undefined;
  readonly end: Value | undefined;
  /** The unit, if the field names contain it, as in `call_ns`. */
  readonly unit: TimeUnit | null;
  readonly operations: readonly WholeOperation[];
  /** The parts of the record that cannot be checked. */
  readonly leftOut: readonly string[];
}

export type Fields = { readonly [name: string]: Value };

const CALL = /^(?:call(?:ed)?|invoked?|invocation|start(?:ed)?|begin|began|from)(?:time|timestamp|ts|at)?/;
const RETURN =
  /^(?:response(?:time|timestamp|ts|at)|(?:return(?:ed)?|completed?|completion|end(?:ed)?|finish(?:ed)?|to)(?:time|timestamp|ts|at)?)/;
const UNIT =
  /^(?:(ns|nanos|nanoseconds|unixnano)|(us|micros|microseconds|unixmicro)|(ms|millis|milliseconds|unixmilli)|(s|secs|seconds|unix))?$/;
const CLIENT = /^(?:client|process|thread|worker|session|user)(?:id|name|number)?$/;
const FUNCTION = /^(?:f|fn|func|function|op|optype|opcode|opname|operation|operationtype|type|kind|action|method|command|cmd)$/;
const KEY = /^(?:key|k|register)$/;
const ARGUMENT = /^(?:value|val|v|arg|argument|new|newvalue|newval|input|inputvalue|inputval|written)$/;
const EXPECTED = /^(?:expected|expect|old|oldvalue|oldval|compare|previous|prev)$/;
const ANSWER = /^(?:output|outputvalue|outputval|result|answer|ret|returnvalue|observed|seen|response)$/;
const FOUND = /^(?:found|exists|exist|present)$/;
const STATUS = /^(?:ok|success|succeeded|status|outcome|state)$/;
const PROBLEM = /^(?:err|error|errormessage|clienterror|timeout|timedout|failed|unknown|pending|indeterminate|partialresponse|persisted)$/;
const FINE = /^(?:ok|success|succeeded|successful|done|completed?|returned|none|nil|null|)$/i;
const NOTHING_THERE = /^err_?no_?key$|not[ _-]?found|no[ _-]?such[ _-]?key/i;

/** Operations by other names. */
const renamed: { readonly [f: string]: string } = {
  set: 'put',
  store: 'put',
  update: 'put',
  upsert: 'put',
  fetch: 'get',
  load: 'get',
  lookup: 'get',
  del: 'delete',
  compareandswap: 'cas',
  compareandset: 'cas',
  compareandexchange: 'cas',
  compareexchange: 'cas',
  cswap: 'cas',
  incr: 'increment',
  inc: 'increment',
  decr: 'decrement',
  dec: 'decrement',
  lock: 'acquire',
  unlock: 'release',
};
/** The numbers of the operations in Porcupine's key-value example, and in the courses that use it. */
const numbered = ['get', 'put', 'append'];

const plain = (name: string): string => name.toLowerCase().replaceAll(/[^a-z]/g, '');
const isFields = (value: Value | undefined): value is Fields =>
  value !== null &&
  typeof value === 'object' &&
  !Array.isArray(value) &&
  !(value instanceof Uint8Array) &&
  !Object.hasOwn(value, '$integer');

function field(fields: Fields, names: RegExp): Value | undefined {
  for (const name in fields) if (names.test(plain(name))) return fields[name];
  return undefined;
}

/** Returns the time in the field whose name begins with one of `names`, and its unit. */
function time(fields: Fields, names: RegExp): { readonly value: Value | undefined; readonly unit: TimeUnit | null } {
  for (const name in fields) {
    const begins = names.exec(plain(name));
    const units = begins === null ? null : UNIT.exec(plain(name).slice(begins[0].length));
    const value = fields[name];
    if (units === null || isFields(value) || Array.isArray(value) || typeof value === 'boolean') continue;
    const at = units.slice(1).findIndex((unit) => unit !== undefined);
    return { value, unit: (['ns', 'us', 'ms', 's'] as const)[at] ?? null };
  }
  return { value: undefined, unit: null };
}

/** Returns null if the record is no complete operation. Returns a sentence if it is an invalid one. */
export function readWholeOperation(record: Fields): Timed | string | null {
  const [call, end] = [time(record, CALL), time(record, RETURN)];
  if (call.value === undefined) return null;
  const timed = { call: call.value, end: end.value, unit: call.unit ?? end.unit };
  const client = field(record, CLIENT);
  // Without a client each operation has one of its own: no order is assumed but that of the times.
  const name = client === undefined || client === null ? '' : typeof client === 'object' ? canonicalText(client) : String(client);
  const input = field(record, /^input$/);
  if (isFields(input)) {
    const etcd = etcdOperations(input, field(record, /^output$/), name);
    if (etcd !== null) return { ...timed, ...etcd };
  }
  const asked = isFields(input) ? input : record;
  const f = functionOf(field(asked, FUNCTION) ?? field(record, FUNCTION));
  if (f === null) return 'what the operation does (`op`, `f`, `type`) is missing';
  const argument = argumentOf(f, asked);
  return {
    ...timed,
    operations: [{ client: name, f, key: field(asked, KEY), argument, ...answerOf(record, isFields(input)) }],
    leftOut: [],
  };
}

function functionOf(given: Value | undefined): string | null {
  if (typeof given === 'number') return numbered[given] === undefined ? String(given) : `${given}:${numbered[given]}`;
  if (typeof given !== 'string' || given === '') return null;
  const name = plain(given);
  return Object.hasOwn(renamed, name) ? (renamed[name] as string) : given.toLowerCase();
}

function argumentOf(f: string, asked: Fields): Value | undefined {
  const argument = field(asked, ARGUMENT);
  if (f !== 'cas') return argument;
  const expected = field(asked, EXPECTED);
  return expected === undefined ? argument : [expected, argument ?? null];
}

function answerOf(record: Fields, hasInput: boolean): Pick<WholeOperation, 'answer' | 'absent' | 'unknown'> {
  const output = field(record, ANSWER);
  const said = isFields(output) ? output : record;
  const unknown = problemOf(record) ?? (said === record ? null : problemOf(said));
  if (unknown !== null && NOTHING_THERE.test(unknown)) return { absent: true, unknown: null };
  const found = field(said, FOUND);
  const answer = isFields(output) ? (field(output, ARGUMENT) ?? field(output, ANSWER)) : output;
  // A read without an output of its own has what it saw in `value`.
  const value = answer === undefined && !hasInput && said === record ? field(record, ARGUMENT) : answer;
  if (typeof found !== 'boolean') return { answer: value, unknown };
  return found ? { answer: value, absent: false, unknown } : { absent: true, unknown };
}

/** Returns the reason why the outcome is uncertain, or null if the operation was answered. */
function problemOf(fields: Fields): string | null {
  for (const name in fields) {
    const [kind, value] = [plain(name), fields[name]];
    if (PROBLEM.test(kind)) {
      if (value === true) return kind;
      if (typeof value === 'string' && !FINE.test(value)) return value;
    } else if (STATUS.test(kind)) {
      if (value === false) return `${kind}: false`;
      if (typeof value === 'string' && !FINE.test(value)) return value;
    }
  }
  return null;
}
