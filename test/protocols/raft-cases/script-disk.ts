/** The disk of a scripted node: Raft's own records, in order, as any host keeps them. */
import type { Token } from '../../../src/base/core/index.ts';
import type { RaftRecord } from '../../../src/protocols/raft/index.ts';

export interface Write {
  readonly token: Token;
  readonly record: RaftRecord;
  /** A checkpoint: it replaces all that was written before. */
  readonly complete: boolean;
}

export class ScriptDisk {
  /** Durable: what a restart begins with. */
  records: RaftRecord[] = [];
  #newest: Write | null = null;

  write(token: Token, record: RaftRecord, complete: boolean): void {
    if (this.#newest !== null) throw new Error(`write ${token} comes before anybody has taken write ${this.#newest.token}`);
    if (complete !== (record.snapshot !== null)) throw new Error('a snapshot, and nothing else, replaces what was written before');
    this.#newest = { token, record, complete };
  }

  /** What was written since the last call, or null. It is not durable before it is stored. */
  taken(): Write | null {
    const write = this.#newest;
    this.#newest = null;
    return write;
  }

  store({ record, complete }: Write): void {
    if (complete) this.records = [];
    this.records.push(record);
  }
}
