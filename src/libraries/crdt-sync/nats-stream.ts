/**
 * The JetStream stream of a subject, and its generations. Within a generation, the stream holds everything that was published to it,
 * as changes or as states. When it is recreated, purged, restored from a backup, or messages expire, a new generation begins.
 * To a replica that is a new peer, so it reads the stream from the start and publishes its whole state. The last marker in the
 * stream names the generation, and says up to which message the stream may be purged within it.
 */
import type { JetStreamClient, JetStreamManager, JsMsg } from '@nats-io/jetstream';
import { digest, LightconeError } from '../../base/core/index.ts';
import { randomName } from './connects.ts';
import { pieceBytes, pieceFrom } from './nats-pieces.ts';

/** Error codes of the JetStream API. */
const STREAM_NOT_FOUND = 10059;
const WRONG_LAST_SEQUENCE = 10071;
const MICROS = 1_000_000;

const hasCode = (error: unknown, code: number): boolean => (error as { readonly code?: unknown }).code === code;
const digestOf = (text: string): string => digest(new TextEncoder().encode(text));

/** A cursor is a sequence number, followed by the microseconds of that message's time. These show if the number was given out again. */
export const cursorOf = ({ seq, timestampNanos }: JsMsg): number => seq * MICROS + Number((timestampNanos / 1000n) % BigInt(MICROS));
export const sequenceOf = (cursor: number): number => Math.floor(cursor / MICROS);
const microsIn = (timestamp: string): number => Number((/\.(\d+)/.exec(timestamp)?.[1] ?? '').padEnd(6, '0').slice(0, 6));

export interface Generation {
  /** The name under which replicas know the stream. */
  readonly name: string;
  readonly id: string;
  /** The sequence number of the last marker; 0 if there is none. */
  readonly markerSeq: number;
  readonly lastSeq: number;
  /** The time of the last message, by the server's clock. */
  readonly lastMs: number;
  /** Messages up to this one may be gone. */
  readonly covered: number;
  /** Messages are gone that no state replaces. */
  readonly hasLoss: boolean;
}

export class ReplicaStream {
  readonly name: string;
  readonly markerSubject: string;
  readonly client: JetStreamClient;
  readonly #manager: JetStreamManager;
  readonly #subject: string;

  constructor(client: JetStreamClient, manager: JetStreamManager, subject: string) {
    this.name = `LIGHTCONE_${subject.replace(/[^\w-]/g, '_')}`;
    this.markerSubject = `${subject}.generation`;
    this.client = client;
    this.#manager = manager;
    this.#subject = subject;
  }

  /** Any text may name a session, and only some are subjects. */
  subjectOf(generation: Generation, session: string): string {
    return `${this.#subject}.${digestOf(`${generation.name} ${session}`)}`;
  }

  /** Creates the stream if it is missing. An existing one keeps its settings. */
  async inspect(): Promise<Generation> {
    const { streams } = this.#manager;
    const subjects = `${this.#subject}.*`;
    const { created, state, config } = await streams.info(this.name, { deleted_details: true }).catch((error: unknown) => {
      if (!hasCode(error, STREAM_NOT_FOUND)) throw error;
      return streams.add({ name: this.name, subjects: [subjects] });
    });
    if (!config.subjects.includes(subjects))
      throw new LightconeError('LC_USAGE', `the stream ${this.name} does not hold the subjects ${subjects}: choose another subject`);
    // Read after the state: a compaction writes its marker before it purges.
    const stored = await streams.getMessage(this.name, { last_by_subj: this.markerSubject });
    const marker = stored === null ? null : parseMarker(stored.data);
    const id = marker?.id ?? digestOf(created);
    const covered = marker?.covered ?? 0;
    const lastGone = (state.deleted ?? []).reduce(
      (most, seq) => Math.max(most, seq),
      state.messages === 0 ? state.last_seq : state.first_seq - 1,
    );
    const lastSeq = Math.max(state.last_seq, stored?.seq ?? 0);
    const lastMs = Date.parse(state.last_ts);
    return { name: `${this.name}/${id}`, id, markerSeq: stored?.seq ?? 0, lastSeq, lastMs, covered, hasLoss: lastGone > covered };
  }

  /** Whether the cursor's sequence number now belongs to another message, because the stream was set back. */
  async isReused(cursor: number): Promise<boolean> {
    const message = cursor === 0 ? null : await this.#manager.streams.getMessage(this.name, { seq: sequenceOf(cursor) });
    return message !== null && microsIn(message.timestamp) !== cursor % MICROS;
  }

  /** The number of a session's last change in the stream; 0 if there is none. */
  async lastNumberOf(generation: Generation, session: string): Promise<number> {
    const last = await this.#manager.streams.getMessage(this.name, { last_by_subj: this.subjectOf(generation, session) });
    return last === null ? 0 : pieceFrom(last.data).number;
  }

  /** Every replica will publish its state again, so all earlier messages may go. */
  async beginGeneration(current: Generation): Promise<void> {
    await this.#mark(current, randomName(), current.lastSeq);
  }

  /**
   * Purges up to a message that a published state covers. They go for all writers at once: NATS 2.9 makes readers skip other
   * messages if those of one subject go.
   */
  async purge(current: Generation, seq: number): Promise<void> {
    if (seq > current.covered && (await this.#mark(current, current.id, seq)))
      await this.#manager.streams.purge(this.name, { seq: seq + 1 });
  }

  /** False if another replica wrote a marker first. */
  async #mark({ markerSeq }: Generation, id: string, covered: number): Promise<boolean> {
    // Releases without generations ignore a second piece that has no first.
    const marker = pieceBytes({ number: covered, index: 1, count: 2, atMs: 0, bytes: new TextEncoder().encode(id) });
    try {
      await this.client.publish(this.markerSubject, marker, { expect: { lastSubjectSequence: markerSeq } });
      return true;
    } catch (error) {
      if (hasCode(error, WRONG_LAST_SEQUENCE)) return false;
      throw error;
    }
  }
}

/** Bytes that are no marker count as the marker of a new generation. */
function parseMarker(data: Uint8Array): { readonly id: string; readonly covered: number } {
  try {
    const { number, bytes } = pieceFrom(data);
    return { id: new TextDecoder().decode(bytes), covered: number };
  } catch {
    return { id: digest(data), covered: 0 };
  }
}
