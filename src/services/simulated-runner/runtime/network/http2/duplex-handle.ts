/**
 * Stands in for the native `JSStream`. Node.js wraps any duplex stream in a socket with such a handle, if a session is to run on it.
 * The wrapper sets the `on` members.
 */
import { beginWrite, emitRead, errorNumber, type HandleRequest, type SocketHandle, type WriteResult } from './socket-link.ts';

export class DuplexHandle implements SocketHandle {
  readonly isStreamBase = true;
  declare onread: SocketHandle['onread'];
  declare onreadstart: () => number;
  declare onreadstop: () => number;
  declare onshutdown: (request: HandleRequest) => number;
  declare onwrite: (request: HandleRequest, buffers: readonly Uint8Array[]) => number;

  getAsyncId(): number {
    return 0;
  }

  readStart(): number {
    return this.onreadstart();
  }

  readStop(): number {
    return this.onreadstop();
  }

  readBuffer(data: Uint8Array): void {
    emitRead(this, data);
  }

  emitEOF(): void {
    emitRead(this, errorNumber('EOF'));
  }

  writeBuffer(request: HandleRequest | null, data: Uint8Array): WriteResult {
    return beginWrite(request, data.length, (pending) => this.onwrite(pending, [data]));
  }

  shutdown(request: HandleRequest): number {
    return this.onshutdown(request);
  }

  finishWrite(request: HandleRequest, status: number): void {
    request.oncomplete(status);
  }

  finishShutdown(request: HandleRequest, status: number): void {
    request.oncomplete(status);
  }
}
