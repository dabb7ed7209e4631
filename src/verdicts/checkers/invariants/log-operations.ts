/**
 * Reads operations on logs with offsets in two forms. Jepsen's are lists of micro-operations: `[:send key value]`,
 * answered with `[offset value]`, and `[:poll]`, answered with a map of keys to `[offset value]` pairs. Maelstrom's
 * services have single operations: send, poll, commit_offsets, list_committed_offsets. Other operations are ignored.
 */
import { equalValues, type Value } from '../../../base/core/index.ts';
import { FAIL, NONE, type TraceView } from '../../trace/index.ts';
import { answerOf, argumentOf } from './rows.ts';

export interface Message {
  readonly key: string;
  readonly value: Value;
  /** null if the offset is unknown. */
  readonly offset: number | null;
}

export interface Poll {
  readonly key: string;
  /** The requested offset; null if the consumer continues where it had stopped. */
  readonly from: number | null;
  readonly messages: readonly Message[];
}

export interface LogOperation {
  readonly row: number;
  readonly sends: readonly Message[];
  /** The polls in order. A transaction may poll a key more than once. Empty if the outcome is unknown. */
  readonly polls: readonly Poll[];
  /** True if the operation polls, whatever its outcome. */
  readonly polling: boolean;
  /**
   * The keys that the process reads from now on. `shared` is true if the service may change them at any time
   * (subscribe).
   */
  readonly assigned: { readonly keys: ReadonlySet<string>; readonly shared: boolean } | null;
  readonly commits: readonly (readonly [key: string, offset: number])[];
  /** The committed offsets in the answer; null if a key has none. */
  readonly committed: readonly (readonly [key: string, offset: number | null])[];
}

type Entries = readonly (readonly [key: string, value: Value])[];

const isList = (value: Value | undefined): value is readonly Value[] => Array.isArray(value);
/** The name of an EDN keyword without its colon. */
const plain = (text: string): string => (text.startsWith(':') ? text.slice(1) : text);
const nameOf = (key: Value): string => (typeof key === 'string' ? plain(key) : JSON.stringify(key));
const numberOr = (value: Value | undefined): number | null => (typeof value === 'number' ? value : null);

/** The entries of a map; empty for any other value. */
function entriesOf(value: Value | undefined): Entries {
  if (value === null || typeof value !== 'object' || isList(value) || value instanceof Uint8Array) return [];
  const { $map } = value as { readonly $map?: Value };
  if (isList($map)) return ($map as readonly (readonly [Value, Value])[]).map(([key, item]) => [nameOf(key), item]);
  return Object.entries(value as { readonly [key: string]: Value }).map(([key, item]) => [plain(key), item]);
}

const field = (value: Value | undefined, ...names: readonly string[]): Value | undefined =>
  entriesOf(value).find(([name]) => names.includes(name))?.[1];

/** The content of a wrapper such as `{"offsets": {...}}`, or the value itself. */
const inside = (value: Value | undefined, name: string): Value | undefined => field(value, name) ?? value;

const microOf = (value: Value | undefined): string | null =>
  isList(value) && typeof value[0] === 'string' && ['send', 'poll'].includes(plain(value[0])) ? plain(value[0]) : null;

/** The micro-operations; null if the value is not a list of them. */
export function microsOf(value: Value | undefined): readonly (readonly Value[])[] | null {
  return isList(value) && value.length > 0 && value.every((micro) => microOf(micro) !== null)
    ? (value as readonly (readonly Value[])[])
    : null;
}

const pairs = (key: string, value: Value): readonly Message[] =>
  isList(value) ? value.flatMap((pair) => (isList(pair) ? [{ key, offset: numberOr(pair[0]), value: pair[1] ?? null }] : [])) : [];

/** `[offset value]`, or only the value while the offset is unknown. */
function sent(key: string, told: Value, asked: Value): Message {
  const pair = isList(told) && told.length === 2 && equalValues(told[1] ?? null, asked);
  return { key, offset: pair ? numberOr(told[0]) : null, value: asked };
}

const nothing = { sends: [], polls: [], polling: false, assigned: null, commits: [], committed: [] };

/**
 * The operations on logs in the order of their invocations. Failed ones are included, because no consumer may read what
 * they sent.
 */
