/** The calls on a connection of a middlebox that speaks HTTP/2. Any number of them may begin or end in one segment. */
import { CallReader, encodeFrame, FrameReader, type Http2Call, requestOfCall, type ServiceRequest } from '../../wire/index.ts';
import type { Connection, End } from '../runtime/network/connection.ts';
import type { Segment } from '../runtime/network/segment.ts';

export interface PassingRequest {
  readonly request: ServiceRequest;
  /** Present on HTTP/2. */
  readonly call?: Http2Call;
}

export class MultiplexedCalls {
  readonly #reader = new CallReader();
  readonly #open = new Map<Http2Call, ServiceRequest>();
  /** Frames can be read only in order, so segments that come before their turn wait here, by their numbers. */
  readonly #early = new Map<number, Uint8Array>();
  #received: number;

  /** `received` is the number of the server's latest segment. */
  constructor(received: number) {
    this.#received = received;
  }

  get hasOpenCalls(): boolean {
    return this.#open.size > 0;
  }

  /** A stream that has begun to answer may stay open for ever, as a subscription does. */
  get isBusy(): boolean {
    return [...this.#open.keys()].some(({ response }) => response.headers.size === 0);
  }

  /** Returns the calls that begin. */
  sent(data: Uint8Array): readonly PassingRequest[] {
    return this.#reader.sent(data).flatMap(({ kind, call }) => {
      if (kind === 'ended') this.#open.delete(call);
      if (kind !== 'began') return [];
      const request = requestOfCall(call);
      this.#open.set(call, request);
      return { request, call };
    });
  }

  /** Returns the server's bytes that are next in order now. */
  reassemble({ number, data }: Segment): readonly Uint8Array[] {
    if (number > this.#received) this.#early.set(number, data);
    const pieces: Uint8Array[] = [];
    for (let next = this.#early.get(this.#received + 1); next !== undefined; next = this.#early.get(this.#received + 1)) {
      this.#early.delete(++this.#received);
      pieces.push(next);
    }
    return pieces;
  }

  /** Returns the calls that are answered, and the streams that get a further message. The first message may be all of an answer. */
  received(data: Uint8Array): readonly PassingRequest[] {
    const answered = new Map<Http2Call, ServiceRequest>();
    for (const { kind, call, data: piece } of this.#reader.received(data)) {
      const isAnswer = kind === 'ended' ? call.end !== 'refused' : piece !== undefined && piece.length < call.response.length;
      if (isAnswer) answered.set(call, this.#open.get(call) as ServiceRequest);
      if (kind === 'ended') this.#open.delete(call);
    }
    return [...answered].map(([call, request]) => ({ request, call }));
  }
}

/**
 * Delays the answers to single calls while the others on their connection go on, as a slow handler does. The simulated `node:http2`
 * writes whole frames, and its header blocks do not depend on each other, so frames of different streams can change places.
 */
export class HeldAnswers implements End {
  readonly #client: End;
  readonly #reader = new FrameReader('server');
  /** The frames that are held, by stream. */
  readonly #held = new Map<number, Buffer[]>();

  constructor(connection: Connection, client: End) {
    this.#client = client;
    connection.end = this;
  }

  hold(streamId: number): void {
    this.#held.set(streamId, this.#held.get(streamId) ?? []);
  }

  release(streamId: number): void {
    const frames = this.#held.get(streamId) ?? [];
    this.#held.delete(streamId);
    if (frames.length > 0) this.#client.arrived(Buffer.concat(frames));
  }

  arrived(data: Uint8Array | null): void {
    if (data === null) {
      for (const streamId of this.#held.keys()) this.release(streamId);
      return this.#client.arrived(null);
    }
    const passing: Buffer[] = [];
    for (const { type, flags, streamId, payload } of this.#reader.read(data))
      (this.#held.get(streamId) ?? passing).push(encodeFrame(type, flags, streamId, payload));
    if (passing.length > 0) this.#client.arrived(Buffer.concat(passing));
  }

  lost(why: Parameters<End['lost']>[0]): void {
    this.#held.clear();
    this.#client.lost(why);
  }

  opened(): void {
    this.#client.opened();
  }

  hasRef(): boolean {
    return this.#client.hasRef?.() !== false;
  }
}
