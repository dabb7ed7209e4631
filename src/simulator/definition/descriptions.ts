/** Calls a protocol's `describe` and `describeMessage`. A mistake in them must neither change the run nor break a page. */
import type { MessageLook, NodeState, StateEntry } from '../../verdicts/report/index.ts';
import type { AnyNode, Subject } from './subject.ts';

type Fields = { readonly [name: string]: unknown };

const MOST_CHARACTERS = 200;

function readable(_: string, value: unknown): unknown {
  if (value instanceof Map) return Object.fromEntries(value);
  if (value instanceof Set) return [...value];
  return typeof value === 'bigint' ? String(value) : value;
}

/** Any value as text. */
export function asText(value: unknown): string {
  if (typeof value !== 'object' || value === null || value instanceof Error) return String(value);
  try {
    const text = JSON.stringify(value, readable);
    return text.length > MOST_CHARACTERS ? `${text.slice(0, MOST_CHARACTERS - 1)}…` : text;
  } catch {
    return '(not JSON)';
  }
}

const isAbsent = (value: unknown): value is null | undefined => value === undefined || value === null;
const text = (value: unknown): string | undefined => (isAbsent(value) ? undefined : asText(value));
const flag = (value: unknown): boolean | undefined => (isAbsent(value) ? undefined : Boolean(value));
const count = (value: unknown): number | undefined =>
  typeof value === 'number' && Number.isInteger(value) && value >= 0 ? value : undefined;

/** A value that is no plain object stands for the field `main`. */
function fieldsOf(given: unknown, main: string): Fields {
  if (isAbsent(given)) return {};
  return typeof given === 'object' && !Array.isArray(given) ? (given as Fields) : { [main]: given };
}

/** The listed fields that are present, each converted to its type. */
function converted<T>(given: Fields, converters: { readonly [K in keyof T]-?: (value: unknown) => T[K] | undefined }): T {
  const result: Partial<T> = {};
  for (const name in converters) {
    const value = converters[name](given[name]);
    if (value !== undefined) result[name] = value;
  }
  return result as T;
}

const entryFields = { id: text, text, title: text, epoch: count, settled: flag, routine: flag };

function entries(value: unknown): readonly StateEntry[] | undefined {
  if (isAbsent(value)) return undefined;
  return (Array.isArray(value) || value instanceof Set ? [...value] : [value]).map((given: unknown, i) => {
    const entry = converted<Partial<StateEntry>>(fieldsOf(given, 'text'), entryFields);
    return { ...entry, id: entry.id ?? String(i), text: entry.text ?? asText(given), settled: entry.settled ?? false };
  });
}

const stateFields = {
  role: text,
  leads: flag,
  leader: count,
  epoch: count,
  epochText: text,
  value: text,
  entries,
  belief: text,
  timer: text,
};
const lookFields = { type: text, text, epoch: count, routine: flag, answer: flag };

/** The result shares nothing with the node. */
export function describedState(subject: Pick<Subject, 'describe'>, node: AnyNode, indications: readonly unknown[]): NodeState {
  try {
    return converted<NodeState>(fieldsOf(subject.describe?.(node, indications), 'value'), stateFields);
  } catch (error) {
    return { role: 'unknown', belief: `cannot be shown, because \`describe\` threw ${asText(error)}` };
  }
}

export function describedMessage(subject: Pick<Subject, 'describeMessage'>, message: unknown): MessageLook {
  try {
    return converted<MessageLook>(fieldsOf(subject.describeMessage?.(message), 'text'), lookFields);
  } catch (error) {
    return { text: `cannot be shown, because \`describeMessage\` threw ${asText(error)}` };
  }
}

const isSameEntry = (a: StateEntry, b: StateEntry | undefined): boolean =>
  a.id === b?.id && a.settled === b.settled && a.text === b.text && a.epoch === b.epoch && a.routine === b.routine && a.title === b.title;

/** Compares field by field, because it runs after every step. */
function isSameState(a: NodeState, b: NodeState): boolean {
  if (a.role !== b.role || a.leads !== b.leads || a.leader !== b.leader || a.epoch !== b.epoch || a.epochText !== b.epochText) return false;
  if (a.value !== b.value || a.belief !== b.belief || a.timer !== b.timer || a.entries?.length !== b.entries?.length) return false;
  return a.entries?.every((entry, i) => isSameEntry(entry, b.entries?.[i])) ?? true;
}

/** Passed to a recorder, so that a bundle without pictures does not contain this file. */
export const descriptions = { asText, describedMessage, describedState, isSameState };
export type Descriptions = typeof descriptions;
