/** Streams a member's snapshot. Its last 32 bytes are the SHA-256 of the bytes before them, and stay part of the backup. */

import { createHash } from 'node:crypto';
import { LightconeError } from '../../../base/core/index.ts';
import { clearTimeout, setTimeout } from '../../../base/node/real-time.ts';
import { methods } from '../messages/index.ts';
import { AttemptFailed, broken, hasCode } from './failure.ts';
import { readRange } from './pages.ts';
import { onAbort } from './signals.ts';
import type { OpenStream, Transport } from './transport.ts';

const HASH_BYTES = 32;

/** Throws after the last piece if the checksum is wrong, so the pieces must not be used before the end. */
export async function* readBackup(transport: Transport, signal: AbortSignal, local: boolean): AsyncGenerator<Uint8Array, void, undefined> {
  // The read finds a member that has a quorum, and makes it catch up with every acknowledged write.
  await readRange(transport, { key: '\0', count_only: true, serializable: local }, signal).catch((error) => {
    if (local || !hasCode(error, 'LC_UNAVAILABLE')) throw error;
    throw new LightconeError(error.code, `${error.message}; without a quorum, --local saves what one member has`, error.data);
  });
  const hash = createHash('sha256');
  let tail = Buffer.alloc(0);
  let stream: OpenStream<object, { blob?: string | undefined }> | undefined;
  let removeListener = (): void => {};
  try {
    stream = transport.stream(methods.snapshot, undefined, local);
    const { call } = stream;
    removeListener = onAbort(signal, () => call.cancel());
    call.send({}, true);
    for (;;) {
      const stalled = setTimeout(() => call.cancel(broken('no data in time')), Math.max(60_000, transport.settings.timeoutMs));
      const response = await call.next().finally(() => clearTimeout(stalled));
      if (response === null) break;
      const piece = Buffer.from(response.blob ?? '', 'latin1');
      const held = Buffer.concat([tail, piece]);
      hash.update(held.subarray(0, -HASH_BYTES));
      tail = held.subarray(-HASH_BYTES);
      yield piece;
    }
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof AttemptFailed)) throw error;
    const { next, reason } = error.failure;
    throw new LightconeError(next === 'LC_DENIED' || next === 'LC_REFUSED' ? next : 'LC_UNAVAILABLE', `the backup failed: ${reason}`);
  } finally {
    removeListener();
    stream?.call.cancel();
  }
  if (!hash.digest().equals(tail)) throw new LightconeError('LC_UNAVAILABLE', 'the backup does not match its SHA-256 checksum: try again');
}
