/**
 * A primary with standbys and automatic failover, whose quorums and rules are settings. It stores a list of unique names, and the
 * primary sends the whole list with each heartbeat. With two majorities, `newestData` and no `failBack`, it is a small
 * Viewstamped Replication (Oki and Liskov 1988). It keeps nothing on disk, and by default reads are answered from the local copy.
 */
import { type Effects, fail, type Input, type NodeId, type Reply, type Request, StateNode } from '../../../base/core/index.ts';
import { type AnyNode, defineProtocol, Invariants, type Subject } from '../../../simulator/index.ts';
import type { NodeState } from '../../../verdicts/report/index.ts';
import { answer, type Call, callOf, scriptedClient } from './scripted-client.ts';

export type FailoverSettings = {
  /** The votes that promote a standby, its own included. */
  readonly votes: number;
  /** The copies that exist before a write is acknowledged, the primary's included. */
  readonly copies: number;
  /** A new primary adopts the newest data among its voters. */
  readonly newestData: boolean;
  /** When two primaries meet, the one with the lower id stays, whatever their epochs. */
  readonly failBack: boolean;
  /** A primary resigns when it has not heard from a majority for half of `timeoutMs`. */
  readonly resigns: boolean;
  /** The silence after which the first standby asks for votes. 0: never. */
  readonly timeoutMs: number;
  /** A standby refuses reads when its copy left the primary longer ago than this. 0: never. */
  readonly maxLagMs: number;
  /** Reads go to the primary, and wait until what they return has enough copies. They are linearizable while no failover happens. */
  readonly primaryReads: boolean;
};

/** An epoch and the node that began it, so that no two primaries have the same term. */
type Term = { epoch: number; by: NodeId };
type Entry = { name: string; epoch: number; request: number };
type Copy = { term: Term; entries: Entry[] };

type Message =
  | { type: 'elect'; term: Term }
  | { type: 'vote'; term: Term; copy: Copy }
  | { type: 'copy'; term: Term; entries: Entry[]; committed: number; sentUs: number; routine: boolean }
  | { type: 'ack'; term: Term; length: number; routine: boolean }
  | { type: 'forward'; call: Call };

type State = {
  role: 'primary' | 'standby' | 'candidate';
  term: Term;
  copy: Copy;
  committed: number;
  /** When the copy left the primary. */
  freshUs: number;
  voters: NodeId[];
  acks: { [node: NodeId]: { length: number; atUs: number } };
  waiting: { call: Call; length: number; result: string }[];
};

type Out = Effects<Message, never, never>;

const [ELECTION, HEARTBEAT] = [0, 1];
const HEARTBEAT_US = 250_000;
/** Longer than a round trip, so that one candidate is done before the next begins. */
const STAGGER_US = 250_000;
const FIRST: Term = { epoch: 1, by: 1 };

/** A key may say whose name it is: `ada (east)` and `ada (west)` are one name. */
const nameIn = (key: string): string => key.replace(/ \(.*\)$/, '');

const compare = (a: Term, b: Term): number => a.epoch - b.epoch || a.by - b.by;

class Server extends StateNode<State, Message> {
  readonly id: NodeId;
  readonly others: readonly NodeId[];
  readonly settings: FailoverSettings;

  constructor(id: NodeId, peers: readonly NodeId[], settings: FailoverSettings) {
    super({
      role: 'standby',
      term: FIRST,
      copy: { term: FIRST, entries: [] },
      committed: 0,
      freshUs: 0,
      voters: [],
      acks: {},
      waiting: [],
    });
    this.id = id;
    this.others = peers.filter((peer) => peer !== id);
    this.settings = settings;
  }

  step(input: Input<Message, never>, out: Out): void {
    const { now } = input;
    if (input.kind === 'start' && this.id === FIRST.by) this.lead(now, out);
    else if (input.kind === 'start') this.follow(FIRST, now, out);
    else if (input.kind === 'request') this.serve(callOf(input.from, input.request), now, out);
    else if (input.kind === 'message') this.receive(input.from, input.message, now, out);
    else if (input.kind === 'timer' && input.timer === ELECTION) this.campaign(now, out);
    else if (input.kind === 'timer' && this.state.role === 'primary') this.heartbeat(now, out);
  }

