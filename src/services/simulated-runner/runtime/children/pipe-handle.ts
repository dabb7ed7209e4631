/**
 * What libuv's pipe handle is to `node:child_process`: one end of a pair of Unix sockets between two processes of a node. It carries a
 * standard stream, or messages and the sockets that go with them. It is never full.
 */
import { currentFlow, type Flow, inFlow } from '../network/flows.ts';
import { TcpHandle } from '../network/tcp-handle.ts';
import { joinChunks } from '../network/write-chunks.ts';
import { current, type Handle, type Life, refuse } from '../process/life.ts';
import { binding, type StreamWrap, type Uv } from '../process/node-internals.ts';

/** The time that a write takes to reach its reader. */
const FASTEST_US = 20;
export const SLOWEST_PIPE_US = 300;

interface Piece {
  /** Null: the end of the stream. */
  readonly data: Uint8Array | null;
  readonly atUs: number;
  readonly flow: Flow | undefined;
  readonly socket?: TcpHandle | undefined;
}

/** The kernel's side of one end. A process that inherits the end has a further handle for it. */
class PipeEnd {
  peer: PipeEnd | null = null;
  holders: readonly PipeHandle[] = [];
  readonly unread: Piece[] = [];
  /** It has said that it has no more to say. */
  hasEnded = false;
  #lastArrivalUs = 0;

  get reader(): PipeHandle | undefined {
    return this.holders.findLast(({ reading }) => reading);
  }

  put(sender: Life, data: Uint8Array | null, socket?: TcpHandle): void {
    const atUs = Math.max(this.#lastArrivalUs, sender.nowUs + sender.random.between(FASTEST_US, SLOWEST_PIPE_US));
    this.#lastArrivalUs = atUs;
    this.unread.push({ data, atUs, flow: socket?.flowOfClient ?? currentFlow(), socket });
    this.reader?.readAt(atUs);
  }
}

let streams: StreamWrap | undefined;
const streamWrap = (): StreamWrap => (streams ??= binding<StreamWrap>('stream_wrap'));

export class PipeHandle implements Handle {
  readonly #life: Life;
  #end = new PipeEnd();
  #isClosed = false;
  #hasRef = true;
  // Names that Node.js knows.
  reading = false;
  bytesRead = 0;
  bytesWritten = 0;
  fd = -1;
  readonly writeQueueSize = 0;
  readonly isStreamBase = false;
  pendingHandle: TcpHandle | null = null;
  onread: (buffer?: ArrayBufferLike) => unknown = () => undefined;

  /** Node.js passes the type of the pipe, and means the running process. */
  constructor(_type?: number, life = current() as Life) {
    this.#life = life;
    this.#end.holders = [this];
    life.handles.add(this);
  }

  /** Gives `life` the other end. */
  connectTo(life: Life): PipeHandle {
    const other = new PipeHandle(undefined, life);
    other.#end.peer = this.#end;
    this.#end.peer = other.#end;
    return other;
  }

  /** Gives `life` the same end. */
  duplicateFor(life: Life): PipeHandle {
    const other = new PipeHandle(undefined, life);
    other.#end = this.#end;
    this.#end.holders = [...this.#end.holders, other];
    return other;
  }

  // Reading.