export function logOperations(view: TraceView): readonly LogOperation[] {
  const { history } = view;
  const operations: LogOperation[] = [];
  for (let row = 0; row < history.count; row++) {
    const f = (history.functions[history.f[row] as number] as string).replaceAll('-', '_');
    const asked = argumentOf(history, row);
    const answered = answerOf(history, row);
    const own = history.key[row] === NONE ? null : nameOf(history.keys[history.key[row] as number] as Value);
    const micros = microsOf(asked);
    if (micros !== null) operations.push(transaction(row, micros, microsOf(answered)));
    else if (f === 'send') operations.push({ ...nothing, row, sends: singleSend(own, asked, answered) });
    else if (f === 'poll') operations.push({ ...nothing, row, polling: true, polls: singlePoll(own, asked, answered) });
    else if ((f === 'assign' || f === 'subscribe') && history.status[row] !== FAIL) {
      const keys = new Set((isList(asked) ? asked : [asked]).map(nameOf));
      operations.push({ ...nothing, row, assigned: { keys, shared: f === 'subscribe' } });
    } else if (f === 'commit_offsets') operations.push({ ...nothing, row, commits: offsets(own, inside(asked, 'offsets')) });
    else if (f === 'list_committed_offsets' || f === 'fetch_committed_offsets')
      operations.push({ ...nothing, row, committed: answered === undefined ? [] : listed(own, asked, answered) });
  }
  return operations;
}

function transaction(row: number, asked: readonly (readonly Value[])[], answered: readonly (readonly Value[])[] | null): LogOperation {
  const sends: Message[] = [];
  const polls: Poll[] = [];
  for (const [at, [, key = null, value = null]] of asked.entries()) {
    if (microOf(asked[at]) === 'send') sends.push(sent(nameOf(key), answered?.[at]?.[2] ?? value, value));
    else
      for (const [name, messages] of entriesOf(answered?.[at]?.[1])) polls.push({ key: name, from: null, messages: pairs(name, messages) });
  }
  return { ...nothing, row, sends, polls, polling: asked.some((micro) => microOf(micro) === 'poll') };
}

/**
 * Possible requests: `{key, msg}`, `[key, msg]`, or a message for the operation's own key. Possible answers: an offset,
 * `{offset}`, `[offset, msg]` or `[key, [offset, msg]]`.
 */
function singleSend(own: string | null, asked: Value, answered: Value | undefined): readonly Message[] {
  const [first, second] = isList(asked) && own === null ? asked : [field(asked, 'key'), field(asked, 'msg', 'message', 'value')];
  const key = own ?? (first === undefined ? null : nameOf(first));
  if (key === null) return [];
  const value = second ?? asked;
  const told = isList(answered) && isList(answered[1]) ? answered[1] : answered;
  return [{ key, value, offset: numberOr(isList(told) ? told[0] : inside(told, 'offset')) }];
}

/** The request contains keys and the offsets at which to start. The answer contains pairs by key, possibly inside `msgs`. */
function singlePoll(own: string | null, asked: Value, answered: Value | undefined): readonly Poll[] {
  if (answered === undefined) return [];
  const from = new Map(offsets(own, inside(asked, 'offsets')));
  const told = inside(answered, 'msgs') as Value;
  const keys: Entries = own !== null && isList(told) ? [[own, told]] : entriesOf(told);
  return keys.map(([key, messages]) => ({ key, from: from.get(key) ?? null, messages: pairs(key, messages) }));
}

function offsets(own: string | null, value: Value | undefined): readonly (readonly [string, number])[] {
  if (own !== null && typeof value === 'number') return [[own, value]];
  return entriesOf(value).flatMap(([key, offset]) => (typeof offset === 'number' ? [[key, offset] as const] : []));
}

function listed(own: string | null, asked: Value, answered: Value): readonly (readonly [string, number | null])[] {
  const told = new Map(offsets(own, inside(answered, 'offsets')));
  const keys = inside(asked, 'keys');
  const wanted = own !== null ? [own] : isList(keys) ? keys.map(nameOf) : [...told.keys()];
  return wanted.map((key) => [key, told.get(key) ?? null]);
}
