/**
 * The real Raft with its automatic settling switched off: scripts decide when a node writes, when its storage answers,
 * and when it applies. Everything else (elections, replication, flow control, membership, what is written, what waits for
 * it, what a restart makes of it) is Raft's own code.
 */
import type { Input, NodeId, Token } from '../../../src/base/core/index.ts';
import {
  type Configuration,
  type Entry,
  entryKinds,
  isChange,
  type MessageType,
  membersOf,
  messageTypes,
  Raft,
  type RaftEffects,
  type RaftMessage,
  RaftOutbox,
  type RaftRecord,
  type Role,
  type Snapshot,
} from '../../../src/protocols/raft/index.ts';
import { peerWire, type Wire } from './describe.ts';
import { ScriptDisk, type Write } from './script-disk.ts';

export interface HardState {
  readonly term: number;
  readonly vote: number;
  readonly commit: number;
}

/** What a node wants done, taken by `ready`. */
export interface Ready {
  readonly soft: { readonly leader: NodeId; readonly role: Role } | null;
  readonly hard: HardState | null;
  readonly mustSync: boolean;
  /** What Raft hands to its storage; null: nothing. */
  readonly write: Write | null;
  readonly committed: readonly Entry[];
  readonly firstCommitted: number;
  readonly messages: readonly Wire[];
  /** Messages that wait for the write, to others and to the node itself. */
  readonly afterAppend: readonly Wire[];
  /** What storage must tell when the write is done, as etcd shows it; null: nothing. */
  readonly appended: { readonly term: number; readonly index: number; readonly logTerm: number; readonly snapshot: Snapshot | null } | null;
}

const emptyEntry: Entry = { term: 0, kind: entryKinds.normal, session: 0, id: 0, op: null, size: 0 };

/** Votes as etcd sends them: without a commit index. */
export function asInEtcd(message: RaftMessage): RaftMessage {
  const isVote = message.type >= messageTypes.vote && message.type <= messageTypes.preVoteResp;
  return isVote && message.commit !== 0 ? { ...message, commit: 0, hint: 0 } : message;
}

const plainMessage: RaftMessage = {
  type: messageTypes.appResp,
  term: 0,
  index: 0,
  logTerm: 0,
  commit: 0,
  reject: false,
  hint: 0,
  context: 0,
  version: 2,
  entries: [],
  snapshot: null,
};

/** Writes down what waits for storage, in the order in which etcd shows it, and sends every acknowledgement by itself. */
class ScriptOutbox extends RaftOutbox {
  readonly #node: Raft;
  noted: { readonly to: NodeId; readonly message: RaftMessage }[] = [];

  constructor(node: Raft) {
    super();
    this.#node = node;
  }

  override add(to: NodeId, message: RaftMessage): void {
    const sent = asInEtcd(message);
    this.noted.push({ to, message: sent });
    super.add(to, sent);
  }

  protected override merge(): null {
    return null;
  }

  override acknowledgeOwnEntries(index: number): void {
    const { id, term } = this.#node;
    this.noted.push({ to: id, message: { ...plainMessage, term, index } });
    super.acknowledgeOwnEntries(index);
  }

