/** Replication over a WebSocket: the browser's, that of Node.js, or one of the package `ws`. Each message is one frame. */
import { LightconeError } from '../core/index.ts';
import type { Link } from '../crdt/index.ts';
import type { Connects } from './connects.ts';

/** The part of the WebSocket interface that replication uses. */
export interface SocketLike {
  binaryType: string;
  readonly readyState: number;
  /** The other side opened the connection, and sends its name first. */
  readonly isAccepted?: true;
  send(bytes: Uint8Array<ArrayBuffer>): void;
  close(code?: number, reason?: string): void;
  addEventListener(type: 'open' | 'message' | 'close' | 'error', listener: (event: object) => void): void;
}

const OPEN = 1;
/** "Invalid data" of RFC 6455, section 7.4.1. */
const REFUSED = 1007;

/**
 * Exchanges changes until the socket closes. An invalid message closes it, and `onRefused` is told why. To go on later, call it
 * with a new socket, or use `keepReplicating`: only what is missing is sent.
 */
export function replicateOver(socket: SocketLike, replication: Connects, onRefused: (error: LightconeError) => void = () => {}): void {
  let link: Link | null = null;
  const open = (): void => {
    link = replication.connect((bytes) => {
      if (socket.readyState === OPEN) socket.send(bytes as Uint8Array<ArrayBuffer>);
    }, socket.isAccepted);
  };
  socket.binaryType = 'arraybuffer';
  socket.addEventListener('message', (event) => {
    try {
      const data = 'data' in event ? event.data : null;
      if (!(data instanceof ArrayBuffer)) throw new LightconeError('LC_CODEC', 'a message is a text, not a change of replicated data');
      link?.receive(new Uint8Array(data));
    } catch (error) {
      if (!(error instanceof LightconeError)) throw error;
      onRefused(error);
      socket.close(REFUSED, error.code);
    }
  });
  socket.addEventListener('close', () => link?.close());
  // `close` comes after it. Without a listener, the package `ws` ends the process.
  socket.addEventListener('error', () => {});
  if (socket.readyState === OPEN) open();
  else socket.addEventListener('open', open);
}

export interface KeepOptions {
  readonly onRefused?: (error: LightconeError) => void;
  /** Called with true when a socket opens, and with false when it is lost. */
  readonly onOnline?: (isOnline: boolean) => void;
  /** The longest pause before the next attempt. The default is 30 s; the first pauses are shorter. */
  readonly mostMs?: number;
}

const FIRST_PAUSE_MS = 250;

/** Opens a socket, and reconnects whenever it is lost. Returns a function that stops it. */
export function keepReplicating(
  open: () => SocketLike,
  replication: Connects,
  { onRefused, onOnline, mostMs = 30_000 }: KeepOptions = {},
): () => void {
  let socket: SocketLike;
  let pauseMs = FIRST_PAUSE_MS;
  let timer: ReturnType<typeof setTimeout>;
  let isEnded = false;
  const attempt = (): void => {
    let openedMs = 0;
    socket = open();
    socket.addEventListener('open', () => {
      openedMs = Date.now();
      onOnline?.(true);
    });
    socket.addEventListener('close', () => {
      if (openedMs > 0) onOnline?.(false);
      if (isEnded) return;
      // A server that refuses us again and again is not asked all the time.
      if (openedMs > 0 && Date.now() - openedMs > mostMs) pauseMs = FIRST_PAUSE_MS;
      // Many devices that lost the same server do not all come back at once.
      timer = setTimeout(attempt, pauseMs * (0.5 + Math.random() / 2));
      pauseMs = Math.min(mostMs, 2 * pauseMs);
    });
    replicateOver(socket, replication, onRefused);
  };
  attempt();
  return () => {
    isEnded = true;
    clearTimeout(timer);
    socket.close();
  };
}
