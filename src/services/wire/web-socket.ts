/** What is said over a WebSocket, for a diagram (RFC 6455, section 5.2): texts and closes. Frames in pieces stay as they are. */

/** By the first byte of a frame that is a whole message. */
const KINDS: { readonly [byte: number]: string } = { 129: 'text', 130: 'binary', 136: 'close', 137: 'ping', 138: 'pong' };
const SHORT = 125;

interface Frame {
  readonly kind: string;
  readonly payload: Uint8Array;
  readonly end: number;
}

function frameAt(data: Uint8Array, at: number): Frame | null {
  const kind = KINDS[data[at] as number];
  const second = data[at + 1] ?? 0;
  const short = second & 127;
  // Nobody reads a message of 64 KiB in a diagram.
  if (kind === undefined || short > SHORT + 1) return null;
  const length = short <= SHORT ? short : ((data[at + 2] ?? 0) << 8) | (data[at + 3] ?? 0);
  const mask = at + (short <= SHORT ? 2 : 4);
  const start = second < 128 ? mask : mask + 4;
  const payload = Uint8Array.from(data.subarray(start, start + length));
  if (start > mask) for (let i = 0; i < payload.length; i++) payload[i] = (payload[i] as number) ^ (data[mask + (i & 3)] as number);
  return { kind, payload, end: start + length };
}

/** Null: these are no whole frames. */
export function webSocketInWords(data: Uint8Array): string | null {
  const words: string[] = [];
  let at = 0;
  while (at < data.length) {
    const frame = frameAt(data, at);
    if (frame === null || frame.end > data.length) return null;
    words.push(frame.kind === 'text' ? new TextDecoder().decode(frame.payload) : frame.kind);
    at = frame.end;
  }
  return `ws ${words.join(' ')}`;
}
