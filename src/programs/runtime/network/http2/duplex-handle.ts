/**
 * Stands in for the native `JSStream`. Node.js wraps any duplex stream in a socket with such a handle, if a session is to run on it.
 * The wrapper sets the `on` members.
 */
import { emitRead, errorNumber, type HandleRequest, reportPendingWrite, type SocketHandle } from './socket-link.ts';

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

  writeBuffer(request: HandleRequest, data: Uint8Array): number {
    const status = this.onwrite(request, [data]);
    reportPendingWrite(data.length);
    return status;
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
