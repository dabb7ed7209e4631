/** Walks the sorted results of two servers side by side. It holds one batch of each, however large they are. */

type Row = readonly (string | null)[];

/** Rows with the same first value. One of them may be missing. */
export type Pair = readonly [left: Row | null, right: Row | null];

class Reader {
  readonly #batches: AsyncIterator<readonly Row[]>;
  #rows: readonly Row[] = [];
  #at = 0;
  #isOver = false;

  constructor(batches: AsyncIterable<readonly Row[]>) {
    this.#batches = batches[Symbol.asyncIterator]();
  }

  get needsMore(): boolean {
    return !this.#isOver && this.#at === this.#rows.length;
  }

  get row(): Row | undefined {
    return this.#rows[this.#at];
  }

  take(): Row {
    return this.#rows[this.#at++] as Row;
  }

  async fill(): Promise<void> {
    while (this.needsMore) {
      const next = await this.#batches.next();
      [this.#rows, this.#at, this.#isOver] = next.done === true ? [[], 0, true] : [next.value, 0, false];
    }
  }
}

/** Both results must ascend by their first value, which is ASCII text. No query runs while a batch of pairs is being handled. */
export async function* merged(left: AsyncIterable<readonly Row[]>, right: AsyncIterable<readonly Row[]>): AsyncGenerator<readonly Pair[]> {
  const [a, b] = [new Reader(left), new Reader(right)];
  for (;;) {
    for (const result of await Promise.allSettled([a.fill(), b.fill()])) if (result.status === 'rejected') throw result.reason;
    const pairs: Pair[] = [];
    while (!a.needsMore && !b.needsMore && (a.row !== undefined || b.row !== undefined)) {
      const [x, y] = [a.row?.[0] ?? '\uffff', b.row?.[0] ?? '\uffff'];
      pairs.push([x <= y ? a.take() : null, y <= x ? b.take() : null]);
    }
    if (pairs.length === 0) return;
    yield pairs;
  }
}
