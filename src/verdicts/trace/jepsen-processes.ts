/**
 * Histories written by hand (Elle's, knossos's) often name no processes. Each invocation then gets the first free
 * process. Each completion gets the process of the open operation that it fits. If it fits several, it is refused,
 * because the choice would change the order of operations. Transactions before any invocation are complete ones, and
 * each gets its own process.
 */
import type { Value } from '../../base/core/index.ts';
import { canonicalText } from './interner.ts';
import type { OperationRecord } from './records.ts';

interface Open {
  readonly process: number;
  readonly f: string;
  /** The part of the invocation that the completion must repeat. */
  readonly skeleton: string;
}

export class NamelessProcesses {
  readonly #open: Open[] = [];
  readonly #free: number[] = [];
  #made = 0;
  #invoked = false;

  /**
   * Returns the process of a record. Returns `none` or `several` if a completion fits no open operation, or more than
   * one.
   */
  of(phase: OperationRecord['phase'], f: string, value: Value): number | 'none' | 'several' {
    if (phase === 'invoke') {
      this.#invoked = true;
      const process = this.#free.pop() ?? this.#made++;
      this.#open.push({ process, f, skeleton: skeleton(f, value) });
      return process;
    }
    if (f === 'txn' && !this.#invoked) return this.#made++;
    const same = this.#open.filter((open) => open.f === f);
    const asked = skeleton(f, value);
    // A failure need not repeat what was asked.
    const fitting = same.length > 1 || phase === 'ok' ? same.filter((open) => open.skeleton === asked) : same;
    const [one] = fitting;
    if (one === undefined || fitting.length > 1) return one === undefined ? 'none' : 'several';
    this.#open.splice(this.#open.indexOf(one), 1);
    if (phase !== 'info') this.#free.push(one.process);
    return one.process;
  }
}

/** Returns the part that invocation and completion have in common: everything except the values that were read. */
function skeleton(f: string, value: Value): string {
  if (f === 'txn' && Array.isArray(value))
    return canonicalText(value.map((micro: Value) => (Array.isArray(micro) && /^:?r/.test(String(micro[0])) ? micro.slice(0, 2) : micro)));
  return ['write', 'cas', 'add', 'append', 'enqueue', 'insert', 'push', 'put'].includes(f) ? canonicalText(value) : '';
}
