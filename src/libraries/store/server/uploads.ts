/** Bounds the memory of requests that have begun to arrive and are not complete, over all connections. */
import { clearTimeout, setTimeout } from '../../../base/node/real-time.ts';
import { ErrorStatus, etcdErrors, GrpcCode } from '../messages/index.ts';

const MAX_HELD_BYTES = 128 * 1024 * 1024;
const UPLOAD_TIMEOUT_MS = 30_000;

const tooSlow = new ErrorStatus(GrpcCode.DEADLINE_EXCEEDED, `the request did not arrive within ${UPLOAD_TIMEOUT_MS / 1000} s`);

interface Refusable {
  end(error: ErrorStatus): void;
}

export class Uploads {
  readonly #held = new Map<Refusable, { bytes: number; readonly timer: NodeJS.Timeout }>();
  #bytes = 0;

  /** Notes more bytes of an incomplete request. When there are too many, the oldest requests are refused. */
  add(call: Refusable, bytes: number): void {
    const upload = this.#held.get(call) ?? { bytes: 0, timer: setTimeout(() => this.#refuse(call, tooSlow), UPLOAD_TIMEOUT_MS).unref() };
    this.#held.set(call, upload);
    upload.bytes += bytes;
    this.#bytes += bytes;
    for (const oldest of this.#held.keys()) {
      if (this.#bytes <= MAX_HELD_BYTES) break;
      this.#refuse(oldest, etcdErrors.tooManyRequests);
    }
  }

  release(call: Refusable): void {
    const upload = this.#held.get(call);
    if (upload === undefined) return;
    clearTimeout(upload.timer);
    this.#bytes -= upload.bytes;
    this.#held.delete(call);
  }

  #refuse(call: Refusable, error: ErrorStatus): void {
    this.release(call);
    call.end(error);
  }
}
