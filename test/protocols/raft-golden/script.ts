/**
 * Golden scripts: a group whose network, disks and clocks stand still until the script moves them. What the nodes do is
 * written down line by line, for people to review. README.md of this folder lists the commands.
 */
import {
  NodeHost,
  type NodeId,
  type OrderingIndication,
  type Reply,
  type Request,
  schema,
  type Value,
} from '../../../src/base/core/index.ts';
import { overheard, TestJournal } from '../../../src/base/core/testing.ts';
import type { RaftRecord } from '../../../src/protocols/raft/index.ts';
import {
  defaultRaftConfig,
  emptyConfiguration,
  type MemberChange,
  messageNames,
  Raft,
  type RaftConfig,
  type RaftMessage,
  renderMessage,
} from '../../../src/protocols/raft/index.ts';
import type { Argument, Case } from './format.ts';

interface Packet {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: RaftMessage;
}

interface Server {
  readonly id: NodeId;
  readonly host: NodeHost<RaftMessage, RaftRecord, OrderingIndication, Raft>;
  readonly journal: TestJournal<RaftRecord>;
  nowUs: number;
  /** The newest write that its node knows to be durable. */
  durable: number;
  state: Value[];
}

const numbers = (args: readonly Argument[]): number[] => args.filter(({ values }) => values.length === 0).map(({ key }) => Number(key));
const one = (args: readonly Argument[], key: string): string | undefined => args.find((arg) => arg.key === key)?.values[0];
const ids = (args: readonly Argument[], key: string): number[] => (args.find((arg) => arg.key === key)?.values ?? []).map(Number);
const changeTypes: Readonly<Record<string, MemberChange['type']>> = { v: 'add-voter', l: 'add-learner', w: 'add-witness', r: 'remove' };
const groupKeys = ['voters', 'learners', 'witnesses'];

export class Script {
  readonly #servers = new Map<NodeId, Server>();
  #network: Packet[] = [];
  #lines: string[] = [];
  #nextId = 1;

  run(item: Case): string {
    this.#lines = [];
    this.#command(item);
    return this.#lines.length === 0 ? 'ok' : this.#lines.join('\n');
  }

