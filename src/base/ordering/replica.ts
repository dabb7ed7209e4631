/**
 * A replica: an ordering protocol below, a state machine above, one Node to its host. It answers clients once their
 * command is applied here, serves reads from the applied state, keeps exactly-once sessions and decides when to
 * snapshot. Knows nothing of how the order is agreed on; has no messages or records of its own.
 */
import type {
  ApplyIndication,
  BeliefKind,
  Command,
  Effects,
  Input,
  Node,
  NodeId,
  OrderingIndication,
  Proof,
  ReadReadyIndication,
  Reply,
  Request,
  RequestInput,
  RestoreIndication,
  StateMachine,
  Token,
  Value,
  Writer,
} from '../core/index.ts';
import { checkRequestOrRead, contentHash, isId } from '../core/index.ts';
import { callForResult, callMachine, machineInput, recalledResult, rememberedAnswer } from './machine-call.ts';
import { Sessions } from './sessions.ts';
import { valueBytes } from './value-bytes.ts';

export interface ReplicaConfig {
  /** Positions applied between two snapshots; 0: never compact. A state above 128 KB also waits until the log has half its size. */
  readonly snapshotEvery: number;
  /** Sessions kept at most. */
  readonly maxSessions: number;
  /** Reads that wait for a position at most. Beyond that, the one that waits for the highest revision gets LC_OVERLOADED. */
  readonly maxWaitingReads: number;
  /** A request that has waited this long ends with LC_TIMEOUT: `info` for a write, `fail` for a read. The default is 30 seconds. */
  readonly requestTimeoutUs?: number;
}

const REQUEST_TIMEOUT_US = 30_000_000;
/** Waiting requests are looked at this often within a time-out. */
const SWEEPS_PER_TIMEOUT = 8;

export const defaultReplicaConfig: ReplicaConfig = { snapshotEvery: 1000, maxSessions: 10_000, maxWaitingReads: 10_000 };

/** The write that opens a session: sent with session 0 and an id that no other client uses; its answer is the session. */
export const openSession: Value = { f: 'open-session' };

const isOpenSession = (op: Value): boolean => op !== null && typeof op === 'object' && (op as { f?: Value }).f === 'open-session';

const isCompact = ({ mode, op }: Request): boolean => mode === 'admin' && (op as { readonly type?: Value } | null)?.type === 'compact';

/** Above this size, snapshots at a fixed interval would make each command cost time in proportion to the state. */
const LARGE_SNAPSHOT_BYTES = 128_000;
/** What a log entry takes besides its operation. */
const ENTRY_BYTES = 16;

function logBytesAfter(snapshot: Value): number {
  const bytes = valueBytes(snapshot);
  return bytes > LARGE_SNAPSHOT_BYTES ? Math.ceil(bytes / 2) : 0;
}

/** Hexadecimal digits that make a safe integer. */
const ID_DIGITS = 13;

const numberFor = (id: number): number =>
  isId(id) ? id : Number.parseInt(contentHash(JSON.stringify(String(id))).slice(0, ID_DIGITS), 16);

/** A read as the ordering protocol gets it: its messages carry id and session as numbers. */
function numbered(read: Request): Request {
  const { id, session, op } = read;
  return isId(id) && isId(session) && op !== undefined
    ? read
    : { ...read, id: numberFor(id), session: numberFor(session ?? 0), op: op ?? null };
}

interface Waiting {
  readonly from: NodeId;
  readonly request: Request;
  /** The request under the id and session that the ordering protocol knows. */
  readonly ordered: Request;
  /** Answer once this position is applied; Infinity until the ordering protocol says which. */
  index: number;
  readonly sinceUs: number;
}

/** A write or an admin request. */
interface Pending {
  readonly from: NodeId;
  readonly id: number;
  readonly sinceUs: number;
}

/** What a snapshot of a replica holds. */
interface ReplicaSnapshot {
  readonly machine: Value;
  readonly sessions: Value;
}

/** The reply to an applied write. It has its own copy of `answer`, which the session keeps. */
function writeReply({ id, session }: Command, answer: Value, revision: number, problem: string | null = null): Reply {
  const value = recalledResult(answer);
  if (value === undefined) return { id, session, outcome: 'info', code: 'LC_STATE_MACHINE', value: problem, revision };
  return { id, session, outcome: 'ok', value, revision, mode: 'write' };
}

