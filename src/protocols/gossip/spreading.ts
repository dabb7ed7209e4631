/**
 * A map that all replicas share, each of which answers at once. Changes spread as rumours: a replica tells some others, who
 * tell others, each for a fixed number of rounds (Demers et al. 1987, 1.4). Rumours may miss somebody, so replicas
 * also compare their maps from time to time and exchange what differs (anti-entropy). A lattice says what an entry is and
 * how two of its states become one.
 */
import {
  decodeValue,
  type Effects,
  encodeValue,
  equalValues,
  type Input,
  type NodeId,
  type Request,
  type Schema,
  StateNode,
  schema,
  type Token,
  type Value,
} from '../../base/core/index.ts';
import { callMachine, type Journal, saveRecord } from '../../base/ordering/index.ts';
import {
  allEntries,
  differing,
  digestsIn,
  type Entry,
  entriesIn,
  entrySchema,
  find,
  isBucket,
  type Path,
  put,
  type Tree,
} from './merkle.ts';

/** A way to merge states. The order and repetition of joins must not matter. */
export interface Lattice {
  /** The state after an operation at this replica. `before` is null at first. */
  change(op: Value, before: Value, replica: NodeId): Value;
  join(a: Value, b: Value): Value;
  read(state: Value): Value;
  /** Returns whether `state`, which may come from another replica, is valid. */
  isState(state: Value): boolean;
}

export interface SpreadingConfig {
  readonly lattice: Lattice;
  /** The number of replicas to which a rumour is sent in a round. 0: no rumours. */
  readonly fanout: number;
  /** The number of rounds in which a replica sends a change. */
  readonly rounds: number;
  readonly roundUs: number;
  /** The interval between comparisons with another replica. Infinity: no anti-entropy. */
  readonly exchangeUs: number;
}

export type SpreadingMessage =
  | { readonly type: 'rumour'; readonly entries: readonly Entry[] }
  | { readonly type: 'digests'; readonly path: Path; readonly digests: readonly number[] }
  /** `answer`: the sender wants the same entries of the receiver. */
  | { readonly type: 'entries'; readonly path: Path; readonly entries: readonly Entry[]; readonly answer: boolean };

const entries = schema.list(entrySchema);
const path = schema.list(schema.uint);
export const spreadingMessages: Schema<SpreadingMessage> = schema.union<SpreadingMessage>({
  rumour: schema.struct({ entries }),
  digests: schema.struct({ path, digests: schema.list(schema.uint) }),
  entries: schema.struct({ path, entries, answer: schema.bool }),
});
export const spreadingRecords: Schema<readonly Entry[]> = entries;

/** The replica has this entry on its disk. `own`: a client changed it here. */
export interface SpreadingIndication extends Entry {
  readonly kind: 'entry';
  readonly own: boolean;
}

export const spreadingTimers: readonly string[] = ['tell', 'exchange'];
const TELL = 0;
const EXCHANGE = 1;

/** Changes that are told at the same time. Those beyond it arrive by comparison. */
const MOST_HOT = 1000;
/** A message has entries of about so many bytes, or one that is larger. */
const MOST_BYTES = 500_000;
const JOURNAL = 1000;

type Out = Effects<SpreadingMessage, readonly Entry[], SpreadingIndication>;

interface Waiting {
  readonly token: Token;
  readonly client: NodeId;
  readonly request: Request;
  readonly entry: Entry;
}

interface SpreadingState extends Journal {
  /** The newest record on disk. */
  durable: Token;
  others: readonly NodeId[];
  tree: Tree;
  /** The changes that are still told, with the rounds that are left. */
  hot: readonly { readonly key: string; readonly left: number }[];
  toldUs: number;
  /** Clients whose changes are not on disk yet. */
  waiting: Waiting[];
}

export class Spreading extends StateNode<SpreadingState, SpreadingMessage, readonly Entry[], SpreadingIndication> {
  readonly id: NodeId;
  readonly config: SpreadingConfig;

  constructor(id: NodeId, peers: readonly NodeId[], config: SpreadingConfig) {
    super({
      others: peers.filter((peer) => peer !== id),
      tree: {},
      hot: [],
      toldUs: Number.MIN_SAFE_INTEGER,
      waiting: [],
      token: 0,
      durable: 0,
      written: 0,
      limit: JOURNAL,
    });
    this.id = id;
    this.config = config;
  }

