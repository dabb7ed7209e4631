/**
 * The messages between Multi-Paxos nodes. All messages have the same fields, whatever their type, so that the engine
 * sees one hidden class on the hot path. Fields that a type does not use are 0, false, empty or null.
 */
import { type Command, type Random, type Reader, type Schema, schema, type Value, type Writer } from '../../base/core/index.ts';
import { type Ballot, showBallot } from './ballot.ts';
import { type Configuration, configurationSchema } from './configuration.ts';

/** The message types: numbers on the wire, names for people. */
export const messageTypes = {
  heartbeatRequest: 0,
  heartbeat: 1,
  prepare: 2,
  promise: 3,
  accept: 4,
  accepted: 5,
  /** A refusal, because a higher ballot is promised. */
  nack: 6,
  /** Asks for the chosen values from `slot` on. */
  learn: 7,
  chosen: 8,
  /** A proposal that a follower forwards to the leader. */
  propose: 9,
  readIndex: 10,
  readIndexResp: 11,
  /** The leader hands over: the receiver may take the next ballot. */
  takeOver: 12,
} as const;
export type MessageType = (typeof messageTypes)[keyof typeof messageTypes];
export const messageNames = Object.keys(messageTypes) as readonly (keyof typeof messageTypes)[];

/**
 * The kinds of entry. `noop` fills a gap. `stopSign` ends its configuration, and its operation is the next
 * configuration. `read` is a read that takes a slot.
 */
export const entryKinds = { command: 0, noop: 1, stopSign: 2, read: 3 } as const;
export type EntryKind = (typeof entryKinds)[keyof typeof entryKinds];

/** A value accepted for a slot. It is its own Command, so entries go to the state machine without a copy. */
export interface Entry extends Command {
  readonly slot: number;
  /** The ballot in which the value was accepted. */
  readonly ballot: Ballot;
  readonly kind: EntryKind;
  /** The approximate size of `op` in bytes, for flow control. */
  readonly size: number;
}

/** The state after all slots up to `index`, and the configuration in force after them. */
export interface Snapshot {
  readonly index: number;
  readonly configuration: Configuration;
  readonly data: Value;
}

export interface PaxosMessage {
  readonly type: MessageType;
  /** The era of the sender's configuration. */
  readonly era: number;
  /**
   * Heartbeats: the sender's own ballot. nack: the promised ballot. takeOver, readIndexResp: the leader's ballot. Other
   * types: the ballot of the request or its answer.
   */
  readonly ballot: Ballot;
  /**
   * prepare: the first slot asked about. accept, accepted: the first slot of this ballot. learn: the first slot wanted.
   * readIndexResp: the index of the read.
   */
  readonly slot: number;
  /** The last slot of the prefix that the sender knows to be chosen. */
  readonly commit: number;
  /**
   * heartbeat: the ballot that the sender believes to be elected. accepted: the last slot of the gapless run that starts
   * at `slot`. accept: the last slot that may be trimmed.
   */
  readonly mark: number;
  /** Heartbeats: the number of the asker's round. accept, accepted: the newest round of reads. */
  readonly round: number;
  /** heartbeat: the sender hears from a quorum. */
  readonly connected: boolean;
  /** heartbeat: the sender hears from the leader that it believes to be elected. */
  readonly content: boolean;
  readonly entries: readonly Entry[];
  readonly snapshot: Snapshot | null;
}

export const NO_ENTRIES: readonly Entry[] = Object.freeze([]);

export function makeEntry(slot: number, ballot: Ballot, kind: EntryKind, session: number, id: number, op: Value, size: number): Entry {
  return { slot, ballot, kind, session, id, op, size };
}

const kinds = Object.values(entryKinds);
const kindNames = ['', 'noop', 'stop-sign ', 'read'];

/** Written by hand, because entries are most of the encoded data. */
export const entrySchema: Schema<Entry> = {
  write(w, entry) {
    w.u8(entry.kind);
    w.uint(entry.slot);
    w.uint(entry.ballot);
    w.uint(entry.session);
    w.uint(entry.id);
    w.uint(entry.size);
    w.value(entry.op);
  },
  read(r) {
    const kind = r.u8();
    if (kind >= kinds.length) r.fail(`${kind} is not a kind of entry`);
    const slot = r.uint();
    const ballot = r.uint();
    const session = r.uint();
    const id = r.uint();
    const size = r.uint();
    return makeEntry(slot, ballot, kind as EntryKind, session, id, r.value(), size);
  },
  sample: (random) =>
    makeEntry(
      random.below(8),
      sampleBallot(random),
      random.pick(kinds),
      random.below(8),
      random.below(8),
      schema.value.sample(random),
      random.below(300),
    ),
  mutate(random, entry) {
    switch (random.below(5)) {
      case 0:
        return { ...entry, slot: schema.uint.mutate(random, entry.slot) };
      case 1:
        return { ...entry, ballot: schema.uint.mutate(random, entry.ballot) };
      case 2:
        return { ...entry, id: schema.uint.mutate(random, entry.id) };
      case 3:
        return { ...entry, session: schema.uint.mutate(random, entry.session) };
      default:
        return { ...entry, op: schema.value.mutate(random, entry.op) };
    }
  },
  render: (entry) =>
    `${entry.slot}@${showBallot(entry.ballot)}:${kindNames[entry.kind]}${entry.op === null ? '' : schema.renderValue(entry.op)}`,
};

