/**
 * Chain replication (van Renesse and Schneider 2004). The head takes writes and passes them down the chain. The tail
 * answers reads, and writes once they have passed, so every answer is known to all servers. Servers fail only by
 * stopping. Node 1 is also the master: it takes silent servers out of the chain and adds restarted ones at its end. The
 * master is fixed, so the chain cannot change while it is down. After a change each server sends the next one all that it
 * has, where the paper sends only what is missing.
 */
import {
  checkRequest,
  dictionary,
  type Effects,
  type Input,
  type NodeId,
  type Request,
  StateNode,
  type Value,
} from '../../base/core/index.ts';
import type { ChainMessage, ChainRecord, Line, Write } from './message.ts';

export interface ChainConfig {
  /** A server that has been silent for this long has stopped. It is longer than two messages take. */
  readonly timeoutUs: number;
}

export const chainTimers: readonly string[] = ['ping'];

const MASTER: NodeId = 1;
const PING = 0;
const PINGS_A_TIMEOUT = 4;

type Out = Effects<ChainMessage, ChainRecord, never>;

interface ChainState {
  /** The chain as far as this server knows. Epoch 0: not at all, since it started. */
  line: Line;
  values: { [key: string]: Value };
  /** After a change of the chain a server waits for the state of its predecessor and saves it before it serves. */
  stage: 'waiting' | 'saving' | 'serving';
  /** The records that are not on disk yet. They take effect in this order. */
  saving: ChainRecord[];
  token: number;
  /** Of the master: when it last heard of each server. */
  heardUs: { [server: string]: number };
}

export class Chain extends StateNode<ChainState, ChainMessage, ChainRecord> {
  readonly id: NodeId;
  readonly peers: readonly NodeId[];
  readonly config: ChainConfig;

  constructor(id: NodeId, peers: readonly NodeId[], config: ChainConfig) {
    super({ line: { epoch: 0, servers: [] }, values: dictionary(), stage: 'waiting', saving: [], token: 0, heardUs: {} });
    this.id = id;
    this.peers = peers;
    this.config = config;
  }

  step(input: Input<ChainMessage, ChainRecord>, out: Out): void {
    switch (input.kind) {
      case 'start':
        return this.start(input.records, input.now, out);
      case 'request':
        return this.request(input.from, input.request, out);
      case 'message':
        if (this.id === MASTER) this.state.heardUs[input.from] = input.now;
        return this.receive(input.from, input.message, out);
      case 'persisted':
        return this.saved(this.state.saving.shift() as ChainRecord, out);
      case 'timer':
        return this.supervise(input.now, out);
      case 'clock':
        return this.listen(input.now);
    }
  }

  // Clients.

  protected get isHead(): boolean {
    return this.state.line.servers[0] === this.id;
  }

  protected get isTail(): boolean {
    return this.state.line.servers.at(-1) === this.id;
  }

  protected request(client: NodeId, request: Request, out: Out): void {
    const { line, values, stage } = this.state;
    const checked = checkRequest(client, request, out);
    if (checked === null) return;
    const { id, session, op, mode } = checked;
    const { key, value = null } = (op ?? {}) as { readonly key?: Value; readonly value?: Value };
    if (op === null || (typeof key === 'object' && key !== null))
      return out.reply(client, { id, session, outcome: 'fail', code: 'LC_USAGE' });
    const isWrite = mode === 'write';
    if (stage === 'serving' && (isWrite ? this.isHead : this.isTail)) {
      if (isWrite) this.save({ type: 'write', write: { client, id, session, key: `${key}`, value } }, out);
      else out.reply(client, { id, session, outcome: 'ok', value: values[`${key}`] ?? null });
      return;
    }
    const leader = isWrite ? line.servers[0] : line.servers.at(-1);
    const hint = leader === undefined || leader === this.id ? {} : { leader };
    out.reply(client, { id, session, outcome: 'fail', code: 'LC_NOT_LEADER', ...hint });
  }

  // Writes. A server passes on only what it has on disk, so it never knows less than the servers behind it.

  private save(record: ChainRecord, out: Out): void {
    this.state.saving.push(record);
    if (record.type === 'state') out.checkpoint(++this.state.token, record);
    else out.persist(++this.state.token, record);
  }