  override acknowledgeOwnVote(message: RaftMessage): void {
    this.noted.push({ to: this.#node.id, message: asInEtcd(message) });
    super.acknowledgeOwnVote(message);
  }
}

export class ScriptedRaft extends Raft {
  protected override readonly outbox: ScriptOutbox = new ScriptOutbox(this);
  readonly disk = new ScriptDisk();
  /** Messages as Raft sends them, with the write that each waits for; the environment's `send` effect fills it. */
  readonly sent: { readonly wire: Wire; readonly after: Token }[] = [];
  #soft: { leader: NodeId; role: Role } = { leader: 0, role: 'follower' };
  #hard: HardState = { term: 0, vote: 0, commit: 0 };
  #applying = 0;
  #applyingBytes = 0;
  #applyPaused = false;
  /** Storage works on its own threads: only durable entries are applied. */
  asyncWrites = false;
  maxApplyBytes = Number.POSITIVE_INFINITY;
  /** The newest state of the application. */
  history: Snapshot[] = [];

  /** After `start`. */
  begin(): void {
    this.#hard = this.hardState();
    this.#applying = this.log.applied;
  }

  protected override settle(): void {
    // The script does it, step by step.
  }

  protected override snapshotToSend(): Snapshot | null {
    return this.history.at(-1) ?? null;
  }

  // What Raft here does beyond etcd is undone, so that scripts see etcd's messages only.

  override step(input: Input<RaftMessage, RaftRecord>, out: RaftEffects): void {
    // Scripts report lost snapshots themselves.
    if (input.kind === 'timer') for (const member of this.members) member.snapshotChecks = 0;
    const { last, pendingSnapshot } = this.log;
    super.step(input.kind === 'message' ? { ...input, message: this.#heard(input.message) } : input, out);
    if (pendingSnapshot !== 0 && this.log.pendingSnapshot === 0) this.#appliedTo(pendingSnapshot, 0);
    // A refused change leaves an empty entry in its place.
    const refused = input.kind === 'message' && input.message.entries.some(isChange) && this.mayPropose() && this.log.last === last;
    if (refused && this.role === 'leader') this.#tellItself(out, messageTypes.prop, { entries: [emptyEntry] });
  }

  /** Etcd ignores snapshots without the node itself. */
  #heard(message: RaftMessage): RaftMessage {
    const { snapshot } = message;
    return snapshot === null || membersOf(snapshot.configuration).includes(this.id) ? message : { ...message, snapshot: null };
  }

  protected override sealsChanges(): boolean {
    return false;
  }

  protected override mustWaitForStorage(message: RaftMessage): boolean {
    return message.type !== messageTypes.vote;
  }

  protected override mayOweLease(): boolean {
    return false;
  }

  #tellItself(out: RaftEffects, type: MessageType, fields: Partial<RaftMessage>): void {
    this.step({ kind: 'message', now: this.clock.now, from: this.id, message: { ...plainMessage, ...fields, type } }, out);
  }

  /** Asks for a membership change on any node. Returns false when it is dropped. */
  askChange(entry: Entry, out: RaftEffects): boolean {
    if (this.role === 'leader' ? !this.mayPropose() : this.role !== 'follower' || this.leader === 0) return false;
    this.#tellItself(out, messageTypes.prop, { entries: [entry] });
    return true;
  }

  askTransfer(to: NodeId, out: RaftEffects): void {
    this.#tellItself(out, messageTypes.transferLeader, { term: this.term, hint: to });
  }

  hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: this.log.committed };
  }

