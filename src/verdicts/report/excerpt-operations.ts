/** The operations of a history in the form that the space-time diagram draws, and the lanes on which they stand. */
import type { Value } from '../../base/core/index.ts';
import { FAIL, type History, NONE, OK, type TraceView } from '../trace/index.ts';
import { shortValue } from './recorded-states.ts';
import type { RecordedOperation } from './recording.ts';

const MOST_PROCESS_LANES = 8;

export interface Lanes {
  readonly names: readonly string[];
  /** The lanes are the clients' processes, because the trace names no server for the operations. */
  readonly areProcesses: boolean;
  /** The lane of an operation, from 1. 0 is the lane `clients`. */
  of(row: number): number;
}

/** `rows`: the operations that are shown, the most important first. */
export function lanesFor({ header, history, beliefs }: TraceView, rows: readonly number[], hasMessages: boolean): Lanes {
  const servers = [...new Set([...(header.nodes ?? []), ...beliefs.map(({ node }) => node), ...history.nodes])];
  if (hasMessages || beliefs.length > 0 || history.nodes.length > 0 || rows.length === 0)
    return { names: servers, areProcesses: false, of: (row) => servers.indexOf(history.nodes[history.node[row] as number] as string) + 1 };
  const processes = [...new Set(rows.map((row) => history.process[row] as number))].slice(0, MOST_PROCESS_LANES).sort((a, b) => a - b);
  return {
    names: processes.map((process) => history.wording?.clients[process] ?? `p${process}`),
    areProcesses: true,
    of: (row) => processes.indexOf(history.process[row] as number) + 1,
  };
}

/** `write x = 3`, `cas 1 → 2`. The key is left out if the history has only one. */
export function operationWords(history: History, row: number): Pick<RecordedOperation, 'text' | 'reads' | 'outcome' | 'result'> {
  const word = (column: Int32Array): string | null => {
    const id = column[row] as number;
    return id === NONE ? null : shortValue(history.values[id] ?? 'nothing');
  };
  const f = history.functions[history.f[row] as number];
  // Some recorders write the result of a read into its invocation too.
  const argument = f === 'read' || f === 'get' ? null : word(history.argument);
  const [expected, result] = [word(history.expected), word(history.result)];
  const key = history.keys.length > 1 ? (history.keys[history.key[row] as number] as Value | undefined) : undefined;
  const keyText = key === undefined ? null : typeof key === 'number' ? `key ${key}` : shortValue(key);
  const change = expected === null ? argument : `${expected} → ${argument}`;
  const given = [keyText, change].filter((part) => part !== null).join(expected === null ? ' = ' : ' ');
  const words = { text: `${f} ${given}`.trim(), reads: argument === null };
  if (history.status[row] === FAIL) return { ...words, outcome: 'fail', result: 'refused' };
  if (history.status[row] !== OK) return { ...words, outcome: 'info', result: 'no answer' };
  const isEcho = result === null || (argument !== null && (result === argument || history.result[row] === 0));
  return { ...words, outcome: 'ok', result: isEcho ? 'done' : result };
}