  private saved(record: ChainRecord, out: Out): void {
    if (record.type === 'write') this.apply(record.write, out);
    else if (record.type === 'line') {
      for (const peer of this.peers) if (peer !== this.id) out.send(peer, record, 0);
      this.adopt(record.line, out);
    } else if (record.line.epoch === this.state.line.epoch) {
      this.state.values = dictionary(record.values);
      this.serve(out);
    }
  }

  protected apply(write: Write, out: Out): void {
    const { values, line, stage } = this.state;
    values[write.key] = write.value;
    if (stage !== 'serving') return;
    const next = this.successor();
    if (next !== null) out.send(next, { type: 'write', epoch: line.epoch, write }, 0);
    else this.acknowledge(write, out);
  }

  protected acknowledge({ client, id, session }: Write, out: Out): void {
    out.reply(client, { id, session, outcome: 'ok', value: null });
  }

  private successor(): NodeId | null {
    const { servers } = this.state.line;
    return servers[servers.indexOf(this.id) + 1] ?? null;
  }

  // Changes of the chain.

  private receive(from: NodeId, message: ChainMessage, out: Out): void {
    const { state } = this;
    switch (message.type) {
      case 'line':
        return this.adopt(message.line, out);
      case 'state':
        this.adopt(message.line, out);
        if (message.line.epoch !== state.line.epoch || state.stage !== 'waiting') return;
        state.stage = 'saving';
        return this.save(message, out);
      case 'write':
        if (message.epoch === state.line.epoch && state.stage !== 'waiting') this.save({ type: 'write', write: message.write }, out);
        return;
      case 'ping':
        return out.send(from, { type: 'alive', epoch: message.epoch, missed: state.line.epoch < message.epoch }, 0);
      case 'alive':
        if (message.epoch === state.line.epoch) this.greet(from, message.missed, out);
    }
  }

  protected adopt(line: Line, out: Out): void {
    const { state } = this;
    if (line.epoch <= state.line.epoch) return;
    state.line = line;
    state.stage = 'waiting';
    out.belief('role', this.isHead ? 'leader' : 'follower', line.epoch);
    // The head has nobody to wait for: what was ever acknowledged is on the disk of every server.
    if (this.isHead) this.serve(out);
  }

  private serve(out: Out): void {
    const { state } = this;
    state.stage = 'serving';
    const next = this.successor();
    if (next !== null) out.send(next, { type: 'state', line: state.line, values: { ...state.values } }, 0);
  }

  // The master.

  private start(records: readonly ChainRecord[], now: number, out: Out): void {
    const { state, id, peers } = this;
    // At first the master is the tail, so that it sees every failure of a head.
    let line: Line = { epoch: 0, servers: [...peers.filter((peer) => peer !== MASTER), MASTER] };
    for (const record of records) {
      if (record.type === 'write') state.values[record.write.key] = record.write.value;
      else line = record.line;
      if (record.type === 'state') state.values = dictionary(record.values);
    }
    if (id !== MASTER) return;
    this.listen(now);
    this.change(line, line.servers, out);
    this.supervise(now, out);
  }

  /** Silence counts from now on: at first, and when the clock was set. */
  private listen(now: number): void {
    if (this.id === MASTER) for (const peer of this.peers) this.state.heardUs[peer] = now;
  }

  /** One change at a time: the next ping finds what is left to do. */
  private change({ epoch }: Line, servers: readonly NodeId[], out: Out): void {
    if (!this.state.saving.some(({ type }) => type === 'line')) this.save({ type: 'line', line: { epoch: epoch + 1, servers } }, out);
  }

  /** A server that was down keeps its place, or gets a new one at the end. Its predecessor sends it everything. */
  private greet(server: NodeId, missed: boolean, out: Out): void {
    const { line } = this.state;
    if (!line.servers.includes(server)) this.change(line, [...line.servers, server], out);
    else if (missed) this.change(line, line.servers, out);
  }

  private supervise(now: number, out: Out): void {
    const { line, heardUs } = this.state;
    const { timeoutUs } = this.config;
    out.timer(PING, now + Math.floor(timeoutUs / PINGS_A_TIMEOUT));
    for (const peer of this.peers) if (peer !== MASTER) out.send(peer, { type: 'ping', epoch: line.epoch }, 0);
    const alive = line.servers.filter((server) => server === MASTER || now - (heardUs[server] ?? now) <= timeoutUs);
    if (alive.length < line.servers.length) this.change(line, alive, out);
  }
}
