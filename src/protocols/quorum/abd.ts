/**
 * Registers without a leader (Attiya, Bar-Noy and Dolev 1995), with many writers (Lynch and Shvartsman 1997). The server
 * that a client asks finds the newest version at a majority, and stores the version that it writes or read at a majority
 * before it answers. They are linearizable, and available wherever a majority is. A read whose majority agrees already
 * needs no second round.
 */
import {
  dictionary,
  type Effects,
  type Input,
  type NodeId,
  type Request,
  StateNode,
  type Token,
  type Value,
} from '../../base/core/index.ts';
import { saveRecord } from '../../base/ordering/index.ts';
import type { AbdMessage, AbdRecord, Version } from './abd-message.ts';
import { emptyDisk, type OwnDisk, persisted, tellSelf } from './own-disk.ts';

type Out = Effects<AbdMessage, AbdRecord, never>;

/** A request that this server works on. */
export interface AbdTask {
  readonly client: NodeId;
  readonly id: number;
  readonly session: number;
  readonly key: string;
  /** Absent: it is a read. */
  readonly write?: { readonly value: Value };
  stage: 'find' | 'store';
  newest: Version;
  /** Whether all answers had the same version. */
  agreed: boolean;
  /** The servers that have answered in this stage. */
  answered: NodeId[];
}

interface AbdState extends OwnDisk<AbdMessage> {
  /** `saved`: the record that brings it to the disk. */
  versions: { [key: string]: { readonly version: Version; readonly saved: Token } };
  /** By client, since a client's next request gives up its last one. */
  tasks: { [client: string]: AbdTask };
}

const nothing: Version = { count: 0, session: 0, id: 0, value: null };

const compare = (a: Version, b: Version): number => a.count - b.count || a.session - b.session || a.id - b.id;

export class Abd extends StateNode<AbdState, AbdMessage, AbdRecord> {
  readonly id: NodeId;
  readonly peers: readonly NodeId[];

  /** After `journal` records one record of the whole state replaces them. */
  constructor(id: NodeId, peers: readonly NodeId[], journal?: number) {
    super({ versions: dictionary(), tasks: {}, ...emptyDisk(journal) });
    this.id = id;
    this.peers = peers;
  }

  step(input: Input<AbdMessage, AbdRecord>, out: Out): void {
    if (input.kind === 'start') for (const { key, version } of input.records.flat()) this.state.versions[key] = { version, saved: 0 };
    else if (input.kind === 'request') this.begin(input.from, input.request, out);
    else if (input.kind === 'message') this.receive(input.from, input.message, out);
    else if (input.kind === 'persisted') persisted(this.state, input.token, (message) => this.receive(this.id, message, out));
  }

  private begin(client: NodeId, { id, session, op, mode }: Request, out: Out): void {
    const { key, value = null } = (op ?? {}) as { readonly key?: Value; readonly value?: Value };
    if (op === null || (typeof key === 'object' && key !== null))
      return out.reply(client, { id, session, outcome: 'fail', code: 'LC_USAGE' });
    const task: AbdTask = {
      client,
      id,
      session,
      key: `${key}`,
      ...(mode === 'write' ? { write: { value } } : {}),
      stage: 'find',
      newest: nothing,
      agreed: true,
      answered: [],
    };
    this.state.tasks[client] = task;
    this.find(task, out);
  }

  protected find(task: AbdTask, out: Out): void {
    for (const peer of this.peers) this.tell(peer, { type: 'find', task: nameOf(task), key: task.key }, 0, out);
  }

  /** Sends `message` once the record `after` is on disk. */
  private tell(to: NodeId, message: AbdMessage, after: Token, out: Out): void {
    if (to !== this.id) out.send(to, message, after);
    else tellSelf(this.state, message, after, () => this.receive(to, message, out));
  }

  private receive(from: NodeId, message: AbdMessage, out: Out): void {
    if (message.type === 'find') {
      const { version, saved } = this.state.versions[message.key] ?? { version: nothing, saved: 0 };
      return this.tell(from, { type: 'found', task: message.task, version }, saved, out);
    }
    if (message.type === 'store') {
      const saved = this.keep(message.key, message.version, out);
      return this.tell(from, { type: 'stored', task: message.task }, saved, out);
    }
    const task = this.state.tasks[message.task.slice(0, message.task.indexOf('/'))];
    if (task === undefined || nameOf(task) !== message.task || task.answered.includes(from)) return;
    if (task.stage !== (message.type === 'found' ? 'find' : 'store')) return;
    task.answered.push(from);
    if (message.type === 'found') this.compare(task, message.version);
    if (this.isQuorum(task.answered)) this.proceed(task, out);
  }

  /** Returns the record after which the disk has this version or a newer one. */
  private keep(key: string, version: Version, out: Out): Token {
    const known = this.state.versions[key];
    if (known !== undefined && compare(known.version, version) >= 0) return known.saved;
    // A record with everything, which may follow at once, has this version too.
    this.state.versions[key] = { version, saved: this.state.token + 1 };
    return saveRecord(this.state, [{ key, version }], () => this.everything(), out);
  }

  private everything(): { readonly record: AbdRecord; readonly size: number } {
    const record = Object.entries(this.state.versions).map(([key, { version }]) => ({ key, version }));
    return { record, size: record.length };
  }

  private compare(task: AbdTask, version: Version): void {
    const order = compare(version, task.newest);
    if (order !== 0 && task.answered.length > 1) task.agreed = false;
    if (order > 0) task.newest = version;
  }

  protected proceed(task: AbdTask, out: Out): void {
    const { write, id, session, newest } = task;
    if (task.stage === 'store' || (write === undefined && task.agreed)) return this.answer(task, out);
    if (write !== undefined) task.newest = { count: newest.count + 1, session, id, value: write.value };
    task.stage = 'store';
    task.answered = [];
    for (const peer of this.peers) this.tell(peer, { type: 'store', task: nameOf(task), key: task.key, version: task.newest }, 0, out);
  }

  protected answer({ client, id, session, write, newest }: AbdTask, out: Out): void {
    delete this.state.tasks[client];
    out.reply(client, { id, session, outcome: 'ok', value: write === undefined ? newest.value : null });
  }

  protected isQuorum(servers: readonly NodeId[]): boolean {
    return servers.length * 2 > this.peers.length;
  }
}

const nameOf = ({ client, session, id }: AbdTask): string => `${client}/${session}/${id}`;
