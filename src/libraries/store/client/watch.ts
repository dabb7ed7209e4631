/**
 * A watch that survives connections. It remembers the revision up to which it has delivered everything, and asks the next
 * member to start at that revision, not after it: older versions of etcd silently drop a delete at the very revision of a compaction.
 * Before it resumes, it checks that the store still has the history that it followed.
 */
import { LightconeError } from '../../../base/core/index.ts';
import { ErrorStatus, EventType, GrpcCode, methods, type WatchEvent, type WatchResponse } from '../messages/index.ts';
import { type Entry, entryOf, type KeyRange, quoted, toBytes, toText } from './entry.ts';
import { AttemptFailed, broken, failureOfStatus, hasCode, isOutage } from './failure.ts';
import { readRange } from './pages.ts';
import { backoffMs, onAbort, pause } from './signals.ts';
import type { Transport } from './transport.ts';

/** A write or a deletion that a watch saw. The changes of one transaction have the same revision. */
export type Change = { readonly key: string; readonly keyBytes: Uint8Array; readonly revision: number } & (
  | { readonly type: 'put'; readonly entry: Entry }
  | { readonly type: 'delete'; readonly entry?: undefined }
);

export interface WatchStart {
  readonly clusterId: bigint;
  readonly term: number;
  /** The watch delivers what comes after this revision. */
  readonly revision: number;
}

export function changeOf({ type, kv = {} }: WatchEvent): Change {
  const base = { key: toText(kv.key), keyBytes: toBytes(kv.key), revision: kv.mod_revision ?? 0 };
  const change: Change = type === EventType.DELETE ? { type: 'delete', ...base } : { type: 'put', ...base, entry: entryOf(kv) };
  return Object.defineProperty(change, 'keyBytes', { enumerable: false });
}

/** Throws `AttemptFailed` if the server has ended the watch for another reason than compaction. */
export function checkWatchResponse(response: WatchResponse | null): asserts response is WatchResponse {
  if (response === null) throw new AttemptFailed(broken('the watch was ended'));
  if (!response.canceled || response.compact_revision) return;
  const reason = (response.cancel_reason ?? 'the watch was cancelled').replace(/^rpc error: .*? desc = /, '');
  throw new AttemptFailed(failureOfStatus(new ErrorStatus(GrpcCode.UNAVAILABLE, reason)));
}

export class Watcher {
  readonly #transport: Transport;
  readonly #range: KeyRange;
  readonly #clusterId: bigint;
  #term: number;
  #revision: number;
  #lastEvent: WatchEvent | null = null;
  #failures = 0;

  /** `start` must come from a linearizable read. */
  constructor(transport: Transport, range: KeyRange, start: WatchStart) {
    this.#transport = transport;
    this.#range = range;
    this.#clusterId = start.clusterId;
    this.#term = start.term;
    this.#revision = start.revision;
  }

  /** Waits out every outage, and ends when the signal aborts. Throws LC_COMPACTED, LC_REPLACED and LC_DENIED. */
  async *events(signal: AbortSignal): AsyncGenerator<WatchEvent, void, undefined> {
    while (!signal.aborted) {
      try {
        await this.#checkHistory(signal);
        yield* this.#follow(signal);
      } catch (error) {
        if (signal.aborted) return;
        if (error instanceof AttemptFailed) {
          const { next, reason } = error.failure;
          if (next !== 'retry' && next !== 'tls' && next !== 'login')
            throw new LightconeError(next, `the watch of ${quoted(this.#range.key)} was refused: ${reason}`);
        } else if (!isOutage(error)) throw error;
        await pause(backoffMs(this.#failures++), signal);
      }
    }
  }

  async *#follow(signal: AbortSignal): AsyncGenerator<WatchEvent, void, undefined> {
    const { call, report } = this.#transport.stream(methods.watch, this.#range.key);
    const removeListener = onAbort(signal, () => call.cancel());
    try {
      call.send({ create_request: { ...this.#range, start_revision: Math.max(1, this.#revision), progress_notify: true } }, false);
      for (;;) {
        const response = await call.next();
        checkWatchResponse(response);
        const { header, events = [], created, compact_revision: compactRevision } = response;
        if (header?.cluster_id !== undefined && header.cluster_id !== this.#clusterId) throw this.#replaced('another cluster answers');
        if (compactRevision) throw this.#compacted();
        if (created) continue;
        this.#failures = 0;
        const delivered = this.#revision;
        // Without events it is a progress notification, which a member sends only to a watcher that has caught up.
        this.#revision = Math.max(delivered, (events.length === 0 ? header?.revision : events.at(-1)?.kv?.mod_revision) ?? 0);
        for (const event of events) {
          if (signal.aborted) return;
          this.#lastEvent = event;
          if ((event.kv?.mod_revision ?? 0) > delivered) yield event;
        }
      }
    } catch (error) {
      if (error instanceof AttemptFailed && !signal.aborted) report(error.failure);
      throw error;
    } finally {
      removeListener();
      call.cancel();
    }
  }

  /** A restored cluster may have the old id and may have passed the old revision again; its term and its history give it away. */
  async #checkHistory(signal: AbortSignal): Promise<void> {
    const now = await readRange(this.#transport, { key: this.#range.key, count_only: true }, signal);
    if (now.clusterId !== this.#clusterId) throw this.#replaced('another cluster answers');
    if (now.revision < this.#revision) throw this.#replaced(`the store is at revision ${now.revision}`);
    if (now.term < this.#term) throw this.#replaced(`the store went back from term ${this.#term} to ${now.term}`);
    this.#term = now.term;
    // A restore may skip revisions. A read at one of them says so, also at the first, from which a watch would just continue.
    if (this.#revision > 0 && this.#revision < now.revision)
      await readRange(this.#transport, { key: this.#range.key, count_only: true, revision: this.#revision }, signal).catch((error) => {
        throw hasCode(error, 'LC_COMPACTED') ? this.#compacted() : error;
      });
    const { type, kv } = this.#lastEvent ?? {};
    if (kv === undefined) return;
    try {
      const stored = (await readRange(this.#transport, { key: kv.key, revision: kv.mod_revision }, signal)).response.kvs?.[0];
      const isSame =
        type === EventType.DELETE ? stored === undefined : stored?.mod_revision === kv.mod_revision && stored?.value === kv.value;
      if (!isSame) throw this.#replaced(`the store has another history at revision ${kv.mod_revision}`);
    } catch (error) {
      if (!hasCode(error, 'LC_COMPACTED')) throw error;
    }
  }

  #replaced(why: string): LightconeError {
    const message = `the watch of ${quoted(this.#range.key)} cannot continue after revision ${this.#revision}: ${why}`;
    return new LightconeError('LC_REPLACED', message, { revision: this.#revision });
  }

  #compacted(): LightconeError {
    const message = `the watch of ${quoted(this.#range.key)} cannot continue after revision ${this.#revision}, which is compacted`;
    return new LightconeError('LC_COMPACTED', message, { revision: this.#revision });
  }
}
