/**
 * What two ends of a WebSocket add to the messages of replication: a ping that a browser can send, and a second greeting for an
 * end that began to listen late. Each end announces them among the cursors of its greeting, where earlier releases ignore them.
 */
import { LightconeError } from '../../base/core/index.ts';
import { messageBytes, messageFrom } from '../crdt/index.ts';
import { MIN_PIECE_BYTES } from './sizes.ts';

const EXTENSIONS = '\u0001socket';
/** The size of the pieces in which the sender of a greeting wants a state. */
const PIECE_BYTES = '\u0001piece bytes';
/** Whether the sender of a greeting had received that of the other end. */
const [GREETED, NOT_GREETED] = [1, 2];
const [PING, PONG] = [0xfe, 0xff];

export class SocketProtocol {
  readonly #send: (bytes: Uint8Array) => void;
  #greeting: Uint8Array | null = null;
  #peer: 'unknown' | 'plain' | 'extended' = 'unknown';
  #mayRepeat = false;
  #hasAnsweredPing = false;
  #pieceBytes: number;

  /** `pieceBytes` is infinite unless an earlier connection was closed for the size of a message. */
  constructor(send: (bytes: Uint8Array) => void, pieceBytes = Number.POSITIVE_INFINITY) {
    this.#send = send;
    this.#pieceBytes = pieceBytes;
  }

  /** A larger state is sent in pieces. It is the lower of the limits of both ends. */
  get pieceBytes(): number {
    return this.#pieceBytes;
  }

  /** The other end is of a release that does not answer pings. */
  get isPlain(): boolean {
    return this.#peer === 'plain';
  }

  get hasAnsweredPing(): boolean {
    return this.#hasAnsweredPing;
  }

  ping(): void {
    if (this.#peer === 'extended') this.#send(Uint8Array.of(PING));
  }

  send(bytes: Uint8Array): void {
    const first = this.#greeting === null ? messageFrom(bytes) : null;
    if (first?.kind !== 'hello') return this.#send(bytes);
    const heard = new Map(first.heard).set(EXTENSIONS, this.#peer === 'unknown' ? NOT_GREETED : GREETED);
    if (Number.isFinite(this.#pieceBytes)) heard.set(PIECE_BYTES, Math.floor(this.#pieceBytes));
    this.#greeting = messageBytes({ ...first, heard });
    this.#send(this.#greeting);
  }

  /** Returns whether the message is for the replica. Throws LC_CODEC and LC_DELTA. */
  receive(bytes: Uint8Array): boolean {
    if (this.#peer === 'extended' && bytes.length === 1 && (bytes[0] === PING || bytes[0] === PONG)) {
      if (bytes[0] === PING) this.#send(Uint8Array.of(PONG));
      else this.#hasAnsweredPing = true;
      return false;
    }
    const message = messageFrom(bytes);
    if (message.kind !== 'hello') return true;
    if (this.#peer !== 'unknown') {
      // Each further greeting would be answered with a whole state.
      if (!this.#mayRepeat) throw new LightconeError('LC_DELTA', 'a store greets twice');
      this.#mayRepeat = false;
      return false;
    }
    this.#pieceBytes = Math.min(this.#pieceBytes, Math.max(MIN_PIECE_BYTES, message.heard.get(PIECE_BYTES) ?? Number.POSITIVE_INFINITY));
    const extensions = message.heard.get(EXTENSIONS);
    this.#peer = extensions === undefined ? 'plain' : 'extended';
    this.#mayRepeat = extensions !== undefined;
    if (extensions === NOT_GREETED && this.#greeting !== null) this.#send(this.#greeting);
    return true;
  }
}