  /** The entries, in no particular order. */
  get entries(): readonly Entry[] {
    return allEntries(this.state.tree);
  }

  /** True if this replica has rumours to send, and a peer to send them to. */
  get isTelling(): boolean {
    return this.state.hot.length > 0 && this.state.others.length > 0;
  }

  /** Null: nothing is known of this key. */
  stateOf(key: string): Value {
    return find(this.state.tree, key) ?? null;
  }

  /** The digests of the branches or buckets below a path. */
  digestsAt(path: Path): readonly number[] {
    return digestsIn(this.state.tree, path);
  }

  step(input: Input<SpreadingMessage, readonly Entry[]>, out: Out): void {
    if (input.kind === 'message') this.receive(input.from, input.message, input.now, out);
    else if (input.kind === 'request') this.request(input.from, input.request, input.now, out);
    else if (input.kind === 'persisted') this.persisted(input.token, out);
    else if (input.kind === 'timer' && input.timer === TELL) this.tell(input.now, out);
    else if (input.kind === 'timer') this.exchange(input.now, out);
    else if (input.kind === 'clock') this.clockSet(input.now, out);
    else if (input.kind === 'start') {
      for (const entry of input.records.flat()) put(this.state.tree, entry);
      this.state.written = input.records.length;
      this.exchange(input.now, out);
    }
  }

  /** Times of before mean nothing any more. */
  private clockSet(now: number, out: Out): void {
    this.state.toldUs = Number.MIN_SAFE_INTEGER;
    this.tell(now, out);
    this.exchange(now, out);
  }

  private request(client: NodeId, request: Request, now: number, out: Out): void {
    const { id, session, op, mode } = request;
    const refuse = (value: string): void => out.reply(client, { id, session, outcome: 'fail', code: 'LC_USAGE', value });
    const { key: name, replicas, state: made, encoded } = (op ?? {}) as { readonly [field: string]: Value };
    if (mode === 'admin') return Array.isArray(replicas) ? this.meet(replicas, now, out) : refuse('op.replicas is not a list');
    if (op === null || (typeof name === 'object' && name !== null)) return refuse('op.key is not a text or a number');
    const key = `${name}`;
    const { state, config } = this;
    const before = this.stateOf(key);
    if (mode !== 'write')
      return out.reply(client, { id, session, outcome: 'ok', value: before === null ? null : config.lattice.read(before) });
    // The process that the replica runs in may have worked out the state itself. Encoded, it may hold data of an earlier release.
    const isEncoded = client === 0 && encoded instanceof Uint8Array;
    const { value, problem } = callMachine('state', () =>
      isEncoded ? decodeValue(encoded) : (made ?? config.lattice.change(op, before, this.id)),
    );
    if (problem !== null) return refuse(problem);
    if ((made ?? null) !== null && !config.lattice.isState(value)) return refuse('op.state is not a state of the lattice');
    const entry = { key, state: value };
    this.take([entry], now, out);
    // What changes nothing may still need a record that is on its way to the disk.
    state.waiting.push({ token: state.token, client, request, entry });
    if (state.durable >= state.token) this.persisted(state.durable, out);
  }

  /** The process that the replica runs in says who the replicas are. */
  private meet(replicas: readonly NodeId[], now: number, out: Out): void {
    const { state } = this;
    const alone = state.others.length === 0;
    state.others = replicas.filter((replica) => replica !== this.id);
    if (!alone) return;
    this.tell(now, out);
    this.exchange(now, out);
  }

  /** Decision: a client has its answer once its change is on disk here. */
  protected persisted(token: Token, out: Out): void {
    const { waiting } = this.state;
    this.state.durable = token;
    while (waiting[0] !== undefined && waiting[0].token <= token) {
      const { client, request, entry } = waiting.shift() as Waiting;
      out.indicate({ kind: 'entry', ...entry, own: true });
      out.reply(client, { id: request.id, session: request.session, outcome: 'ok', value: null });
    }
  }

