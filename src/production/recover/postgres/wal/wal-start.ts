/**
 * Where to begin reading the WAL. A transaction that commits after the fork may have written before it, so reading begins at a list of
 * running transactions, all of which ended before the fork. The server logs such a list every 15 s and at each checkpoint.
 */
import type { WalFiles } from './wal-files.ts';
import { precedes, UnreadableWal, type WalListener, WalReader } from './wal-records.ts';

/** A transaction that has been open for more WAL than this is held back. */
const MOST_BYTES = 1 << 30;

export interface WalStart {
  readonly position: number;
  /** Transactions before this id may have written before `position`. Null: none of them commits after the fork. */
  readonly horizon: number | null;
}

class RunningLists implements WalListener {
  readonly #lists: { readonly xids: readonly number[]; readonly nextXid: number; readonly position: number }[] = [];
  readonly #ended = new Set<number>();
  #newest: number | null = null;

  written(xid: number): void {
    if (this.#newest === null || precedes(this.#newest, xid)) this.#newest = xid;
  }

  ended({ xid }: { readonly xid: number }): void {
    this.written(xid);
    this.#ended.add(xid);
  }

  running(xids: readonly number[], nextXid: number, position: number): void {
    this.#lists.push({ xids, nextXid, position });
  }

  /** `from`: where these records began. */
  start(from: number): WalStart {
    const complete = this.#lists.findLast(({ xids }) => xids.every((xid) => this.#ended.has(xid)));
    if (complete !== undefined) return { position: complete.position, horizon: null };
    return { position: from, horizon: this.#lists[0]?.nextXid ?? ((this.#newest ?? 0) + 1) >>> 0 };
  }
}

/** Looks back twice as far each time, until the WAL ends. Throws UnreadableWal if the server lacks the fork's own file. */
export async function walStart(files: WalFiles, fork: number, progress: () => void): Promise<WalStart> {
  const { segmentBytes } = files.layout;
  const end = Math.ceil(fork / segmentBytes) * segmentBytes;
  let best: WalStart | null = null;
  for (let bytes = segmentBytes; best === null || (best.horizon !== null && bytes <= MOST_BYTES); bytes *= 2) {
    const from = await files.oldestKept(Math.max(0, end - bytes), end - segmentBytes);
    if (from === best?.position) break;
    const lists = new RunningLists();
    try {
      await files.feed(new WalReader(files.layout, from, lists), fork, progress);
    } catch (error) {
      if (best === null || !(error instanceof UnreadableWal)) throw error;
      break;
    }
    best = lists.start(from);
  }
  return best;
}
