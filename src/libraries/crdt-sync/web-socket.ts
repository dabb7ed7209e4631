/** Replication over a WebSocket: the browser's, that of Node.js, or one of the package `ws`. Each message is one frame. */
import { checkFields, LightconeError, type OptionFields } from '../../base/core/index.ts';
import { type Connects, isClosedStore } from './connects.ts';
import { callSafely, deliver, describeError, logError } from './errors.ts';
import { unref } from './pacing.ts';
import { refusalByPeer } from './refusals.ts';
import { fitMessage, MIN_PIECE_BYTES } from './sizes.ts';
import { SocketProtocol } from './socket-protocol.ts';
import { ResumableLink } from './transfers.ts';

/** The part of the WebSocket interface that replication uses. */
export interface SocketLike {
  binaryType: string;
  readonly readyState: number;
  /** Bytes that were sent but have not left yet. Without it, a slow peer is not noticed. */
  readonly bufferedAmount?: number;
  /** The other side opened the connection, and sends its name first. */
  readonly isAccepted?: true;
  /** The largest message that this end takes, if it has a limit of its own. */
  readonly maxBytes?: number;
  send(bytes: Uint8Array<ArrayBuffer>): void;
  close(code?: number, reason?: string): void;
  addEventListener(type: 'open' | 'message' | 'close' | 'error', listener: (event: object) => void): void;
}

const OPEN = 1;
/** "Invalid data" of RFC 6455, section 7.4.1. */
const REFUSED = 1007;
/** The same in the range for applications: a browser's `close` throws for codes below 3000, except 1000. */
const REFUSED_BY_BROWSER = 4007;
/** "Message too big". */
const TOO_BIG = 1009;
/** With more than this in its send buffer, a peer gets no further changes until it has caught up. */
const MAX_BUFFERED_BYTES = 1024 * 1024;
const DRAIN_POLL_MS = 20;

type OnRefused = (error: LightconeError) => void;

/** What `keepReplicating` needs of one socket's exchange. */
interface Session {
  readonly protocol: SocketProtocol;
  ping(): void;
  /** False once the session has ended, as after a refusal. */
  hasProgressed(): boolean;
  end(): void;
}

/**
 * Exchanges changes until the socket closes. An invalid message closes it, and `onRefused` is told why. To go on later, call it
 * with a new socket, or use `keepReplicating`: only what is missing is sent.
 */
export function replicateOver(socket: SocketLike, replication: Connects, onRefused?: (error: LightconeError) => void): void {
  startSession(socket, replication, onRefused, { pieceBytes: Number.POSITIVE_INFINITY });
}

/** A larger state than `limit.pieceBytes` travels in pieces, both ways. The limit is lowered if a message is refused for its size. */
function startSession(socket: SocketLike, replication: Connects, onRefused: OnRefused | undefined, limit: { pieceBytes: number }): Session {
  let link: ResumableLink | null = null;
  let largestSent = 0;
  let hasRefused = false;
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
      const error = cause instanceof LightconeError ? cause : loggedBug(cause);
      hasRefused = true;
      end();
      callSafely(onRefused ?? (isLasting(error) ? logError : undefined), error);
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
    largestSent = Math.max(largestSent, bytes.length);
    socket.send(bytes as Uint8Array<ArrayBuffer>);
    if (drainPoll !== undefined || !isCongested()) return;
    link?.setPaused?.(true);
    drainPoll = unref(setInterval(() => guarded(resumeIfDrained), DRAIN_POLL_MS));
  };
  const protocol = new SocketProtocol(send, limit.pieceBytes);
  const sendFitted = (bytes: Uint8Array): void => {
    for (const piece of fitMessage(bytes, protocol.pieceBytes)) protocol.send(piece);
  };
  const open = (): void => {
    const onEnd = (): void => {
      end();
      callSafely(() => socket.close(), undefined);
    };
    const options = { waits: socket.isAccepted, maxBytes: socket.maxBytes, onEnd };
    link = new ResumableLink(replication, (bytes) => guarded(() => sendFitted(bytes)), options);
  };
  const closed = (event: object): void => {
    end();
    if (!hasRefused) reportRefusalByPeer(event, onRefused);
    if (!('code' in event) || event.code !== TOO_BIG) return;
    limit.pieceBytes = Math.max(MIN_PIECE_BYTES, Math.min(limit.pieceBytes, largestSent) / 2);
    callSafely(onRefused ?? logError, tooBigError(largestSent));
  };
  const receive = (event: object): void => {
    if (link === null) return;
    const message = bytesOf(event);
    if (protocol.receive(message)) deliver(link, message);
  };
  socket.binaryType = 'arraybuffer';
  socket.addEventListener('message', (event) => guarded(() => receive(event)));
  socket.addEventListener('close', closed);
  // `close` comes after it. Without a listener, the package `ws` ends the process.
  socket.addEventListener('error', () => {});
  if (socket.readyState === OPEN) guarded(open);
  else socket.addEventListener('open', () => guarded(open));
  return { protocol, ping: () => guarded(() => protocol.ping()), hasProgressed: () => link?.hasProgressed === true, end };
}

