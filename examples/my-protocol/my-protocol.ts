/**
 * A store without a leader (Attiya, Bar-Noy and Dolev 1995). The node that a client asks finds the newest version at a
 * majority of the nodes, stores the version that it writes or has read at a majority, and then answers.
 *
 * `npx lightcone simulate ./my-protocol.ts` finds the bug in it.
 */
import { type Effects, type Input, type NodeId, type Request, StateNode } from 'lightcone/core';
import { defineProtocol } from 'lightcone/simulation';

/** The higher count is newer. Of equal counts, the request with the higher number wins. */
type Version = { count: number; by: number; value: number | null };

type Message =
  | { type: 'ask'; task: string; key: number }
  | { type: 'tell'; task: string; version: Version }
  | { type: 'store'; task: string; key: number; version: Version }
  | { type: 'stored'; task: string };

/** What a node writes to its disk. */
type Saved = { key: number; version: Version };

type Task = { client: NodeId; request: Request; newest: Version; told: NodeId[]; stored: NodeId[] };

type Out = Effects<Message, Saved, never>;

const nothing: Version = { count: 0, by: 0, value: null };
const isNewer = (a: Version, b: Version): boolean => a.count > b.count || (a.count === b.count && a.by > b.by);

export class Store extends StateNode<{ kept: { [key: number]: Version }; tasks: { [name: string]: Task }; saves: number }, Message, Saved> {
  readonly peers: readonly NodeId[];

  constructor(peers: readonly NodeId[]) {
    super({ kept: {}, tasks: {}, saves: 0 });
    this.peers = peers;
  }

  step(input: Input<Message, Saved>, out: Out): void {
    if (input.kind === 'start') for (const { key, version } of input.records) this.state.kept[key] = version;
    else if (input.kind === 'request') this.begin(input.from, input.request, out);
    else if (input.kind === 'message') this.receive(input.from, input.message, out);
  }

  begin(client: NodeId, request: Request, out: Out): void {
    const task = `${client}/${request.id}`;
    this.state.tasks[task] = { client, request, newest: nothing, told: [], stored: [] };
    for (const peer of this.peers) out.send(peer, { type: 'ask', task, key: keyOf(request) }, 0);
  }

  receive(from: NodeId, message: Message, out: Out): void {
    const { kept, tasks } = this.state;
    if (message.type === 'ask') {
      out.send(from, { type: 'tell', task: message.task, version: kept[message.key] ?? nothing }, 0);
    } else if (message.type === 'store') {
      const { key, version, task } = message;
      if (isNewer(version, kept[key] ?? nothing)) {
        kept[key] = version;
        out.persist(++this.state.saves, { key, version });
      }
      // The last argument: the message leaves once the disk has that record.
      out.send(from, { type: 'stored', task }, this.state.saves);
    } else {
      const task = tasks[message.task];
      if (task === undefined) return;
      if (message.type === 'tell') this.told(task, from, message, out);
      else this.stored(task, from, message, out);
    }
  }

  told(task: Task, from: NodeId, { task: name, version }: { task: string; version: Version }, out: Out): void {
    if (this.isMajority(task.told) || task.told.includes(from)) return;
    task.told.push(from);
    if (isNewer(version, task.newest)) task.newest = version;
    if (!this.isMajority(task.told)) return;
    const { request, newest } = task;
    if (request.mode !== 'write') return this.answer(name, out);
    task.newest = { count: newest.count + 1, by: request.id, value: written(request) };
    this.store(name, out);
  }

  store(name: string, out: Out): void {
    const { request, newest } = this.state.tasks[name] as Task;
    for (const peer of this.peers) out.send(peer, { type: 'store', task: name, key: keyOf(request), version: newest }, 0);
  }

  stored(task: Task, from: NodeId, { task: name }: { task: string }, out: Out): void {
    if (task.stored.includes(from)) return;
    task.stored.push(from);
    if (this.isMajority(task.stored)) this.answer(name, out);
  }

  answer(name: string, out: Out): void {
    const { client, request, newest } = this.state.tasks[name] as Task;
    delete this.state.tasks[name];
    const { id, session, mode } = request;
    out.reply(client, { id, session, outcome: 'ok', value: mode === 'write' ? null : newest.value });
  }

  valueOfKey(key: number): number | null {
    return (this.state.kept[key] ?? nothing).value;
  }

  isMajority(nodes: readonly NodeId[]): boolean {
    return nodes.length * 2 > this.peers.length;
  }
}

const keyOf = ({ op }: Request): number => (op as { key: number }).key;
const written = ({ op }: Request): number => (op as { value: number }).value;

/** A known bug, to see that the search would find it: `--mutant one-is-enough`. */
class OneIsEnough extends Store {
  override isMajority(nodes: readonly NodeId[]): boolean {
    return nodes.length > 0;
  }
}

export default defineProtocol({
  name: 'my-protocol',
  parts: { node: Store },
  create: (_id, peers, { parts }) => new parts.node(peers),
  withoutCas: true,
  survives: ['partition', 'loss', 'delay', 'kill', 'pause', 'restart', 'slow-disk'],
  // Any majority has to go on while the other nodes stay down.
  mayStall: () => null,
  // What `npx lightcone lab` shows beside each node.
  describe: (node) => ({ value: `x = ${(node as Store).valueOfKey(0) ?? '–'}` }),
  mutants: [{ id: 'one-is-enough', about: 'one node counts as a majority', expected: 'linearizability', node: OneIsEnough }],
});
