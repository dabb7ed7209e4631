/** Cuts the bytes of a gRPC stream into messages. */
import { ErrorStatus, GrpcCode } from '../messages/index.ts';

const PREFIX_BYTES = 5;

export class FrameReader {
  readonly #maxBytes: number;
  #chunks: Buffer[] = [];
  #held = 0;
  #needed = PREFIX_BYTES;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Whether a message has begun and is not complete. */
  get isPartial(): boolean {
    return this.#held > 0;
  }

  /** Calls `onMessage` for each message that `chunk` completes. After an error, the stream cannot be read further. */
  push(chunk: Buffer, onMessage: (bytes: Buffer) => void): ErrorStatus | null {
    this.#chunks.push(chunk);
    this.#held += chunk.length;
    if (this.#held < this.#needed) return null;
    const bytes = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks);
    let at = 0;
    this.#needed = PREFIX_BYTES;
    while (bytes.length - at >= PREFIX_BYTES) {
      const length = bytes.readUInt32BE(at + 1);
      if (bytes[at] !== 0) return new ErrorStatus(GrpcCode.UNIMPLEMENTED, 'grpc: compressed messages are not supported');
      if (length > this.#maxBytes)
        return new ErrorStatus(GrpcCode.RESOURCE_EXHAUSTED, `grpc: received message larger than max (${length} vs. ${this.#maxBytes})`);
      const end = at + PREFIX_BYTES + length;
      if (end > bytes.length) {
        this.#needed = end - at;
        break;
      }
      onMessage(bytes.subarray(at + PREFIX_BYTES, end));
      at = end;
    }
    this.#held = bytes.length - at;
    this.#chunks = this.#held > 0 ? [bytes.subarray(at)] : [];
    return null;
  }
}
