/**
 * Reads the start of an HTTP/2 connection before `node:http2` gets it. The first request shows whether the client needs its
 * `:authority` repaired (authority.ts). If it does not, `node:http2` gets the socket itself, which costs less.
 */
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { clearTimeout, setTimeout } from '../../../base/node/real-time.ts';
import { FRAME_HEADER_BYTES, PREFACE_BYTES, repairAuthorities, repairFrame } from './authority.ts';

const [HEADERS, SETTINGS, WINDOW_UPDATE] = [1, 4, 8];
const ACK = 1;
const EMPTY_SETTINGS = Buffer.from([0, 0, 0, SETTINGS, 0, 0, 0, 0, 0]);
const MAX_START_BYTES = 1024 * 1024;
/** A client that has nothing to ask yet still expects an answer to its settings. */
const IDLE_MS = 1000;

/** The position of the first acknowledgement of settings, and the first frame that belongs to no handshake. */
function scan(bytes: Buffer): { ackAt: number; first: Buffer | undefined } {
  const found = { ackAt: -1, first: undefined as Buffer | undefined };
  for (let at = PREFACE_BYTES; at + FRAME_HEADER_BYTES <= bytes.length; ) {
    const end = at + FRAME_HEADER_BYTES + bytes.readUIntBE(at, 3);
    const type = bytes[at + 3];
    if (end > bytes.length) break;
    if (type === SETTINGS && bytes[at + 4] === ACK && found.ackAt < 0) found.ackAt = at;
    if (type !== SETTINGS && type !== WINDOW_UPDATE) found.first ??= bytes.subarray(at, end);
    at = end;
  }
  return found;
}

/** Calls `onReady` when the connection is paused and holds the client's bytes, as if the server had sent nothing yet. */
export function readHttp2Start(socket: Socket, onReady: (connection: Duplex) => void): void {
  let bytes = Buffer.alloc(0);
  let hasSentSettings = false;
  let isIdle = false;
  const onData = (chunk: Buffer): void => {
    bytes = Buffer.concat([bytes, chunk]);
    const { ackAt, first } = scan(bytes);
    if (bytes.length > MAX_START_BYTES) socket.destroy();
    else if (first === undefined && !hasSentSettings) {
      // Go's clients send no request before the server's settings. Their acknowledgement is taken out below.
      hasSentSettings = true;
      socket.write(EMPTY_SETTINGS);
    } else if ((first !== undefined || isIdle) && (ackAt >= 0 || !hasSentSettings)) {
      clearTimeout(timer);
      socket.off('data', onData).pause();
      socket.unshift(hasSentSettings ? Buffer.concat([bytes.subarray(0, ackAt), bytes.subarray(ackAt + FRAME_HEADER_BYTES)]) : bytes);
      // A client without a request yet may turn out to need the repair.
      onReady(first?.[3] === HEADERS && repairFrame(first) === first ? socket : repairAuthorities(socket));
    }
  };
  const timer = setTimeout(() => {
    isIdle = true;
    if (!socket.destroyed) onData(Buffer.alloc(0));
  }, IDLE_MS).unref();
  socket.on('data', onData).resume();
}