  #say(line: string): void {
    this.#lines.push(line);
  }

  #server(id: number | undefined): Server {
    const server = this.#servers.get(id ?? 0);
    if (server === undefined) throw new Error(`no node ${id}`);
    return server;
  }

  #command({ command, args, input }: Case): void {
    const [first, second] = numbers(args);
    switch (command) {
      case 'nodes':
        return this.#nodes(first as number, args);
      case 'campaign':
        return this.#admin(this.#server(first), { type: 'campaign' });
      case 'write':
        for (const op of input.split(/\s+/)) this.#request(this.#server(first), { mode: 'write', op });
        return;
      case 'read':
        return this.#request(this.#server(first), { mode: 'linearizable', op: null });
      case 'change':
        return this.#change(this.#server(first), one(args, 'transition') ?? 'auto', input);
      case 'transfer':
        return this.#admin(this.#server(first), { type: 'transfer-leadership', to: second as number });
      case 'compact': {
        const server = this.#server(first);
        return this.#admin(server, { type: 'compact', index: (server.host.node as Raft).applied, snapshot: [...server.state] });
      }
      case 'deliver':
        return this.#deliver(numbers(args), one(args, 'type'), ids(args, 'drop'));
      case 'disk':
        return this.#disk(this.#server(first), Number(one(args, 'writes') ?? 1));
      case 'pass':
        for (const id of numbers(args)) this.#pass(this.#server(id), Number(one(args, 'ms')) * 1000);
        return;
      case 'settle':
        return this.#settle(numbers(args));
      case 'crash':
        return this.#crash(this.#server(first));
      case 'restart':
        return this.#start(this.#server(first));
      default:
        return this.#show(command, args);
    }
  }

  #show(command: string, args: readonly Argument[]): void {
    if (command !== 'state' && command !== 'log' && command !== 'progress') throw new Error(`unknown command ${command}`);
    if (command === 'state') {
      for (const { host, id, state } of this.#servers.values()) {
        const { node } = host;
        if (node === null) this.#say(`${id}: down`);
        else this.#say(`${id}: ${node.standing} term ${node.term} leader ${node.leader} commit ${node.commit} state [${state.join(' ')}]`);
      }
      return;
    }
    const node = this.#server(numbers(args)[0]).host.node as Raft;
    if (command === 'log') {
      this.#say(`after ${node.log.baseTerm}/${node.log.base}`);
      for (let index = node.log.first; index <= node.log.last; index++) {
        const { term, op } = node.log.entry(index);
        this.#say(`${term}/${index} ${schema.renderValue(op)}${index >= node.log.offset ? ' (not durable)' : ''}`);
      }
      return;
    }
    for (const { id, state, match, next, paused, inflights } of node.members) {
      this.#say(
        `${id}: ${state} match ${match} next ${next}${paused ? ' paused' : ''}${inflights.count > 0 ? ` in flight ${inflights.count}` : ''}`,
      );
    }
  }

  #nodes(count: number, args: readonly Argument[]): void {
    const voters = ids(args, 'voters');
    const initial = { ...emptyConfiguration, voters, learners: ids(args, 'learners'), witnesses: ids(args, 'witnesses') };
    const settings: Record<string, unknown> = {};
    for (const { key, values } of args) {
      if (values.length !== 1 || groupKeys.includes(key)) continue;
      const value = values[0] as string;
      settings[key] = value === 'true' ? true : value === 'false' ? false : Number.isNaN(Number(value)) ? value : Number(value);
    }
    for (let i = 0; i < count; i++) {
      const id = this.#servers.size + 1;
      const config = { ...defaultRaftConfig, electionSlots: 1, ...settings, initial } as RaftConfig;
      this.#servers.set(id, this.#made(id, config));
      this.#start(this.#server(id));
    }
  }

  #made(id: NodeId, config: RaftConfig): Server {
    const journal = new TestJournal<RaftRecord>();
    const host = new NodeHost<RaftMessage, RaftRecord, OrderingIndication, Raft>(id, {
      create: () => this.#described(new Raft(id, [...this.#servers.keys()], config)),
      clock: { now: () => this.#server(id).nowUs, alarm: () => undefined },
      journal,
      send: (to, message) => void this.#network.push({ from: id, to, message }),
      choose: () => 0,
    });
    return { id, host, journal, nowUs: 0, durable: 0, state: [] };
  }

  #start(server: Server): void {
    server.state = [];
    server.host.start();
  }

  /** Memory is gone, and every write that was not durable. */
  #crash({ host, journal }: Server): void {
    host.crash();
    journal.crash(0);
  }

  #request(server: Server, request: Partial<Request> & { readonly op: Value }): void {
    const full: Request = { id: this.#nextId++, session: 1, mode: 'write', ...request };
    server.host.request(99, full);
  }

  #admin(server: Server, op: Value): void {
    this.#request(server, { mode: 'admin', op });
  }

  #change(server: Server, transition: string, input: string): void {
    const tokens = input.split(/\s+/).filter((token) => token !== '');
    const changes = tokens.map((token) => ({ type: changeTypes[token.charAt(0)] as string, node: Number(token.slice(1)) }));
    this.#admin(server, { type: 'change-membership', transition, changes });
  }

  /** The node, whose effects are written as lines. */
  #described(node: Raft): Raft {
    const { id } = node;
    const describe: { readonly [effect: string]: (...args: never[]) => void } = {
      send: (to: NodeId, message: RaftMessage, after: number) =>
        this.#say(`${id}->${to} ${renderMessage(message)}${after > this.#server(id).durable ? ` (after write ${after})` : ''}`),
      persist: (token: number, record: RaftRecord) => this.#wrote(id, token, record),
      checkpoint: (token: number, record: RaftRecord) => this.#wrote(id, token, record),
      reply: (_to: NodeId, reply: Reply) => this.#answered(id, reply),
      indicate: (indication: OrderingIndication) => this.#indicated(this.#server(id), indication),
      belief: (kind: string, value: Value, epoch: number) => {
        if (kind === 'role') this.#say(`${id} is ${value} in term ${epoch}`);
        else if (kind === 'members') this.#say(`${id} has members ${schema.renderValue(value)}`);
      },
    };
    const step = node.step.bind(node);
    node.step = (input, out) => {
      if (input.kind === 'start' || input.kind === 'persisted') this.#server(id).durable = input.kind === 'start' ? 0 : input.token;
      step(
        input,
        overheard(out, (name, args) => describe[name]?.(...(args as never[]))),
      );
    };
    return node;
  }

  #answered(id: NodeId, { id: request, outcome, code, leader, value }: Reply): void {
    const more = [code, leader === undefined ? undefined : `leader ${leader}`, value === undefined ? undefined : schema.renderValue(value)];
    this.#say(`${id} answers request ${request}: ${[outcome, ...more.filter((part) => part !== undefined)].join(' ')}`);
  }

  #wrote(id: NodeId, token: number, { term, vote, commit, first, entries, snapshot }: RaftRecord): void {
    const range = entries.length === 0 ? 'no entries' : `entries ${first}-${first + entries.length - 1}`;
    const base = snapshot === null ? '' : `, snapshot at ${snapshot.term}/${snapshot.index}`;
    this.#say(`${id} writes ${token}: term ${term} vote ${vote} commit ${commit}, ${range}${base}`);
  }

  #indicated(server: Server, indication: OrderingIndication): void {
    if (indication.kind === 'apply') {
      for (const command of indication.commands) if (command !== null) server.state.push(command.op);
      const shown = indication.commands.map((command) => (command === null ? '-' : schema.renderValue(command.op)));
      this.#say(`${server.id} applies ${indication.first}: ${shown.join(' ')}`);
    } else if (indication.kind === 'restore') {
      server.state = [...(indication.snapshot as Value[])];
      this.#say(`${server.id} restores ${indication.index}: ${schema.renderValue(indication.snapshot)}`);
    } else if (indication.kind === 'readReady') {
      this.#say(`${server.id} may answer read ${indication.id} from ${indication.index} on`);
    }
  }

  // What the script moves.

  #deliver(to: readonly number[], type: string | undefined, drop: readonly number[]): void {
    const wanted = (packet: Packet, of: readonly number[]): boolean =>
      (of.length === 0 || of.includes(packet.to)) && (type === undefined || messageNames[packet.message.type] === type);
    if (drop.length > 0) this.#network = this.#network.filter((packet) => !wanted(packet, drop));
    if (drop.length > 0 && to.length === 0) return;
    const now = this.#network.filter((packet) => wanted(packet, to));
    this.#network = this.#network.filter((packet) => !now.includes(packet));
    for (const { from, to: id, message } of now) this.#servers.get(id)?.host.message(from, message);
  }

  #disk({ journal }: Server, count: number): void {
    for (let left = Math.min(count, journal.written.length); left > 0; left--) journal.sync();
  }

  /** Let time pass on one node, timer by timer. */
  #pass(server: Server, us: number): void {
    const end = server.nowUs + us;
    for (;;) {
      const [next] = [...server.host.timers].filter(([, atUs]) => atUs <= end).sort((a, b) => a[1] - b[1]);
      if (next === undefined) break;
      server.nowUs = Math.max(server.nowUs, next[1]);
      server.host.fire(next[0]);
    }
    server.nowUs = end;
  }

  /** Deliver and write until nothing is left, for these nodes only, quietly but for what is applied and believed. */
  #settle(of: readonly number[]): void {
    const chosen = of.length === 0 ? [...this.#servers.keys()] : of;
    const before = this.#lines;
    this.#lines = [];
    for (let moved = true; moved; ) {
      moved = false;
      for (const id of chosen) {
        const server = this.#server(id);
        if (server.journal.written.length > 0) {
          moved = true;
          this.#disk(server, 1);
        }
        if (this.#network.some(({ to }) => to === id)) {
          moved = true;
          this.#deliver([id], undefined, []);
        }
      }
    }
    const kept = this.#lines.filter((line) => !line.includes('->') && !line.includes(' writes '));
    this.#lines = [...before, ...kept];
  }
}
