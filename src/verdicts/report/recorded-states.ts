/** Follows the state of one node through a trace: its beliefs, what it applied, and the description that its protocol gave. */
import type { NodeId, Value } from '../../base/core/index.ts';
import { type BeliefRecord, epochInWords, type Header } from '../trace/index.ts';
import type { NodeState, RecordedNode, RecordedState, StateEntry } from './recording.ts';

/** The number of entries that a state keeps. */
export const SHOWN_ENTRIES = 8;

/** A value in a few characters. */
export function shortValue(value: Value | undefined, most = 24): string {
  const text = value === null || value === undefined ? '–' : typeof value === 'object' ? JSON.stringify(value) : String(value);
  return text.length > most ? `${text.slice(0, most - 1)}…` : text;
}

/** A log is described after every step, and its commands stay the same. */
const titles = new WeakMap<object, string>();

function titleOf(op: Value): string {
  if (op === null) return 'an empty entry';
  if (typeof op !== 'object') return shortValue(op, 80);
  if (!titles.has(op)) titles.set(op, shortValue(op, 80));
  return titles.get(op) as string;
}

/** The entry for a command of a key-value store. Only writes are more than bookkeeping. */
export function commandEntry(id: string, op: Value, settled: boolean, epoch = 0): StateEntry {
  const { f, value } = (op ?? {}) as { readonly f?: Value; readonly value?: Value };
  const routine = value === undefined || f === 'read';
  const title = titleOf(op);
  return { id, text: routine ? '·' : shortValue(value, 8), title, settled, routine, epoch };
}

export class NodeTrack implements Omit<RecordedNode, 'home'> {
  readonly name: string;
  readonly states: RecordedState[] = [{ atUs: 0 }];
  readonly timers: { readonly atUs: number; readonly dueUs: number | null }[] = [];
  #reported: NodeState = {};
  #described: NodeState = {};
  #down = false;

  constructor(name: string) {
    this.name = name;
  }

  believe(atUs: number, { kind, value, epoch = 0 }: BeliefRecord, header: Pick<Header, 'epochs'>, idOf: (name: string) => NodeId): void {
    if (kind === 'x-timer') {
      this.timers.push({ atUs, dueUs: value as number | null });
      return;
    }
    const inEpoch = (number: number): NodeState => (number > 0 ? { epoch: number, epochText: epochInWords(header, number) } : {});
    if (kind === 'x-state') this.#described = value as NodeState;
    else if (kind === 'role') this.#report({ role: String(value), leads: value === 'leader', ...inEpoch(epoch) });
    else if (kind === 'epoch') this.#report(inEpoch(Number(value)));
    else if (kind === 'leader') this.#report({ leader: typeof value === 'string' ? idOf(value) : 0 });
    else if (kind === 'decision') this.#report({ value: shortValue(value) });
    else return;
    this.#down = false;
    this.#push(atUs);
  }

  apply(atUs: number, index: number, op: Value): void {
    const entry = commandEntry(String(index), op, true, this.#reported.epoch);
    this.#report({ entries: [...(this.#reported.entries ?? []), entry].slice(-SHOWN_ENTRIES) });
    this.#push(atUs);
  }

  /** The last state stays visible while the node is down. */
  crash(atUs: number): void {
    if (this.#down) return;
    this.#down = true;
    this.#push(atUs);
    this.#reported = {};
    this.#described = {};
  }

  restart(atUs: number): void {
    if (!this.#down) return;
    this.#down = false;
    this.#push(atUs);
  }

  #report(change: NodeState): void {
    this.#reported = { ...this.#reported, ...change };
  }

  #push(atUs: number): void {
    if (this.states.at(-1)?.atUs === atUs) this.states.pop();
    this.states.push({ ...this.#reported, ...this.#described, atUs, ...(this.#down ? { down: true, leads: false } : {}) });
  }
}
