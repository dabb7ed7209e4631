/**
 * A replica that answers its user at once and then tells the other replicas. Each change is sent once. From time to
 * time the replica sends its whole state to one other replica, so that lost changes arrive in the end.
 */

import {
  type Effects,
  type Input,
  type Node,
  type NodeId,
  type Schema,
  schema,
  type Value,
  type Writer,
} from '../../../base/core/index.ts';
import type { ReplicaStep } from '../../../verdicts/checkers/index.ts';
import { type Operation, operationId, operationName } from './history.ts';
import type { Asked, Copy, ReplicatedKind } from './kinds.ts';

export interface ReplicaMessage {
  /** For people. */
  readonly about: string;
  /** A change, or a whole state. */
  readonly change: Value;
  /** The operations in the state, for the invariants. */
  readonly operations: readonly number[];
}

export const replicaMessage: Schema<ReplicaMessage> = {
  ...schema.struct<ReplicaMessage>({ about: schema.text, change: schema.value, operations: schema.list(schema.uint) }),
  render: ({ about }) => about,
};
export const replicaTimers: readonly string[] = ['exchange'];

/** What a replica shows after a change. */
export interface Shown {
  /** The operation, if the change was made here. */
  readonly made: Operation | null;
  /** Operations, ascending. */
  readonly known: readonly number[];
  readonly value: Value;
}

/** Says which operations are new to the user, who has seen `before`, and what the user sees now. Returns the names of all seen ones. */
export function believe(
  how: 'made' | 'received' | 'kept',
  { messages, text, value }: Copy,
  known: readonly number[],
  before: ReadonlySet<string>,
  out: Effects<ReplicaMessage, ReplicaMessage, Shown>,
): ReadonlySet<string> {
  const seen = messages ?? known.map(operationName);
  const fresh = seen.filter((name) => !before.has(name));
  const shows = messages ?? text ?? value;
  const step: ReplicaStep = { [how]: how === 'made' ? (fresh[0] as string) : fresh, shows };
  out.belief('x-changes', step as { readonly [name: string]: Value }, 0);
  out.belief('digest', shows, 0);
  return new Set(seen);
}

/** An operation in words. */
export const aboutOf = (kind: ReplicatedKind, asked: Asked, name: string): string =>
  kind.about?.(asked, name) ?? (asked.action === 'add' ? `add ${asked.amount} ${asked.key}` : `remove ${asked.key}`);

export class ReplicaNode implements Node<ReplicaMessage, ReplicaMessage, Shown> {
  readonly id: NodeId;
  readonly #peers: readonly NodeId[];
  readonly #kind: ReplicatedKind;
  readonly #exchangeUs: number;
  #copy: Copy;
  #known = new Set<number>();
  /** What its user sees. Not encoded: it follows from the copy. */
  #seen: ReadonlySet<string> = new Set();
  #made = 0;
  #token = 0;
  /** Answers and messages that wait until their change is durable. */
  #waiting: { readonly token: number; readonly tell: (out: Effects<ReplicaMessage, ReplicaMessage, Shown>) => void }[] = [];

  constructor(id: NodeId, peers: readonly NodeId[], kind: ReplicatedKind, exchangeUs: number) {
    this.id = id;
    this.#peers = peers.filter((peer) => peer !== id);
    this.#kind = kind;
    this.#exchangeUs = exchangeUs;
    this.#copy = kind.create(`n${id}`);
  }

  step(input: Input<ReplicaMessage, ReplicaMessage>, out: Effects<ReplicaMessage, ReplicaMessage, Shown>): void {
    switch (input.kind) {
      case 'start':
        for (const record of input.records) this.#take(record);
        this.#made = this.#known.size;
        this.#believe('kept', out);
        out.timer(0, input.now + this.#exchangeUs);
        return;
      case 'message':
        this.#take(input.message);
        this.#believe('received', out);
        return out.indicate({ made: null, known: this.#ids, value: this.#copy.value });
      case 'timer':
        out.timer(0, input.now + this.#exchangeUs);
        if (this.#peers.length > 0 && this.#known.size > 0)
          out.send(
            this.#peers[out.choose(this.#peers.length)] as NodeId,
            { about: `all: ${schema.value.render(this.#copy.value)}`, change: this.#copy.state(), operations: this.#ids },
            this.#token,
          );
        return;
      case 'persisted':
        while (this.#waiting.length > 0 && (this.#waiting[0]?.token as number) <= input.token) this.#waiting.shift()?.tell(out);
        return;
      case 'request': {
        const { from } = input;
        const { id, session, op } = input.request;
        const { key, action, amount } = op as unknown as Asked & { readonly action: string };
        if (action !== 'add' && action !== 'remove') return out.reply(from, { id, session, outcome: 'ok', value: this.#copy.value });
        const asked = { key, action, amount };
        const operation: Operation = { ...asked, id: operationId(this.id, ++this.#made), replica: `n${this.id}`, knew: this.#ids };
        const name = operationName(operation.id);
        const about = aboutOf(this.#kind, asked, name);
        const message = { about, change: this.#copy.apply(asked, name), operations: [operation.id] };
        this.#known.add(operation.id);
        this.#believe('made', out);
        out.persist(++this.#token, message);
        for (const peer of this.#peers) out.send(peer, message, this.#token);
        out.indicate({ made: operation, known: this.#ids, value: this.#copy.value });
        const { value } = this.#copy;
        this.#waiting.push({ token: this.#token, tell: (later) => later.reply(from, { id, session, outcome: 'ok', value }) });
      }
    }
  }

  #believe(how: 'made' | 'received' | 'kept', out: Effects<ReplicaMessage, ReplicaMessage, Shown>): void {
    this.#seen = believe(how, this.#copy, this.#ids, this.#seen, out);
  }

  /** What its user sees. */
  get value(): Value {
    return this.#copy.value;
  }

  get #ids(): readonly number[] {
    return [...this.#known].sort((a, b) => a - b);
  }

  #take({ change, operations }: ReplicaMessage): void {
    this.#copy.merge(change);
    for (const operation of operations) this.#known.add(operation);
  }

  clone(): ReplicaNode {
    const copy = new ReplicaNode(this.id, [...this.#peers, this.id], this.#kind, this.#exchangeUs);
    if (this.#known.size > 0) copy.#copy.merge(this.#copy.state());
    copy.#known = new Set(this.#known);
    copy.#seen = this.#seen;
    copy.#made = this.#made;
    copy.#token = this.#token;
    copy.#waiting = [...this.#waiting];
    return copy;
  }

  encode(w: Writer): void {
    w.value(this.#ids);
    w.value(this.#copy.state());
    w.uint(this.#made);
    w.uint(this.#token);
    w.value(this.#waiting.map(({ token }) => token));
  }
}