  /** Joins entries with those that are known. What is new is written down and told. */
  private take(told: readonly Entry[], now: number, out: Out): void {
    const { state, config } = this;
    const changed: Entry[] = [];
    for (const entry of told) {
      const before = find(state.tree, entry.key);
      const joined = before === undefined ? entry.state : this.join(before, entry.state);
      if (before !== undefined && equalValues(before, joined)) continue;
      changed.push({ key: entry.key, state: joined });
      put(state.tree, { key: entry.key, state: joined });
    }
    if (changed.length === 0) return;
    saveRecord(state, changed, () => ({ record: this.entries, size: this.entries.length }), out);
    for (const entry of changed) out.indicate({ kind: 'entry', ...entry, own: false });
    if (config.fanout > 0) {
      const keys = new Set(changed.map(({ key }) => key));
      const news = [...keys].map((key) => ({ key, left: config.rounds }));
      state.hot = [...news, ...state.hot.filter(({ key }) => !keys.has(key))].slice(0, MOST_HOT);
      out.timer(TELL, Math.max(now, state.toldUs + config.roundUs));
    }
  }

  protected join(before: Value, other: Value): Value {
    return this.config.lattice.join(before, other);
  }

  private tell(now: number, out: Out): void {
    const { state, config } = this;
    const { others, hot } = state;
    if (hot.length === 0 || others.length === 0) return;
    const known = hot.map(({ key }) => ({ key, state: find(state.tree, key) as Value }));
    const [told = []] = parts(known);
    for (let i = 0; i < config.fanout; i++)
      out.send(others[out.choose(others.length)] as NodeId, { type: 'rumour', entries: told }, state.token);
    const again = hot.slice(0, told.length).map(({ key, left }) => ({ key, left: left - 1 }));
    state.hot = [...hot.slice(told.length), ...again.filter(({ left }) => left > 0)];
    state.toldUs = now;
    if (state.hot.length > 0) out.timer(TELL, now + config.roundUs);
  }

  private exchange(now: number, out: Out): void {
    const { others, tree } = this.state;
    const { exchangeUs } = this.config;
    if (exchangeUs === Number.POSITIVE_INFINITY || others.length === 0) return;
    out.send(others[out.choose(others.length)] as NodeId, { type: 'digests', path: [], digests: digestsIn(tree, []) }, 0);
    out.timer(EXCHANGE, now + exchangeUs);
  }

  private receive(from: NodeId, message: SpreadingMessage, now: number, out: Out): void {
    if (message.type === 'digests') {
      if (!isBucket(message.path)) this.compare(from, message.path, message.digests, out);
      return;
    }
    const { lattice } = this.config;
    this.take(
      message.entries.filter(({ state }) => lattice.isState(state)),
      now,
      out,
    );
    if (message.type === 'entries' && message.answer) this.show(from, message.path, false, out);
  }

  /** Goes down the tree where the digests differ. */
  protected compare(from: NodeId, at: Path, theirs: readonly number[], out: Out): void {
    const { tree } = this.state;
    for (const below of differing(at, digestsIn(tree, at), theirs)) {
      if (isBucket(below)) this.show(from, below, true, out);
      else out.send(from, { type: 'digests', path: below, digests: digestsIn(tree, below) }, 0);
    }
  }

  /** The last part asks for an answer. */
  private show(to: NodeId, bucket: Path, answer: boolean, out: Out): void {
    const { tree, token } = this.state;
    const shown = [...parts(entriesIn(tree, bucket))];
    shown.forEach((part, i) => {
      out.send(to, { type: 'entries', path: bucket, entries: part, answer: answer && i === shown.length - 1 }, token);
    });
  }
}

/** Divides entries into messages. There is always one. Lazy, because a round of rumours needs only the first. */
export function* parts(all: readonly Entry[]): Generator<readonly Entry[]> {
  let part: Entry[] = [];
  let bytes = 0;
  for (const entry of all) {
    const size = encodeValue([entry.key, entry.state]).length;
    if (bytes > 0 && bytes + size > MOST_BYTES) {
      yield part;
      part = [];
      bytes = 0;
    }
    part.push(entry);
    bytes += size;
  }
  yield part;
}
