/** Keeps a channel from sending or storing what its readers would refuse. */
import { LightconeError } from '../core/index.ts';
import { messageBytes, messageFrom } from '../crdt/index.ts';
import { MAX_CHANGE_BYTES, splitMessage } from '../crdt/internal.ts';

/** Pieces get no smaller than this, whatever a server refuses. */
export const MIN_PIECE_BYTES = 4096;

/** The error for a change that no replica accepts, or null. */
export function sizeError({ length }: Uint8Array): LightconeError | null {
  if (length <= MAX_CHANGE_BYTES) return null;
  const problem = `a value or document of ${length} bytes cannot be sent, because replicas accept ${MAX_CHANGE_BYTES}`;
  return new LightconeError('LC_DELTA', `${problem}: delete it or make it smaller`, { length });
}

/** The message, or pieces of it if it is a larger state. Throws LC_DELTA if no replica accepts it. */
export function fitMessage(bytes: Uint8Array, maxBytes: number): readonly Uint8Array[] {
  if (bytes.length <= Math.min(maxBytes, MAX_CHANGE_BYTES)) return [bytes];
  const message = messageFrom(bytes);
  if (message.kind !== 'change') return [bytes];
  const error = sizeError(message.change);
  if (error !== null) throw error;
  return splitMessage(message, maxBytes).map(messageBytes);
}
