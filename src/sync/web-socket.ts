/** Replication over a WebSocket: the browser's, that of Node.js, or one of the package `ws`. Each message is one frame. */
import { LightconeError } from '../core/index.ts';
import { type Link, messageFrom } from '../crdt/index.ts';
import { type Connects, openLink } from './connects.ts';
import { callSafely, deliver, describeError, logError } from './errors.ts';
import { unref } from './pacing.ts';

/** The part of the WebSocket interface that replication uses. */
export interface SocketLike {
  binaryType: string;
  readonly readyState: number;
  /** Bytes that were sent but have not left yet. Without it, a slow peer is not noticed. */
  readonly bufferedAmount?: number;
  /** The other side opened the connection, and sends its name first. */
  readonly isAccepted?: true;
  send(bytes: Uint8Array<ArrayBuffer>): void;
  close(code?: number, reason?: string): void;
  addEventListener(type: 'open' | 'message' | 'close' | 'error', listener: (event: object) => void): void;
}

const OPEN = 1;
/** "Invalid data" of RFC 6455, section 7.4.1. */
const REFUSED = 1007;
/** The same in the range for applications: a browser's `close` throws for codes below 3000, except 1000. */
const REFUSED_BY_BROWSER = 4007;
/** With more than this in its send buffer, a peer gets no further changes until it has caught up. */
const MAX_BUFFERED_BYTES = 1024 * 1024;
const DRAIN_POLL_MS = 20;

/**
 * Exchanges changes until the socket closes. An invalid message closes it, and `onRefused` is told why. To go on later, call it
 * with a new socket, or use `keepReplicating`: only what is missing is sent.
 */
export function replicateOver(socket: SocketLike, replication: Connects, onRefused: (error: LightconeError) => void = () => {}): void {
  let link: Link | null = null;
  let received = 0;
  let drainPoll: ReturnType<typeof setInterval> | undefined;
  const end = (): void => {
    clearInterval(drainPoll);
    link?.close();
    link = null;
  };
  const guarded = (work: () => void): void => {
    try {
      work();
    } catch (cause) {
      const isExpected = cause instanceof LightconeError;
      const error = isExpected ? cause : new LightconeError('LC_BUG', `replication failed: ${describeError(cause)}`, {}, cause);
      if (!isExpected) logError(error);
      end();
      callSafely(onRefused, error);
      closeRefused(socket, error.code);
    }
  };
  const isCongested = (): boolean => (socket.bufferedAmount ?? 0) > MAX_BUFFERED_BYTES;
  const resumeIfDrained = (): void => {
    if (isCongested()) return;
    clearInterval(drainPoll);
    drainPoll = undefined;
    link?.setPaused?.(false);
  };
  const send = (bytes: Uint8Array): void => {
    if (socket.readyState !== OPEN) return;
    socket.send(bytes as Uint8Array<ArrayBuffer>);
    if (drainPoll !== undefined || !isCongested()) return;
    link?.setPaused?.(true);
    drainPoll = unref(setInterval(() => guarded(resumeIfDrained), DRAIN_POLL_MS));
  };
  const open = (): void => {
    link = openLink(replication, (bytes) => guarded(() => send(bytes)), socket.isAccepted);
  };
  const receive = (event: object): void => {
    if (link === null) return;
    const data = 'data' in event ? event.data : null;
    if (!(data instanceof ArrayBuffer)) throw new LightconeError('LC_CODEC', 'a message is a text, not a change of replicated data');
    const message = new Uint8Array(data);
    // Each further greeting would be answered with a whole state.
    if (received++ > 0 && messageFrom(message).kind === 'hello') throw new LightconeError('LC_DELTA', 'a store greets twice');
    deliver(link, message);
  };
  socket.binaryType = 'arraybuffer';
  socket.addEventListener('message', (event) => guarded(() => receive(event)));
  socket.addEventListener('close', end);
  // `close` comes after it. Without a listener, the package `ws` ends the process.
  socket.addEventListener('error', () => {});
  if (socket.readyState === OPEN) guarded(open);
  else socket.addEventListener('open', () => guarded(open));
}

function closeRefused(socket: SocketLike, reason: string): void {
  try {
    socket.close(REFUSED, reason);
  } catch {
    callSafely((code) => socket.close(code, reason), REFUSED_BY_BROWSER);
  }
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
  let pauseMs = Math.min(mostMs, FIRST_PAUSE_MS);
  let timer: ReturnType<typeof setTimeout>;
  let isEnded = false;
  const retry = (): void => {
    if (isEnded) return;
    // Many devices that lost the same server do not all come back at once.
    timer = setTimeout(reconnect, pauseMs * (0.5 + Math.random() / 2));
    pauseMs = Math.min(mostMs, 2 * pauseMs);
  };
  const reconnect = (): void => {
    try {
      attempt();
    } catch (error) {
      logError(error);
      retry();
    }
  };
  const attempt = (): void => {
    let openedMs: number | null = null;
    let isLost = false;
    const lost = (): void => {
      if (isLost) return;
      isLost = true;
      if (openedMs !== null) callSafely(onOnline, false);
      // A server that refuses us again and again is not asked all the time.
      if (openedMs !== null && Date.now() - openedMs > mostMs) pauseMs = Math.min(mostMs, FIRST_PAUSE_MS);
      retry();
    };
    socket = open();
    socket.addEventListener('open', () => {
      openedMs = Date.now();
      callSafely(onOnline, true);
    });
    socket.addEventListener('close', lost);
    // A connection that fails to open is lost, whether or not `close` follows.
    socket.addEventListener('error', () => void (openedMs === null && lost()));
    replicateOver(socket, replication, onRefused);
  };
  attempt();
  return () => {
    isEnded = true;
    clearTimeout(timer);
    socket.close();
  };
}
