/** Keeps the last records of a trace up to a moment, in bounded memory, and what is needed to know the state at their start. */
import type { Header, OperationRecord, TraceRecord } from '../trace/index.ts';

/** A record that the space-time diagram can show, with its time on the diagram's axis. */
export type TimedRecord = Exclude<TraceRecord, Header | OperationRecord> & { readonly timeNs: number };

export class RecordWindow {
  readonly #most: number;
  readonly #untilNs: number;
  readonly #earlier = new Map<string, TimedRecord>();
  #records: TimedRecord[] = [];
  #cutBeforeNs: number | null = null;
  #cutAfterNs: number | null = null;

  /** Records after `untilUs` are kept only while there is room. */
  constructor(most: number, untilUs: number) {
    this.#most = most;
    this.#untilNs = untilUs * 1000;
  }

  /** Records come in the order of the trace. */
  add(record: TimedRecord): void {
    if (this.#cutAfterNs !== null) return;
    if (this.#records.length >= this.#most) {
      if (record.timeNs > this.#untilNs) {
        this.#cutAfterNs = record.timeNs;
        return;
      }
      this.#evict();
    }
    this.#records.push(record);
  }

  /** Drops the oldest quarter, except for faults and the newest belief of each kind. */
  #evict(): void {
    const count = Math.ceil(this.#most / 4);
    for (const record of this.#records.slice(0, count)) {
      if (record.type === 'fault' || record.type === 'note') this.#earlier.set(String(record.seq), record);
      else if (record.type === 'belief') this.#earlier.set(`${record.kind} ${record.node}`, record);
      this.#cutBeforeNs = record.timeNs;
    }
    this.#records = this.#records.slice(count);
  }

  /** The records, and the times between which none is missing. Null: nothing was cut on that side. */
  result(): { readonly records: readonly TimedRecord[]; readonly fromUs: number | null; readonly toUs: number | null } {
    const us = (ns: number | null): number | null => (ns === null ? null : Math.round(ns / 1000));
    const earlier = [...this.#earlier.values()].sort((a, b) => a.seq - b.seq);
    return { records: [...earlier, ...this.#records], fromUs: us(this.#cutBeforeNs), toUs: us(this.#cutAfterNs) };
  }
}