export class Replica<M, R> implements Node<M, R, OrderingIndication>, Effects<M, R, OrderingIndication> {
  readonly ordering: Node<M, R, OrderingIndication>;
  readonly machine: StateMachine;
  readonly config: ReplicaConfig;
  readonly sessions: Sessions;
  /** Position of the newest applied command. */
  applied = 0;
  /**
   * Why the newest snapshot could not be taken, or null. The log is then kept whole, and grows until a later snapshot succeeds.
   * Not encoded: it is only a report.
   */
  snapshotProblem: string | null = null;
  #snapshotIndex = 0;
  /** By how many bytes the log must still grow before the next snapshot. */
  #logBytesLeft = 0;
  /** Writes and admin requests under way here, by session; those of session 0 by -id. */
  #pending = new Map<number, Pending>();
  #reads: Waiting[] = [];
  /** The time of the last input. Not encoded: the explorer leaves out the expiry of requests, which only adds an answer. */
  #nowUs = 0;
  /** The time since the start, without jumps of the clock. Not encoded: as above. */
  #ageUs = 0;
  /** The age at which expired requests were last ended. Not encoded: as above. */
  #sweptAtUs = 0;
  /** The host's effects. Not state: each step sets them. */
  #out: Effects<M, R, OrderingIndication> | null = null;

  constructor(
    ordering: Node<M, R, OrderingIndication>,
    machine: StateMachine,
    config: ReplicaConfig = defaultReplicaConfig,
    sessions: Sessions = new Sessions(config.maxSessions),
  ) {
    this.ordering = ordering;
    this.machine = machine;
    this.config = config;
    this.sessions = sessions;
  }