  receive(from: NodeId, message: Message, now: number, out: Out): void {
    const { state } = this;
    if (message.type === 'forward') return state.role === 'primary' ? this.serve(message.call, now, out) : undefined;
    const { term } = message;
    const order = compare(term, state.term);
    if (message.type === 'elect' && order > 0) {
      this.follow(term, now, out);
      out.send(from, { type: 'vote', term, copy: state.copy }, 0);
    } else if (message.type === 'vote' && order === 0 && state.role === 'candidate') {
      this.count(from, message.copy, now, out);
    } else if (message.type === 'copy' && this.obeys(term)) {
      this.follow(term, now, out);
      const { entries, committed, sentUs, routine } = message;
      Object.assign(state, { copy: { term, entries }, committed, freshUs: sentUs });
      out.send(from, { type: 'ack', term, length: entries.length, routine }, 0);
    } else if (message.type === 'ack' && order === 0 && state.role === 'primary') {
      state.acks[from] = { length: message.length, atUs: now };
      this.commit(out);
    }
  }

  obeys(term: Term): boolean {
    const { role, term: own } = this.state;
    if (this.settings.failBack) return role !== 'primary' || term.by < own.by;
    return compare(term, own) >= 0;
  }

  follow(term: Term, now: number, out: Out): void {
    Object.assign(this.state, { role: 'standby', term, waiting: [] });
    const { timeoutMs } = this.settings;
    if (timeoutMs > 0) out.timer(ELECTION, now + timeoutMs * 1000 + (this.id - 1) * STAGGER_US);
  }

  campaign(now: number, out: Out): void {
    const term = { epoch: this.state.term.epoch + 1, by: this.id };
    this.follow(term, now, out);
    Object.assign(this.state, { role: 'candidate', voters: [] });
    for (const other of this.others) out.send(other, { type: 'elect', term }, 0);
    this.count(this.id, this.state.copy, now, out);
  }

  count(voter: NodeId, copy: Copy, now: number, out: Out): void {
    const { state, settings } = this;
    const isNewer = (compare(copy.term, state.copy.term) || copy.entries.length - state.copy.entries.length) > 0;
    if (settings.newestData && isNewer) state.copy = copy;
    state.voters.push(voter);
    if (state.voters.length >= settings.votes) this.lead(now, out);
  }

  lead(now: number, out: Out): void {
    const { state } = this;
    const acks = Object.fromEntries(this.others.map((other) => [other, { length: 0, atUs: now }]));
    Object.assign(state, { role: 'primary', copy: { term: state.term, entries: state.copy.entries }, acks });
    out.timer(ELECTION, Number.POSITIVE_INFINITY);
    this.replicate(true, now, out);
  }

  heartbeat(now: number, out: Out): void {
    const { resigns, timeoutMs } = this.settings;
    const heard = 1 + Object.values(this.state.acks).filter(({ atUs }) => now - atUs < timeoutMs * 500).length;
    if (resigns && heard * 2 <= this.others.length + 1) this.follow(this.state.term, now, out);
    else this.replicate(true, now, out);
  }

  replicate(routine: boolean, now: number, out: Out): void {
    const { term, copy, committed } = this.state;
    for (const other of this.others) out.send(other, { type: 'copy', term, entries: copy.entries, committed, sentUs: now, routine }, 0);
    out.timer(HEARTBEAT, now + HEARTBEAT_US);
  }

  serve(call: Call, now: number, out: Out): void {
    const { state } = this;
    const { role, term, copy } = state;
    if (call.f === 'read' && !this.settings.primaryReads) return answer(out, call, this.isTooOld(now) ? 'too stale' : this.names());
    if (role !== 'primary') return term.by === this.id ? undefined : out.send(term.by, { type: 'forward', call }, 0);
    if (call.f === 'read') {
      state.waiting.push({ call, length: copy.entries.length, result: this.names() });
      return this.commit(out);
    }
    const isTaken = copy.entries.some(({ name }) => nameIn(name) === nameIn(call.key));
    if (!isTaken) state.copy = { term, entries: [...copy.entries, { name: call.key, epoch: term.epoch, request: call.id }] };
    state.waiting.push({ call, length: state.copy.entries.length, result: isTaken ? 'taken' : 'done' });
    this.replicate(false, now, out);
    this.commit(out);
  }