  readStart(): number {
    this.reading = true;
    for (const { atUs } of this.#end.unread) this.readAt(atUs);
    return 0;
  }

  readStop(): number {
    this.reading = false;
    return 0;
  }

  readAt(atUs: number): void {
    this.#life.post(Math.max(0, atUs - this.#life.nowUs), () => this.#readPiece());
  }

  #readPiece(): void {
    const { unread } = this.#end;
    const [piece] = unread;
    if (!this.reading || this.#isClosed || piece === undefined || piece.atUs > this.#life.nowUs) return;
    const { streamBaseState: state, kReadBytesOrError, kArrayBufferOffset } = streamWrap();
    const { data, flow = {}, socket } = piece;
    // The end of the stream stays, for each process that has inherited this end.
    if (data === null) this.reading = false;
    else unread.shift();
    this.bytesRead += data?.length ?? 0;
    this.pendingHandle = socket ?? null;
    state[kReadBytesOrError] = data?.length ?? binding<Uv>('uv').UV_EOF;
    state[kArrayBufferOffset] = 0;
    inFlow(() => this.onread(data === null ? undefined : new Uint8Array(data).buffer), flow);
  }

  /** For `fs.readSync`. No other process can run while this one waits. */
  readSync(into: Uint8Array): number {
    const { unread } = this.#end;
    const [piece] = unread;
    if (piece === undefined) throw refuse(this.#life.name, 'a blocking read of its standard input', 'read `process.stdin` as a stream');
    if (piece.data === null) return 0;
    const taken = piece.data.subarray(0, into.length);
    into.set(taken);
    if (taken.length === piece.data.length) unread.shift();
    else unread[0] = { ...piece, data: piece.data.subarray(taken.length) };
    return taken.length;
  }

  // Writing.

  writeBuffer(_request: unknown, data: Uint8Array, socket?: unknown): number {
    return this.#write(Uint8Array.from(data), socket);
  }

  writeUtf8String(_request: unknown, text: string, socket?: unknown): number {
    return this.#write(Buffer.from(text, 'utf8'), socket);
  }

  writeLatin1String(_request: unknown, text: string): number {
    return this.#write(Buffer.from(text, 'latin1'));
  }

  writeAsciiString(request: unknown, text: string): number {
    return this.writeLatin1String(request, text);
  }

  writeUcs2String(_request: unknown, text: string): number {
    return this.#write(Buffer.from(text, 'utf16le'));
  }

  writev(_request: unknown, chunks: readonly (Uint8Array | string)[], allBuffers: boolean): number {
    return this.#write(joinChunks(chunks, allBuffers));
  }

  #write(data: Uint8Array, socket?: unknown): number {
    const { streamBaseState: state, kBytesWritten, kLastWriteWasAsync } = streamWrap();
    state[kBytesWritten] = data.length;
    state[kLastWriteWasAsync] = 0;
    // `process.exit` only throws here, so a `finally` block may run after it.
    if (this.#life.hasExited) return 0;
    if (socket && !(socket instanceof TcpHandle))
      throw refuse(this.#life.name, 'a message with a handle other than a TCP socket or server', 'send its data instead');
    return this.send(data, (socket ?? undefined) as TcpHandle | undefined) ? 0 : binding<Uv>('uv').UV_EPIPE;
  }

  /** Returns false if nobody has the other end any more. */
  send(data: Uint8Array, socket?: TcpHandle): boolean {
    const { peer, hasEnded } = this.#end;
    const receiver = peer?.holders.at(-1);
    if (peer === null || receiver === undefined || hasEnded) return false;
    this.bytesWritten += data.length;
    if (data.length > 0) peer.put(this.#life, data, socket?.duplicateFor(receiver.#life));
    return true;
  }

  shutdown(request: { oncomplete(status: number): void }): number {
    this.sendEnd();
    this.#life.schedule(0, () => request.oncomplete(0));
    return 0;
  }

  sendEnd(): void {
    const end = this.#end;
    if (!end.hasEnded) end.peer?.put(this.#life, null);
    end.hasEnded = true;
  }

  // The end.

  close(done?: () => void): void {
    this.release();
    if (done !== undefined) this.#life.schedule(0, () => done.call(this));
  }

  release(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#life.handles.delete(this);
    const end = this.#end;
    end.holders = end.holders.filter((other) => other !== this);
    end.reader?.readStart();
    if (end.holders.length > 0) return;
    this.sendEnd();
    for (const { socket } of end.unread.splice(0)) socket?.close();
  }

  ref(): void {
    this.#hasRef = true;
  }

  unref(): void {
    this.#hasRef = false;
  }

  hasRef(): boolean {
    return this.#hasRef && this.reading;
  }

  getAsyncId(): number {
    return 0;
  }

  setBlocking(): number {
    return 0;
  }
}