  step(input: Input<M, R>, out: Effects<M, R, OrderingIndication>): void {
    this.#out = out;
    if (input.kind !== 'start' && input.kind !== 'clock' && input.now > this.#nowUs) this.#ageUs += input.now - this.#nowUs;
    this.#nowUs = input.now;
    if (input.kind === 'request') this.#request(input);
    else this.ordering.step(input, this);
    if (this.snapshotDue()) this.#compact(input.now);
    this.#expire();
    this.#out = null;
  }

  /** Ends requests whose answer was lost, for example with a leader. It needs no timer: the protocol's timers cause steps. */
  #expire(): void {
    const timeoutUs = this.config.requestTimeoutUs ?? REQUEST_TIMEOUT_US;
    if ((this.#ageUs - this.#sweptAtUs) * SWEEPS_PER_TIMEOUT < timeoutUs) return;
    this.#sweptAtUs = this.#ageUs;
    const isExpired = ({ sinceUs }: Pending | Waiting): boolean => this.#ageUs - sinceUs >= timeoutUs;
    for (const { from, request } of this.#reads.filter(isExpired))
      this.#host().reply(from, { id: request.id, session: request.session, outcome: 'fail', code: 'LC_TIMEOUT' });
    this.#reads = this.#reads.filter((read) => !isExpired(read));
    for (const [key, pending] of this.#pending)
      if (isExpired(pending)) this.#answer(key, { id: pending.id, session: Math.max(key, 0), outcome: 'info', code: 'LC_TIMEOUT' });
  }

  /** Decision: is it time for a snapshot? */
  snapshotDue(): boolean {
    const { snapshotEvery } = this.config;
    return snapshotEvery > 0 && this.applied - this.#snapshotIndex >= snapshotEvery && this.#logBytesLeft === 0;
  }

  /** Decision: what a snapshot holds. Sessions belong in it: without them a retry is applied twice after a restore. */
  takeSnapshot(): Value {
    return { machine: this.machine.snapshot(), sessions: this.sessions.snapshot() };
  }

  /** Decision: may this command change the machine? */
  isFresh(command: Command): boolean {
    return this.sessions.standing(command.session, command.id) === 'fresh';
  }

  #compact(now: number, id = 0, session = 0): void {
    this.#snapshotIndex = this.applied;
    const { value: snapshot, problem } = callMachine('snapshot', () => this.takeSnapshot());
    this.snapshotProblem = problem;
    if (problem !== null) return;
    this.#logBytesLeft = logBytesAfter(snapshot);
    const op = { type: 'compact', index: this.applied, snapshot };
    this.ordering.step({ kind: 'request', now, from: 0, request: { id, session, mode: 'admin', op } }, this);
  }

  /** A client's `compact` gets a snapshot of this replica. The client's own could be anything, and would replace the log for good. */
  #compactOnRequest({ id, session, op }: Request, now: number): void {
    const { index } = op as { readonly index?: Value };
    if (typeof index !== 'number' || !Number.isInteger(index) || index < 1 || index > this.applied) {
      const value = `op.index is not an applied position: use an integer from 1 to ${this.applied}`;
      this.reply(0, { id, session, outcome: 'fail', code: 'LC_USAGE', value });
      return;
    }
    this.#compact(now, id, session);
    if (this.snapshotProblem !== null)
      this.reply(0, { id, session, outcome: 'fail', code: 'LC_STATE_MACHINE', value: this.snapshotProblem });
  }

  #request(input: RequestInput): void {
    const { from, now } = input;
    const request = checkRequestOrRead(from, input.request, this.#host());
    if (request === null) return;
    const ordered = request.mode === 'linearizable' ? numbered(request) : request;
    if (request.mode === 'stale') {
      this.#wait({ from, request, ordered, index: request.minRevision ?? 0, sinceUs: this.#ageUs });
      return;
    }
    if (request.mode === 'linearizable') {
      if (!this.#wait({ from, request, ordered, index: Number.POSITIVE_INFINITY, sinceUs: this.#ageUs })) return;
    } else if (request.mode === 'write' && request.session !== 0 && this.sessions.standing(request.session, request.id) === 'duplicate') {
      const { value, index } = this.sessions.answer(request.session);
      this.#host().reply(from, writeReply(request, value, index));
      return;
    } else {
      this.#pending.set(request.session === 0 ? -request.id : request.session, { from, id: request.id, sinceUs: this.#ageUs });
    }
    if (isCompact(request)) this.#compactOnRequest(request, now);
    else this.ordering.step({ kind: 'request', now, from: 0, request: ordered }, this);
  }

  /** Queue a read, or answer it at once where its position is applied. False when it was refused. */
  #wait(read: Waiting): boolean {
    if (read.index <= this.applied) {
      this.#serve(read);
      return true;
    }
    this.#reads.push(read);
    if (this.#reads.length <= this.config.maxWaitingReads) return true;
    // Reads that wait for a revision that never comes must not keep others out.
    const wanted = ({ request, index }: Waiting): number => (request.mode === 'stale' ? index : 0);
    const refused = this.#reads.reduce((furthest, other) => (wanted(other) > wanted(furthest) ? other : furthest), read);
    this.#reads.splice(this.#reads.lastIndexOf(refused), 1);
    this.#host().reply(refused.from, { id: refused.request.id, session: refused.request.session, outcome: 'fail', code: 'LC_OVERLOADED' });
    return refused !== read;
  }

  #serve(read: Waiting): void {
    const { id, session, op, mode } = read.request;
    const { value, problem, uncopied } = callForResult(() => this.machine.query(op));
    if (problem === null || uncopied !== undefined)
      this.#host().reply(read.from, { id, session, outcome: 'ok', value: uncopied ?? value, revision: this.applied, mode });
    else this.#host().reply(read.from, { id, session, outcome: 'fail', code: 'LC_STATE_MACHINE', value: problem });
  }

  #serveReady(): void {
    if (this.#reads.length === 0) return;
    const later: Waiting[] = [];
    for (const read of this.#reads) {
      if (read.index <= this.applied) this.#serve(read);
      else later.push(read);
    }
    this.#reads = later;
  }

  // What the ordering protocol writes: most goes to the host as it is.

  indicate(indication: OrderingIndication): void {
    switch (indication.kind) {
      case 'apply':
        this.#apply(indication);
        break;
      case 'readReady':
        this.#readReady(indication);
        break;
      case 'restore':
        this.#restore(indication);
        break;
    }
    this.#host().indicate(indication);
  }

  #apply({ first, commands }: ApplyIndication): void {
    for (let i = 0; i < commands.length; i++) {
      const command = commands[i] as Command | null;
      this.applied = first + i;
      if (this.#logBytesLeft > 0) this.#logBytesLeft = Math.max(0, this.#logBytesLeft - ENTRY_BYTES - valueBytes(command?.op ?? null));
      if (command !== null) this.#applyCommand(command, first + i);
    }
    this.#serveReady();
  }

  #applyCommand(command: Command, index: number): void {
    const { session, id } = command;
    const key = session === 0 ? -id : session;
    if (session === 0 && isOpenSession(command.op)) {
      this.#answer(key, writeReply(command, this.sessions.open(index), index));
      return;
    }
    if (session === 0 || this.isFresh(command)) {
      const result = callForResult(() => this.machine.apply(machineInput(command.op)));
      const answer = rememberedAnswer(result);
      if (session !== 0) this.sessions.record(session, id, index, answer);
      if (result.uncopied !== undefined)
        this.#answer(key, { id, session, outcome: 'ok', value: result.uncopied, revision: index, mode: 'write' });
      else if (this.#pending.has(key)) this.#answer(key, writeReply(command, answer, index, result.problem));
      return;
    }
    const standing = this.sessions.standing(session, id);
    if (standing === 'duplicate') {
      const answer = this.sessions.answer(session);
      this.#answer(session, writeReply(command, answer.value, answer.index));
    } else if (standing === 'unknown') {
      this.#answer(session, { id, session, outcome: 'info', code: 'LC_SESSION_UNKNOWN' });
    }
  }

  /** Answer whoever waits here for this request, if anyone does. */
  #answer(key: number, reply: Reply): void {
    const pending = this.#pending.get(key);
    if (pending === undefined || pending.id !== reply.id) return;
    this.#pending.delete(key);
    this.#host().reply(pending.from, reply);
  }

  #readReady({ session, id, index }: ReadReadyIndication): void {
    for (const read of this.#reads) {
      if (read.ordered.id === id && read.ordered.session === session && read.request.mode === 'linearizable') read.index = index;
    }
    if (index <= this.applied) this.#serveReady();
  }