export const entriesSchema: Schema<readonly Entry[]> = schema.list(entrySchema);
export const snapshotSchema: Schema<Snapshot> = schema.struct<Snapshot>({
  index: schema.uint,
  configuration: configurationSchema,
  data: schema.value,
});
const snapshotOrNull = schema.optional(snapshotSchema);
const types = Object.values(messageTypes);

const sampleBallot = (random: Random): Ballot =>
  random.below(8) === 0 ? schema.uint.sample(random) : random.below(4) * 1000 + random.below(4);

function writeMessage(w: Writer, m: PaxosMessage): void {
  w.u8(m.type);
  w.u8((m.connected ? 1 : 0) + (m.content ? 2 : 0));
  w.uint(m.era);
  w.uint(m.ballot);
  w.uint(m.slot);
  w.uint(m.commit);
  w.uint(m.mark);
  w.uint(m.round);
  entriesSchema.write(w, m.entries);
  snapshotOrNull.write(w, m.snapshot);
}

function readMessage(r: Reader): PaxosMessage {
  const type = r.u8();
  if (type >= types.length) r.fail(`${type} is not a message type`);
  const flags = r.u8();
  if (flags > 3) r.fail(`${flags} are not flags`);
  const era = r.uint();
  const ballot = r.uint();
  const slot = r.uint();
  const commit = r.uint();
  const mark = r.uint();
  const round = r.uint();
  const entries = entriesSchema.read(r);
  const snapshot = snapshotOrNull.read(r);
  const connected = (flags & 1) !== 0;
  const content = (flags & 2) !== 0;
  return { type: type as MessageType, era, ballot, slot, commit, mark, round, connected, content, entries, snapshot };
}

const numberFields = ['era', 'ballot', 'slot', 'commit', 'mark', 'round'] as const;

export const messageSchema: Schema<PaxosMessage> = {
  write: writeMessage,
  read: readMessage,
  sample: (random) => ({
    type: random.pick(types),
    era: schema.uint.sample(random),
    ballot: sampleBallot(random),
    slot: schema.uint.sample(random),
    commit: schema.uint.sample(random),
    mark: schema.uint.sample(random),
    round: schema.uint.sample(random),
    connected: random.below(2) === 0,
    content: random.below(2) === 0,
    entries: entriesSchema.sample(random),
    snapshot: snapshotOrNull.sample(random),
  }),
  mutate(random, message) {
    const at = random.below(numberFields.length + 3);
    const field = numberFields[at];
    if (field !== undefined) return { ...message, [field]: schema.uint.mutate(random, message[field]) };
    if (at === numberFields.length) return { ...message, connected: !message.connected };
    if (at === numberFields.length + 1) return { ...message, type: random.pick(types.filter((type) => type !== message.type)) };
    return { ...message, entries: entriesSchema.mutate(random, message.entries) };
  },
  render: renderMessage,
};

/** The message as text, `accept 1.2 from 3, commit 2 [3@1.2:"x"]`: the ballot, and all other fields that are not empty. */
export function renderMessage(m: PaxosMessage): string {
  const parts: string[] = [`${messageNames[m.type]} ${showBallot(m.ballot)}`];
  if (m.slot !== 0) parts.push(`from ${m.slot}`);
  if (m.type === messageTypes.heartbeat) {
    parts.push(`leader ${showBallot(m.mark)}${m.connected ? '' : ', unconnected'}${m.content ? ', content' : ''}`);
  } else if (m.mark !== 0) parts.push(`to ${m.mark}`);
  if (m.commit !== 0) parts.push(`commit ${m.commit}`);
  if (m.round !== 0) parts.push(`round ${m.round}`);
  if (m.era > 1) parts.push(`era ${m.era}`);
  if (m.entries.length > 0) parts.push(entriesSchema.render(m.entries));
  if (m.snapshot !== null) parts.push(`snapshot ${m.snapshot.index}`);
  return parts.join(' ');
}