  get hasReady(): boolean {
    const { log } = this;
    const hard = this.hardState();
    const unwritten = log.last >= log.inProgress || (log.pendingSnapshot !== 0 && !log.snapshotInProgress);
    const softChanged = this.leader !== this.#soft.leader || this.role !== this.#soft.role;
    const hardChanged = !isEmpty(hard) && !sameHardState(hard, this.#hard);
    return softChanged || hardChanged || unwritten || this.sent.length > 0 || this.outbox.noted.length > 0 || this.#appliable().length > 0;
  }

  #appliable(): readonly Entry[] {
    const { log } = this;
    if (this.#applyPaused || log.pendingSnapshot !== 0) return [];
    const hi = this.#maxAppliable() + 1;
    const lo = this.#applying + 1;
    if (lo >= hi) return [];
    const entries = log.between(lo, hi, Number.POSITIVE_INFINITY);
    let bytes = 0;
    let count = 0;
    for (const entry of entries) {
      bytes += encodedBytes(entry, lo + count);
      if (count > 0 && bytes > this.maxApplyBytes - this.#applyingBytes) break;
      count++;
    }
    return entries.slice(0, count);
  }

  #maxAppliable(): number {
    return this.asyncWrites ? Math.min(this.log.committed, this.log.offset - 1) : this.log.committed;
  }

  /** Everything to be done now; it counts as being under way from here on. */
  ready(): Ready {
    const { log } = this;
    const hard = this.hardState();
    const soft = { leader: this.leader, role: this.role };
    const committed = this.#appliable();
    const snapshot = log.pendingSnapshot !== 0 && !log.snapshotInProgress ? log.snapshot : null;
    const messages = this.sent.splice(0).map(({ wire }) => wire);
    const appended =
      log.hasUnstable || snapshot !== null
        ? { term: this.term, index: log.hasUnstable ? log.last : 0, logTerm: log.hasUnstable ? log.lastTerm : 0, snapshot }
        : null;
    const { write, early, late } = this.#flushed();
    const ready: Ready = {
      soft: soft.leader !== this.#soft.leader || soft.role !== this.#soft.role ? soft : null,
      hard: isEmpty(hard) || sameHardState(hard, this.#hard) ? null : hardStateIn(write, hard),
      mustSync: (write?.record.entries.length ?? 0) > 0 || hard.vote !== this.#hard.vote || hard.term !== this.#hard.term,
      write,
      committed,
      firstCommitted: this.#applying + 1,
      messages: [...messages, ...early],
      afterAppend: late,
      appended,
    };
    this.#soft = soft;
    this.#hard = hard;
    if (committed.length > 0) {
      this.#applying += committed.length;
      this.#applyingBytes += sizeOf(committed, ready.firstCommitted);
      this.#applyPaused = this.#applyingBytes >= this.maxApplyBytes || this.#applying < this.#maxAppliable();
    }
    return ready;
  }

  /** What Raft writes now, and the messages that wait for it: `early` ones do not, although a write is under way. */
  #flushed(): { readonly write: Write | null; readonly early: readonly Wire[]; readonly late: readonly Wire[] } {
    this.flush();
    const sent = this.sent.splice(0);
    const write = this.disk.taken();
    const waiting = new Set(this.outbox.noted.map(({ message }) => message));
    const early = sent
      .filter(({ wire, after }) => !waiting.has(wire.message as RaftMessage) || (after === 0 && this.writesInFlight > 0))
      .map(({ wire }) => wire);
    const released = new Set(sent.filter(({ wire }) => !early.includes(wire)).map(({ wire }) => wire.message));
    const late = this.outbox.noted
      .filter(({ to, message }) => to === this.id || released.has(message))
      .map(({ to, message }) => ({ ...peerWire(this.id, to, message), token: write?.token ?? 0 }));
    this.outbox.noted = [];
    return { write, early, late };
  }

  /** The write that a compaction asks for. */
  compacted(): Write {
    this.flush();
    const write = this.disk.taken();
    if (write === null || this.sent.length > 0) throw new Error('a compaction is written, and sends nothing');
    return write;
  }

  /** Everything that it has was handed to storage, the last of it with `write`. */
  isStored({ record }: Write): boolean {
    return this.log.last < this.log.inProgress && this.term === record.term && this.writesInFlight === 1;
  }

  /** What must survive a crash. */
  remembered(): string {
    const { log, term, vote } = this;
    const entries = log
      .from(log.first, Number.POSITIVE_INFINITY)
      .map((entry, i) => `${entry.term}/${log.first + i} ${JSON.stringify(entry.op)}`);
    return `term ${term}, vote ${vote}, log after ${log.baseTerm}/${log.base}: ${entries.join(', ')}`;
  }

  /** The application says: these entries, the first at `first`, are applied. */
  applyDone(entries: readonly Entry[], first: number): void {
    this.#appliedTo(first + entries.length - 1, sizeOf(entries, first));
  }

  #appliedTo(index: number, bytes: number): void {
    this.#applying = Math.max(this.#applying, index, this.log.applied);
    this.#applyingBytes = Math.max(0, this.#applyingBytes - bytes);
    this.#applyPaused = this.#applyingBytes >= this.maxApplyBytes;
    this.appliedTo(Math.max(index, this.log.applied));
  }

  /** The application applies a membership change; the configuration then in force. */
  change(entry: Entry, index: number): Configuration {
    this.applyChange(entry, index);
    return this.configuration;
  }
}

/** Term, vote and commit index as they are written; a commit index alone is not worth a write of its own. */
const hardStateIn = (write: Write | null, hard: HardState): HardState =>
  write === null ? hard : { term: write.record.term, vote: write.record.vote, commit: write.record.commit };

const isEmpty = ({ term, vote, commit }: HardState): boolean => term === 0 && vote === 0 && commit === 0;
const sameHardState = (a: HardState, b: HardState): boolean => a.term === b.term && a.vote === b.vote && a.commit === b.commit;

const varint = (value: number): number => (value < 128 ? 1 : 1 + varint(Math.floor(value / 128)));

/** About what an entry takes in the encoding that the scripts' limits count: tag and value of type, term, index, content. */
function encodedBytes(entry: Entry, index: number): number {
  const content = entry.op === null ? 0 : 1 + varint(entry.size) + entry.size;
  return 2 + 1 + varint(entry.term) + 1 + varint(index) + content;
}

function sizeOf(entries: readonly Entry[], first: number): number {
  return entries.reduce((sum, entry, i) => sum + encodedBytes(entry, first + i), 0);
}
