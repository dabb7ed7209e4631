/**
 * Delivers changes to watchers. A watcher is a position in the history, so one that does not read costs no memory. Watchers that
 * are up to date get new changes together, found by key; the others read the history on their own when their stream has room.
 */
import { performance, setImmediate } from '../../../base/node/real-time.ts';
import { EventType, type WatchCreateRequest, type WatchEvent, WatchFilter, type WatchResponse } from '../messages/index.ts';
import { contains, type Keyspace, sizeOf, type Version } from '../state/index.ts';
import { MAX_REQUEST_BYTES, type ResponseStream } from './routes.ts';

/** What one step of catching up may send, and how many changes it may look at. A revision is never split between steps. */
const STEP_BYTES = 512 * 1024;
const STEP_CHANGES = 20_000;

export interface Watcher {
  readonly id: bigint;
  readonly request: WatchCreateRequest;
  readonly responses: ResponseStream<WatchResponse>;
  /** The first revision that it has not got. While it is up to date, only a lower bound. */
  next: number;
  /** Whether it got events since the last periodic progress report. */
  hadEvents: boolean;
  /** Called when the history that it needs is gone. */
  compacted(revision: number): void;
}

function eventFor({ request }: Watcher, change: Version, hasPrevious: boolean): WatchEvent | null {
  const isDelete = change.version === 0;
  if (request.filters?.includes(isDelete ? WatchFilter.NODELETE : WatchFilter.NOPUT)) return null;
  const previous = request.prev_kv && hasPrevious && change.previous?.version ? change.previous : undefined;
  return { type: isDelete ? EventType.DELETE : EventType.PUT, kv: change, prev_kv: previous };
}

const eventBytes = ({ kv, prev_kv: previous }: WatchEvent): number => sizeOf(kv as Version) + (previous ? sizeOf(previous as Version) : 0);

function deliver(watcher: Watcher, events: readonly WatchEvent[], revision: number): void {
  watcher.hadEvents = true;
  for (let start = 0, end = 0; start < events.length; start = end) {
    let bytes = eventBytes(events[end++] as WatchEvent);
    for (; end < events.length; end++) {
      bytes += eventBytes(events[end] as WatchEvent);
      const startsRevision = events[end]?.kv?.mod_revision !== events[end - 1]?.kv?.mod_revision;
      if (bytes > MAX_REQUEST_BYTES && (startsRevision || watcher.request.fragment)) break;
    }
    const last = events[end - 1]?.kv?.mod_revision as number;
    // The revision in the header is a promise that all before it was sent.
    const header = { revision: end === events.length ? revision : last };
    watcher.responses.send({
      header,
      watch_id: watcher.id,
      events: events.slice(start, end),
      fragment: events[end]?.kv?.mod_revision === last,
    });
  }
}

export class Watchers {
  /** Called when watchers have moved on. */
  onProgress: () => void = () => {};
  #keys: Keyspace;
  /** The watchers that are up to date have everything up to this revision. */
  #revision: number;
  readonly #byKey = new Map<string, Set<Watcher>>();
  readonly #ofRanges = new Set<Watcher>();
  readonly #behind = new Set<Watcher>();
  /** Those that are behind and wait for their turn, not for their client. */
  readonly #ready = new Set<Watcher>();
  #isScheduled = false;

  constructor(keys: Keyspace) {
    this.#keys = keys;
    this.#revision = keys.revision;
  }

  get revision(): number {
    return this.#revision;
  }

  get behindCount(): number {
    return this.#behind.size;
  }

  /** Whether the watcher has got everything up to `revision`, and does not start later. */
  isUpToDate(watcher: Watcher): boolean {
    return !this.#behind.has(watcher) && watcher.next <= this.#revision + 1;
  }

  add(watcher: Watcher): void {
    if (watcher.next <= this.#revision) {
      this.#behind.add(watcher);
      this.resume(watcher);
    } else if (watcher.request.range_end) this.#ofRanges.add(watcher);
    else {
      const key = watcher.request.key ?? '';
      this.#byKey.set(key, (this.#byKey.get(key) ?? new Set<Watcher>()).add(watcher));
    }
  }

