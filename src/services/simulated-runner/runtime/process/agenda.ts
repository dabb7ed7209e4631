/** What a process still has to do, by time, and for equal times in the order in which it was added. A binary heap. */

export interface Scheduled {
  readonly atUs: number;
  /** Null: cancelled, or done. */
  run: (() => void) | null;
  /** It does not keep the process alive, like a timer after `unref`. */
  isBackground: boolean;
}

interface Entry {
  readonly event: Scheduled;
  readonly number: number;
}

const FEW = 1024;

const compare = (a: Entry, b: Entry): number => a.event.atUs - b.event.atUs || a.number - b.number;

export class Agenda {
  #heap: Entry[] = [];
  #added = 0;
  /** At this size, cancelled events are removed. Each write to a socket with a timeout leaves one. */
  #sweepAt = FEW;

  /** The earliest event, also if it was cancelled. */
  get next(): Scheduled | undefined {
    return this.#heap[0]?.event;
  }

  get keepsProcessAlive(): boolean {
    return this.#heap.some(({ event }) => event.run !== null && !event.isBackground);
  }

  add(event: Scheduled): void {
    if (this.#heap.length >= this.#sweepAt) {
      // A sorted list is a heap.
      this.#heap = this.#heap.filter((entry) => entry.event.run !== null).sort(compare);
      this.#sweepAt = FEW + 2 * this.#heap.length;
    }
    const heap = this.#heap;
    const entry = { event, number: ++this.#added };
    let at = heap.length;
    for (; at > 0 && compare(entry, heap[(at - 1) >> 1] as Entry) < 0; at = (at - 1) >> 1) heap[at] = heap[(at - 1) >> 1] as Entry;
    heap[at] = entry;
  }

  removeNext(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && compare(heap[child + 1] as Entry, heap[child] as Entry) < 0) child++;
      if (compare(last, heap[child] as Entry) < 0) break;
      heap[at] = heap[child] as Entry;
      at = child;
    }
    heap[at] = last;
  }
}