  #restore({ index, snapshot }: RestoreIndication): void {
    const { machine, sessions } = snapshot as unknown as ReplicaSnapshot;
    this.machine.restore(machineInput(machine));
    this.sessions.restore(sessions);
    this.applied = index;
    this.#snapshotIndex = index;
    this.#logBytesLeft = logBytesAfter(snapshot);
    this.#serveReady();
  }

  /** Passes a refusal of the ordering protocol (`to` is 0) to the client that asked this node. */
  reply(to: NodeId, reply: Reply): void {
    if (to !== 0) {
      this.#host().reply(to, reply);
      return;
    }
    const at = this.#reads.findIndex((read) => read.ordered.id === reply.id && read.ordered.session === reply.session);
    if (at >= 0) {
      const { from, request } = this.#reads.splice(at, 1)[0] as Waiting;
      this.#host().reply(from, { ...reply, id: request.id, session: request.session });
      return;
    }
    this.#answer(reply.session === 0 ? -reply.id : reply.session, reply);
  }

  send(to: NodeId, message: M, after: Token): void {
    this.#host().send(to, message, after);
  }
  persist(token: Token, record: R): void {
    this.#host().persist(token, record);
  }
  checkpoint(token: Token, record: R): void {
    this.#host().checkpoint(token, record);
  }
  load(token: Token, query: Value): void {
    this.#host().load(token, query);
  }
  sign(token: Token, content: Value, proof: Proof): void {
    this.#host().sign(token, content, proof);
  }
  verify(token: Token, signer: NodeId, content: Value, signature: Value, proof: Proof): void {
    this.#host().verify(token, signer, content, signature, proof);
  }
  timer(timer: number, atUs: number): void {
    this.#host().timer(timer, atUs);
  }
  request(to: NodeId | string, request: Request): void {
    this.#host().request(to, request);
  }
  belief(kind: BeliefKind, value: Value, epoch: number): void {
    this.#host().belief(kind, value, epoch);
  }
  choose(n: number): number {
    return this.#host().choose(n);
  }

  #host(): Effects<M, R, OrderingIndication> {
    return this.#out as Effects<M, R, OrderingIndication>;
  }

  clone(): Replica<M, R> {
    const copy = this.#copy(this.ordering.clone(), this.machine.clone(), this.sessions.clone());
    copy.applied = this.applied;
    copy.snapshotProblem = this.snapshotProblem;
    copy.#snapshotIndex = this.#snapshotIndex;
    copy.#logBytesLeft = this.#logBytesLeft;
    copy.#nowUs = this.#nowUs;
    copy.#ageUs = this.#ageUs;
    copy.#sweptAtUs = this.#sweptAtUs;
    copy.#pending = new Map(this.#pending);
    copy.#reads = this.#reads.map((read) => ({ ...read }));
    return copy;
  }

  /** The same class, so that a mutant's clone is the mutant. */
  #copy(ordering: Node<M, R, OrderingIndication>, machine: StateMachine, sessions: Sessions): Replica<M, R> {
    const made = this.constructor as new (o: typeof ordering, m: StateMachine, c: ReplicaConfig, s: Sessions) => Replica<M, R>;
    return new made(ordering, machine, this.config, sessions);
  }

  encode(w: Writer): void {
    this.ordering.encode(w);
    this.machine.encode(w);
    this.sessions.encode(w);
    w.uint(this.applied);
    w.uint(this.#snapshotIndex);
    w.uint(this.#pending.size);
    for (const [key, { from, id }] of [...this.#pending].sort((a, b) => a[0] - b[0])) {
      w.int(key);
      w.uint(from);
      w.uint(id);
    }
    w.uint(this.#reads.length);
    for (const { from, request, index } of this.#reads) {
      w.uint(from);
      w.uint(request.session);
      w.uint(request.id);
      w.value(request.op);
      w.text(request.mode);
      w.uint(index === Number.POSITIVE_INFINITY ? 0 : index + 1);
    }
    if (this.#logBytesLeft > 0) w.uint(this.#logBytesLeft);
  }
}
