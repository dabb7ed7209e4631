/**
 * The numbered changes that a replica keeps for its peers. The log is bounded by count and by bytes: once the missing changes
 * are larger than the state, sending the state is cheaper.
 */

export interface LogEntry {
  readonly change: Uint8Array;
  /** The session that sent it. Empty for a local change. */
  readonly from: string;
  /** Its number in that session. */
  readonly fromNumber: number;
  /** When it was made; 0 if that is not known. */
  readonly atMs: number;
}

/** Dropped changes in a row that one session sent. That session needs none of them. */
export interface DroppedRun {
  readonly first: number;
  readonly last: number;
  readonly from: string;
  /** The highest of their numbers in that session; 0 if one of them has none. */
  readonly fromNumber: number;
}

const MAX_RUNS = 64;
/** The log may hold this many bytes, however small the state is. */
const MIN_BYTES = 65_536;

export class ChangeLog {
  readonly #maxCount: number;
  readonly #measureState: () => number;
  /** By number, oldest first. */
  readonly #entries = new Map<number, LogEntry>();
  #runs: DroppedRun[] = [];
  #last = 1;
  #bytes = 0;
  #maxBytes = MIN_BYTES;
  #bytesSinceMeasure = 0;

  /** `measureState` returns the size of the whole state in bytes. */
  constructor(maxCount: number, measureState: () => number) {
    this.#maxCount = maxCount;
    this.#measureState = measureState;
  }

  /** The number of the latest change. Number 1 is what the store had before the first change. */
  get last(): number {
    return this.#last;
  }

  get entries(): readonly LogEntry[] {
    return [...this.#entries.values()];
  }

  /** Undefined if the change was dropped. */
  at(number: number): LogEntry | undefined {
    return this.#entries.get(number);
  }

  droppedRunAt(number: number): DroppedRun | undefined {
    return this.#runs.find(({ first, last }) => first <= number && number <= last);
  }

  /** Whether so many changes, or so many bytes, fill a quarter of the log. */
  isLargePart(count: number, bytes: number): boolean {
    return 4 * count >= this.#maxCount || 4 * bytes >= this.#maxBytes;
  }

  add(entry: LogEntry): void {
    this.#entries.set(++this.#last, entry);
    this.#bytes += entry.change.length;
    this.#bytesSinceMeasure += entry.change.length;
    // Measuring costs as much as the state is large, so it waits for twice that many bytes.
    if (this.#bytesSinceMeasure > 2 * this.#maxBytes) this.setStateBytes(this.#measureState());
    while (this.#entries.size > 0 && (this.#entries.size > this.#maxCount || this.#bytes > this.#maxBytes)) {
      const first = this.#last - this.#entries.size + 1;
      const dropped = this.#entries.get(first) as LogEntry;
      this.#bytes -= dropped.change.length;
      this.#entries.delete(first);
      if (dropped.from !== '') this.#rememberSender(first, dropped);
    }
  }

  #rememberSender(number: number, { from, fromNumber }: LogEntry): void {
    const run = this.#runs.at(-1);
    if (run?.from === from && run.last === number - 1)
      this.#runs[this.#runs.length - 1] = {
        ...run,
        last: number,
        fromNumber: run.fromNumber && fromNumber && Math.max(run.fromNumber, fromNumber),
      };
    else if (this.#runs.push({ first: number, last: number, from, fromNumber }) > MAX_RUNS) this.#runs.shift();
  }

  /** Replaces the log by entries that end at number `last`. */
  restore(last: number, entries: readonly LogEntry[], stateBytes: number): void {
    this.#entries.clear();
    this.#runs = [];
    for (const [i, entry] of entries.entries()) this.#entries.set(last - entries.length + 1 + i, entry);
    this.#last = last;
    this.#bytes = entries.reduce((sum, { change }) => sum + change.length, 0);
    this.setStateBytes(stateBytes);
  }

  /** Takes the size of a state that was encoded anyway. */
  setStateBytes(stateBytes: number): void {
    this.#maxBytes = Math.max(MIN_BYTES, stateBytes);
    this.#bytesSinceMeasure = 0;
  }
}