  isTooOld(now: number): boolean {
    const { maxLagMs } = this.settings;
    return maxLagMs > 0 && this.state.role !== 'primary' && now - this.state.freshUs > maxLagMs * 1000;
  }

  commit(out: Out): void {
    const { state } = this;
    const lengths = [state.copy.entries.length, ...Object.values(state.acks).map(({ length }) => length)].sort((a, b) => b - a);
    state.committed = lengths[this.settings.copies - 1] ?? 0;
    for (const { call, length, result } of state.waiting) if (length <= state.committed) answer(out, call, result);
    state.waiting = state.waiting.filter(({ length }) => length > state.committed);
  }

  names(): string {
    return this.state.copy.entries.map(({ name }) => name).join(', ') || 'nothing';
  }

  holds(request: number): boolean {
    return this.state.copy.entries.some((entry) => entry.request === request);
  }

  describe(): NodeState {
    const { role, term, copy, committed } = this.state;
    const entries = copy.entries.map(({ name, epoch, request }, i) => ({ id: String(request), text: name, epoch, settled: i < committed }));
    const shown = { role, leads: role === 'primary', epoch: term.epoch, epochText: `E${term.epoch}`, value: this.names(), entries };
    return { ...shown, leader: role === 'candidate' ? 0 : term.by, timer: 'election' };
  }
}

/** No name is given out twice, and some server holds every acknowledged name. */
class Promises extends Invariants {
  readonly #servers = new Map<NodeId, Server>();
  readonly #names = new Map<number, string>();
  #acknowledged: { readonly name: string; readonly by: NodeId; readonly request: number }[] = [];

  override asked(_id: NodeId, request: Request): void {
    this.#names.set(request.id, callOf(0, request).key);
  }

  override answered(by: NodeId, _to: NodeId, { id: request, value }: Reply): void {
    if (value !== 'done') return;
    const name = this.#names.get(request) ?? '';
    const first = this.#acknowledged.find((each) => nameIn(each.name) === nameIn(name));
    this.#acknowledged.push({ name, by, request });
    if (first !== undefined) fail('unique-name', `n${first.by} and n${by} both gave out the name ${nameIn(name)}`);
  }

  override stepped(id: NodeId, node: AnyNode): void {
    this.#servers.set(id, node as unknown as Server);
    const lost = this.#acknowledged.find(({ request }) => ![...this.#servers.values()].some((server) => server.holds(request)));
    if (lost === undefined) return;
    this.#acknowledged = this.#acknowledged.filter((each) => each !== lost);
    fail('lost-write', `n${lost.by} acknowledged ${lost.name}, and no server has that write any more`);
  }
}

/** `add` stores a name unless it is taken, and `read` lists the names. */
export const nameActions: NonNullable<Subject['actions']> = {
  add: { takes: { key: 'string' }, request: ({ key }) => ({ f: 'add', key }), result: String },
  read: { reads: true, request: () => ({ f: 'read' }), result: String },
};

export const failover = defineProtocol<Message, never, never, FailoverSettings>({
  name: 'failover',
  timers: ['election', 'heartbeat'],
  settings: { votes: 3, copies: 3, newestData: true, failBack: false, resigns: false, timeoutMs: 700, maxLagMs: 0, primaryReads: false },
  survives: ['partition', 'delay'],
  create: (id, peers, { settings }) => new Server(id, peers, settings),
  client: scriptedClient,
  model: null,
  invariants: () => new Promises(),
  actions: nameActions,
  describe: (node) => (node as unknown as Server).describe(),
  describeMessage(given) {
    const message = given as Message;
    const { type } = message;
    const routine = 'routine' in message && message.routine;
    return { type, routine, answer: type === 'ack' || type === 'vote', epoch: 'term' in message ? message.term.epoch : 0 };
  },
});