function loggedBug(cause: unknown): LightconeError {
  const error = new LightconeError('LC_BUG', `replication failed: ${describeError(cause)}`, {}, cause);
  logError(error);
  return error;
}

/** A clock, size, version or type that no retry can change must not go unnoticed. */
const isLasting = ({ code, data }: LightconeError): boolean =>
  code === 'LC_CLOCK' || ['length', 'version', 'kind', 'own'].some((field) => field in data);

function reportRefusalByPeer(event: object, onRefused: OnRefused | undefined): void {
  const { code, reason } = event as { readonly code?: number; readonly reason?: unknown };
  if ((code !== REFUSED && code !== REFUSED_BY_BROWSER) || !/^LC_[A-Z_]+$/.test(String(reason))) return;
  // A server that shuts down refuses nothing.
  if (reason !== 'LC_CLOSED') callSafely(onRefused ?? logError, refusalByPeer(String(reason)));
}

/** The close code does not say in which direction the message went. */
function tooBigError(largestSent: number): LightconeError {
  const what = largestSent > MIN_PIECE_BYTES ? `a message of ${largestSent} bytes, or one for this replica` : 'a message for this replica';
  const advice = 'raise the size limit of the server (maxBytes) or proxy if this goes on';
  return new LightconeError('LC_DELTA', `the other side or a proxy refuses ${what}: ${advice}`, { length: largestSent });
}

function bytesOf(event: object): Uint8Array {
  const data = 'data' in event ? event.data : null;
  if (!(data instanceof ArrayBuffer)) throw new LightconeError('LC_CODEC', 'a message is a text, not a change of replicated data');
  return new Uint8Array(data);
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

const KEEP_FIELDS: OptionFields<KeepOptions> = { onRefused: 'warn', onOnline: 'warn', mostMs: 'warn' };

const FIRST_PAUSE_MS = 250;
const PING_MS = 15_000;
/** A socket is lost after this many intervals in a row without a sign of life. */
const SILENT_PINGS = 3;

/** Pings while nothing arrives, and calls `onDead` if that goes on. Intervals are counted, so a sleeping tab does no harm. */
function watchSilence(socket: SocketLike, session: Session, maxSilent: () => number, onDead: () => void): () => void {
  let silent = 0;
  let buffered = 0;
  socket.addEventListener('message', () => {
    silent = 0;
  });
  const timer = setInterval(() => {
    if (session.protocol.isPlain) return;
    // The ping may wait behind a long upload.
    if ((socket.bufferedAmount ?? 0) < buffered) silent = 0;
    buffered = socket.bufferedAmount ?? 0;
    if (++silent > maxSilent()) onDead();
    else session.ping();
  }, PING_MS);
  unref(timer);
  return () => clearInterval(timer);
}

/** Opens a socket, and reconnects whenever it is lost or stays silent, until the replica is closed. Returns a function that stops it. */
export function keepReplicating(open: () => SocketLike, replication: Connects, options: KeepOptions = {}): () => void {
  checkFields('keepReplicating', options, KEEP_FIELDS);
  const { onRefused, onOnline, mostMs = 30_000 } = options;
  let socket: SocketLike;
  let pauseMs = Math.min(mostMs, FIRST_PAUSE_MS);
  let timer: ReturnType<typeof setTimeout>;
  let isEnded = false;
  let stopWatching = (): void => {};
  /** It grows with each silent socket: a long download looks like silence, and must get through in the end. */
  let maxSilent = SILENT_PINGS;
  const limit = { pieceBytes: Number.POSITIVE_INFINITY };
  const retry = (): void => {
    if (isEnded || isClosedStore(replication)) return;
    // Many devices that lost the same server do not all come back at once.
    timer = setTimeout(reconnect, pauseMs * (0.5 + Math.random() / 2));
    pauseMs = Math.min(mostMs, 2 * pauseMs);
  };
  const reconnect = (): void => {
    if (isClosedStore(replication)) return;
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
      stopWatching();
      if (openedMs !== null) callSafely(onOnline, false);
      // A server that refuses us again and again is not asked all the time.
      if (openedMs !== null && (Date.now() - openedMs > mostMs || session.hasProgressed())) pauseMs = Math.min(mostMs, FIRST_PAUSE_MS);
      retry();
    };
    const current = open();
    socket = current;
    socket.addEventListener('open', () => {
      openedMs = Date.now();
      callSafely(onOnline, true);
    });
    socket.addEventListener('close', lost);
    // A connection that fails to open is lost, whether or not `close` follows.
    socket.addEventListener('error', () => void (openedMs === null && lost()));
    const session = startSession(current, replication, onRefused, limit);
    const patience = (): number => (session.protocol.hasAnsweredPing ? SILENT_PINGS : maxSilent);
    stopWatching = watchSilence(current, session, patience, () => {
      maxSilent = current.readyState === OPEN ? 2 * patience() : maxSilent;
      session.end();
      // On a dead connection the event `close` may take minutes.
      lost();
      callSafely(() => current.close(), undefined);
    });
  };
  attempt();
  return () => {
    isEnded = true;
    clearTimeout(timer);
    stopWatching();
    socket.close();
  };
}
