/**
 * Numbers the clients of a recording. Jepsen gives a client a new number after an operation with an unknown outcome.
 * Other recorders use names, or keep the number. The later operations of such a client then get a process of their own.
 */
import { getOrCreate, type Value } from '../../base/core/index.ts';
import type { OperationRecord } from './records.ts';

/** Numbers from here on are assigned by this class. Smaller ones were read. */
const GIVEN = 2 ** 30;
/** Operations on locks. The process identifies the holder of a lock, so it never changes before them. */
const ofItsClient: ReadonlySet<string> = new Set(['acquire', 'release']);

/** True for the processes that inject faults: `:nemesis`, `nemesis-1`. */
export function isNemesis(process: string): boolean {
  return /^:?nemesis/i.test(process);
}

export class JepsenClients {
  readonly #named = new Map<string, number>();
  #numbered = false;
  /** Clients whose last operation has an unknown outcome. */
  readonly #unknown = new Set<number>();
  /** The number under which such a client continued. */
  readonly #goesOn = new Map<number, number>();

  /** Returns the client's number. A process that is no client is returned unchanged: a nemesis `:name`, or no process. */
  of(process: Value | undefined, phase: OperationRecord['phase'], f: Value | undefined): Value | undefined {
    const client = this.#client(process, phase);
    if (client === null) return typeof process === 'string' && !process.startsWith(':') ? `:${process}` : process;
    let now = this.#goesOn.get(client) ?? client;
    if (phase === 'invoke' && this.#unknown.has(now) && !ofItsClient.has(String(f).replace(':', ''))) {
      now = this.#number(`${client} goes on after ${now}`);
      this.#goesOn.set(client, now);
    } else if (phase === 'info') this.#unknown.add(now);
    return now;
  }

  /** null: no client. */
  #client(process: Value | undefined, phase: OperationRecord['phase']): number | null {
    if (typeof process === 'number') {
      if (!Number.isSafeInteger(process) || process < 0) return null;
      if (process >= GIVEN || (this.#named.size > 0 && !this.#numbered)) return this.#number(String(process));
      this.#numbered = true;
      return process;
    }
    if (typeof process !== 'string') return null;
    const name = process.replace(/^:/, '');
    // What only ever reports (`info`) breaks things; clients ask.
    if (isNemesis(process) || name === '' || (phase === 'info' && !this.#named.has(name))) return null;
    return this.#number(name);
  }

  #number(name: string): number {
    return getOrCreate(this.#named, name, () => this.#named.size + (this.#numbered ? GIVEN : 0));
  }
}
