/** Keeps a channel from sending or storing what its readers would refuse. */
import { LightconeError } from '../../base/core/index.ts';
import { type ChangeMessage, changeBytes, changeFrom, MAX_CHANGE_BYTES, messageBytes, messageFrom, splitMessage } from '../crdt/index.ts';
import { chunkFrom, chunkMessages } from './chunks.ts';

/** Pieces get no smaller than this, whatever a server refuses. */
export const MIN_PIECE_BYTES = 4096;

/** The error for a change that no replica accepts, or null. */
export function sizeError({ length }: Uint8Array): LightconeError | null {
  if (length <= MAX_CHANGE_BYTES) return null;
  const problem = `a value or document of ${length} bytes cannot be sent, because replicas accept ${MAX_CHANGE_BYTES}`;
  return new LightconeError('LC_DELTA', `${problem}: delete it or make it smaller`, { length });
}

/** Halves a counter's list of writers until the pieces fit. Only the last one moves the receiver's cursor. */
function splitCounter(message: ChangeMessage, maxBytes: number): readonly ChangeMessage[] {
  const state = message.change.length > maxBytes ? changeFrom(message.change) : null;
  if (state === null || !('steps' in state) || state.steps.length < 2) return [message];
  const half = Math.ceil(state.steps.length / 2);
  return [
    { ...message, number: message.base, change: changeBytes({ ...state, steps: state.steps.slice(0, half) }) },
    { ...message, change: changeBytes({ ...state, steps: state.steps.slice(half) }) },
  ].flatMap((piece) => splitCounter(piece, maxBytes));
}

/** The message, or pieces of it if it is a larger state. Throws LC_DELTA if no replica accepts it. */
export function fitMessage(bytes: Uint8Array, maxBytes: number): readonly Uint8Array[] {
  if (bytes.length <= Math.min(maxBytes, MAX_CHANGE_BYTES)) return [bytes];
  const chunk = chunkFrom(bytes);
  if (chunk !== null) return chunkMessages(chunk, Math.floor(maxBytes));
  const message = messageFrom(bytes);
  if (message.kind !== 'change') return [bytes];
  const error = sizeError(message.change);
  if (error !== null) throw error;
  const pieces = splitMessage(message, maxBytes);
  return (pieces.length > 1 ? pieces : splitCounter(message, maxBytes)).map(messageBytes);
}
