/**
 * The form of a message on the wire: a mark with the version, the group, the sender, the message, and a code. With a key
 * nobody else can make the code; without one it shows damage. Everything else is refused before a node sees it.
 */
import { createHash, createHmac, timingSafeEqual } from 'node:crypto';
import { LightconeError, type NodeId, Reader, type Schema, Writer } from '../../base/core/index.ts';

/** `LG` and the version of this form. */
const MARK = Buffer.from([0x4c, 0x47, 2]);
const GROUP_BYTES = 8;
const ID_BYTES = 6;
const CODE_BYTES = 16;
const HEAD_BYTES = MARK.length + GROUP_BYTES + ID_BYTES;

export type Refusal =
  | 'garbage'
  | 'another version'
  | 'another group'
  | 'wrong key'
  | 'too long'
  | 'address out of reach'
  | 'from the future';

export class PacketForm<M> {
  readonly #schema: Schema<M>;
  readonly #group: Buffer;
  readonly #key: Buffer;

  constructor(schema: Schema<M>, group: string, key: string | null) {
    this.#schema = schema;
    this.#group = createHash('sha256').update(group).digest().subarray(0, GROUP_BYTES);
    this.#key = Buffer.from(key ?? '');
  }

  write(from: NodeId, message: M): Buffer {
    const w = new Writer();
    this.#schema.write(w, message);
    const head = Buffer.alloc(HEAD_BYTES);
    MARK.copy(head);
    this.#group.copy(head, MARK.length);
    head.writeUIntBE(from, MARK.length + GROUP_BYTES, ID_BYTES);
    const packet = Buffer.concat([head, w.bytes.subarray(0, w.length)]);
    return Buffer.concat([packet, this.#codeOf(packet)]);
  }

  read(packet: Buffer): { readonly from: NodeId; readonly message: M } | Refusal {
    if (packet.length < HEAD_BYTES || !packet.subarray(0, 2).equals(MARK.subarray(0, 2))) return 'garbage';
    if (packet[2] !== MARK[2]) return 'another version';
    if (!packet.subarray(MARK.length, MARK.length + GROUP_BYTES).equals(this.#group)) return 'another group';
    if (packet.length < HEAD_BYTES + CODE_BYTES) return 'garbage';
    const signed = packet.subarray(0, packet.length - CODE_BYTES);
    if (!timingSafeEqual(packet.subarray(signed.length), this.#codeOf(signed))) return 'wrong key';
    try {
      const reader = new Reader(signed.subarray(HEAD_BYTES));
      const message = this.#schema.read(reader);
      reader.done();
      return { from: packet.readUIntBE(MARK.length + GROUP_BYTES, ID_BYTES), message };
    } catch (error) {
      if (error instanceof LightconeError) return 'garbage';
      throw error;
    }
  }

  #codeOf(packet: Buffer): Buffer {
    return createHmac('sha256', this.#key).update(packet).digest().subarray(0, CODE_BYTES);
  }
}