  remove(watcher: Watcher): void {
    const key = watcher.request.key ?? '';
    const ofKey = this.#byKey.get(key);
    if (ofKey?.delete(watcher) && ofKey.size === 0) this.#byKey.delete(key);
    this.#ofRanges.delete(watcher);
    this.#behind.delete(watcher);
    this.#ready.delete(watcher);
  }

  /** Lets a watcher that is behind go on. */
  resume(watcher: Watcher): void {
    if (!this.#behind.has(watcher)) return;
    this.#ready.add(watcher);
    this.#schedule();
  }

  /** A snapshot has replaced the state. Every watcher continues in the new history. */
  replace(keys: Keyspace): void {
    const upToDate = [...this.#ofRanges, ...[...this.#byKey.values()].flatMap((watchers) => [...watchers])];
    const next = this.#revision + 1;
    this.#keys = keys;
    this.#revision = keys.revision;
    for (const watcher of upToDate) this.#moveTo(watcher, Math.max(watcher.next, next));
  }

  /** Sends the new changes to the watchers that are up to date. It must run before a compaction of these changes is swept. */
  flush(): void {
    const from = this.#revision + 1;
    if (from > this.#keys.revision) return;
    this.#revision = this.#keys.revision;
    const batches = new Map<Watcher, WatchEvent[]>();
    const offer = (watcher: Watcher, change: Version): void => {
      if (change.mod_revision < watcher.next) return;
      const event = eventFor(watcher, change, true);
      if (event === null) return;
      if (watcher.responses.congested) this.#moveTo(watcher, change.mod_revision);
      else if (batches.get(watcher)?.push(event) === undefined) batches.set(watcher, [event]);
    };
    if (this.#byKey.size + this.#ofRanges.size > 0)
      this.#keys.changesFrom(from, (change) => {
        for (const watcher of this.#byKey.get(change.key) ?? []) offer(watcher, change);
        for (const watcher of this.#ofRanges) if (contains(watcher.request, change.key)) offer(watcher, change);
        return true;
      });
    for (const [watcher, events] of batches) {
      if (watcher.responses.congested) this.#moveTo(watcher, events[0]?.kv?.mod_revision as number);
      else deliver(watcher, events, this.#revision);
    }
    this.onProgress();
  }

  #moveTo(watcher: Watcher, next: number): void {
    this.remove(watcher);
    watcher.next = next;
    this.add(watcher);
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.flush();
      const untilMs = performance.now() + 5;
      for (const watcher of this.#ready) {
        this.#ready.delete(watcher);
        if (!watcher.responses.congested) this.#catchUp(watcher);
        if (performance.now() > untilMs) break;
      }
      if (this.#ready.size > 0) this.#schedule();
      this.onProgress();
    });
  }

  #catchUp(watcher: Watcher): void {
    const keys = this.#keys;
    // A watcher that continues after a revision inside a gap has seen changes that a restore has undone.
    const forgotten = watcher.next < keys.compacted ? keys.compacted : keys.gapEnd(watcher.next - 1);
    if (forgotten > watcher.next) {
      this.remove(watcher);
      watcher.compacted(forgotten);
      return;
    }
    const events: WatchEvent[] = [];
    let [bytes, seen, last, next] = [0, 0, 0, this.#revision + 1];
    keys.changesFrom(watcher.next, (change) => {
      if (change.mod_revision !== last && (bytes > STEP_BYTES || seen > STEP_CHANGES)) {
        next = change.mod_revision;
        return false;
      }
      last = change.mod_revision;
      seen++;
      const event = contains(watcher.request, change.key) ? eventFor(watcher, change, last > keys.compacted) : null;
      if (event === null) return true;
      events.push(event);
      bytes += eventBytes(event);
      return true;
    });
    if (events.length > 0) deliver(watcher, events, next - 1);
    this.#moveTo(watcher, next);
  }
}
