/** The changes of one key that the store still has. Only a watch shows deletions, so it replays one up to the present. */

import { LightconeError } from '../../../base/core/index.ts';
import { clearInterval, clearTimeout, setInterval, setTimeout } from '../../../base/node/real-time.ts';
import { type ByteString, EventType, methods, type WatchEvent } from '../messages/index.ts';
import { quoted } from './entry.ts';
import { AttemptFailed, broken, hasCode } from './failure.ts';
import { readRange } from './pages.ts';
import { onAbort } from './signals.ts';
import type { Transport } from './transport.ts';
import { checkWatchResponse } from './watch.ts';

export interface History {
  /** The newest changes, oldest first. */
  readonly events: readonly WatchEvent[];
  /** Earlier changes are compacted. 0 if none are. */
  readonly compactRevision: number;
}

const QUIET_MS = 500;
const MAX_ATTEMPTS = 5;

/**
 * A key that exists ends its history with its last write. For a missing key, the end is a progress answer. etcd 3.4.23 gives that
 * answer even to a watcher that is behind, so it takes two of them, each after a quiet period.
 */
async function replay(transport: Transport, key: ByteString, from: number, limit: number, signal: AbortSignal): Promise<History | number> {
  const now = await readRange(transport, { key }, signal);
  const last = now.response.kvs?.[0]?.mod_revision;
  const first = (await readRange(transport, { key, revision: Math.max(from, 1) }, signal).catch(unlessCompacted))?.response.kvs?.[0];
  const events: WatchEvent[] = first === undefined ? [] : [{ type: EventType.PUT, kv: first }];
  const reached = (): number => events.at(-1)?.kv?.mod_revision ?? 0;
  const { call, report } = transport.stream(methods.watch);
  const removeListener = onAbort(signal, () => call.cancel());
  const timer = setInterval(() => last === undefined && call.send({ progress_request: {} }, false), QUIET_MS);
  const stalled = setTimeout(() => call.cancel(broken('no answer in time')), transport.settings.timeoutMs + 2 * QUIET_MS);
  try {
    call.send({ create_request: { key, start_revision: Math.max(from, 1) } }, false);
    for (let quiet = 0; last === undefined ? quiet < 2 : reached() < last; ) {
      const response = await call.next();
      checkWatchResponse(response);
      if (response.compact_revision) return response.compact_revision;
      quiet = response.events === undefined && !response.created && (response.header?.revision ?? 0) >= now.revision ? quiet + 1 : 0;
      for (const event of response.events ?? []) {
        const revision = event.kv?.mod_revision ?? 0;
        if (revision > now.revision) return { events: events.slice(-limit), compactRevision: from };
        if (revision > reached()) events.push(event);
      }
      events.splice(0, events.length - limit);
      timer.refresh();
      stalled.refresh();
    }
    return { events, compactRevision: from };
  } catch (error) {
    if (error instanceof AttemptFailed) report(error.failure);
    throw error;
  } finally {
    clearInterval(timer);
    clearTimeout(stalled);
    removeListener();
    call.cancel();
  }
}

function unlessCompacted(error: unknown): undefined {
  if (!hasCode(error, 'LC_COMPACTED')) throw error;
}

export async function readHistory(transport: Transport, key: ByteString, limit: number, signal: AbortSignal): Promise<History> {
  let [from, reason] = [0, 'it is compacted faster than it can be read'];
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    try {
      const result = await replay(transport, key, from, limit, signal);
      if (typeof result !== 'number') return result;
      from = result;
    } catch (error) {
      if (!(error instanceof AttemptFailed)) throw error;
      reason = error.failure.reason;
    }
  }
  throw new LightconeError('LC_UNAVAILABLE', `the history of ${quoted(key)} could not be read: ${reason}`);
}
