/**
 * A replica that synchronises as applications do: with its neighbours only, through `Replication` or `latticeOf`, which save and
 * forward a change only if `merge` reports it. Each message also lists the operations that its receiver must know afterwards.
 * The protocol never sees this list. The invariants compare it with the value, so a change that was dropped on the way shows at once.
 */
import {
  digest,
  type Effects,
  encodeValue,
  getOrCreate,
  type Input,
  type Node,
  type NodeId,
  type Value,
  type Writer,
} from '../../../base/core/index.ts';
import { authorOf, type Operation, operationId, operationName } from './history.ts';
import type { Asked, ReplicatedKind } from './kinds.ts';
import { aboutOf, believe, type ReplicaMessage, type Shown } from './replica-node.ts';
import { createProtocol, type SyncMode, type SyncProtocol } from './sync-protocols.ts';

type Out = Effects<ReplicaMessage, ReplicaMessage, Shown>;

/** An input, and the random choices that were made for it. */
interface Step {
  readonly input: Input<ReplicaMessage, ReplicaMessage>;
  readonly choices: number[];
  digest?: string;
}

/** Ignores all effects, and repeats the choices. */
function replaying(choices: readonly number[]): Out {
  const left = [...choices];
  return new Proxy({} as Out, { get: (_, name) => () => (name === 'choose' ? left.shift() : undefined) });
}

/** Single changes are sent in groups of about this many, the newest first. */
const GROUP = 8;

export class SyncNode implements Node<ReplicaMessage, ReplicaMessage, Shown> {
  readonly id: NodeId;
  readonly #neighbours: readonly NodeId[];
  readonly #kind: ReplicatedKind;
  readonly #exchangeUs: number;
  readonly #mode: SyncMode;
  readonly #protocol: SyncProtocol;
  /** A `Replication` and its open links can be neither copied nor encoded, but they follow from these steps. */
  readonly #steps: Step[] = [];
  /** Not state: follows from the steps. */
  readonly #known = new Set<number>();
  /** Not state: follows from the steps. */
  #seen: ReadonlySet<string> = new Set();
  /** Single changes that are not sent yet, by receiver. Not state: follows from the steps. */
  readonly #held = new Map<NodeId, ReplicaMessage[]>();
  /** Not state: follows from the steps. */
  #made = 0;
  /** Not state: follows from the steps. */
  #token = 0;
  /** Answers that wait until their change is durable. Not state: follows from the steps. */
  readonly #waiting: { readonly token: number; readonly tell: (out: Out) => void }[] = [];

  constructor(id: NodeId, neighbours: readonly NodeId[], kind: ReplicatedKind, mode: SyncMode, exchangeUs: number) {
    this.id = id;
    this.#neighbours = neighbours;
    this.#kind = kind;
    this.#exchangeUs = exchangeUs;
    this.#mode = mode;
    this.#protocol = createProtocol(mode, id, neighbours, kind);
  }

  step(input: Input<ReplicaMessage, ReplicaMessage>, out: Out): void {
    this.#steps.push({ input: input.kind === 'start' ? { ...input, records: [...input.records] } : { ...input }, choices: [] });
    switch (input.kind) {
      case 'start':
        this.#protocol.start(input.records.flatMap(({ change }) => change as readonly Value[]));
        for (const { operations } of input.records) for (const operation of operations) this.#known.add(operation);
        this.#made = this.#ids.filter((operation) => authorOf(operation) === this.id).length;
        this.#show('kept', null, out);
        this.#flush([], 'start', out);
        return out.timer(0, input.now + this.#exchangeUs);
      case 'message': {
        const { about, change, operations } = input.message;
        if (!this.#protocol.receive(input.from, change)) return;
        const fresh = operations.filter((operation) => !this.#known.has(operation));
        for (const operation of fresh) this.#known.add(operation);
        if (fresh.length > 0 || this.#protocol.records.length > 0) this.#show('received', null, out);
        return this.#flush(fresh, about, out, operations);
      }
      case 'timer':
        out.timer(0, input.now + this.#exchangeUs);
        if (this.#neighbours.length > 0) this.#protocol.contact(this.#neighbours[this.#choose(this.#neighbours.length, out)] as NodeId);
        return this.#flush([], 'timer', out);
      case 'persisted':
        while (this.#waiting.length > 0 && (this.#waiting[0]?.token as number) <= input.token) this.#waiting.shift()?.tell(out);
        return;
      case 'request': {
        const { from } = input;
        const { id, session, op } = input.request;
        const { key, action, amount } = op as unknown as Asked & { readonly action: string };
        const changes = action === 'add' || action === 'remove';
        if (changes) this.#apply({ key, action, amount }, out);
        const { value } = this.#protocol.copy;
        const tell = (later: Out): void => later.reply(from, { id, session, outcome: 'ok', value });
        if (changes) this.#waiting.push({ token: this.#token, tell });
        else tell(out);
      }
    }
  }

  clone(): SyncNode {
    const copy = new SyncNode(this.id, this.#neighbours, this.#kind, this.#mode, this.#exchangeUs);
    for (const { input, choices } of this.#steps) copy.step(input, replaying(choices));
    return copy;
  }

  encode(w: Writer): void {
    w.value(this.#protocol.copy.state());
    w.value(this.#ids);
    w.uint(this.#token);
    for (const step of this.#steps) {
      step.digest ??= digest(encodeValue([step.input as unknown as Value, step.choices]));
      w.text(step.digest);
    }
  }

  #choose(count: number, out: Out): number {
    const choice = out.choose(count);
    this.#steps.at(-1)?.choices.push(choice);
    return choice;
  }

  #apply(asked: Asked, out: Out): void {
    const operation: Operation = { ...asked, id: operationId(this.id, ++this.#made), replica: `n${this.id}`, knew: this.#ids };
    const name = operationName(operation.id);
    this.#protocol.apply(asked, name);
    this.#known.add(operation.id);
    this.#show('made', operation, out);
    this.#flush([operation.id], aboutOf(this.#kind, asked, name), out);
  }

  #show(how: 'made' | 'received' | 'kept', made: Operation | null, out: Out): void {
    const { copy } = this.#protocol;
    this.#seen = believe(how, copy, this.#ids, this.#seen, out);
    out.indicate({ made, known: this.#ids, value: copy.value });
  }

  /**
   * Saves the protocol's records, and then sends its messages. `fresh` operations count as saved even if there is no record: the
   * protocol claims that the saved state includes them. `cause` has the operations of the change that this step handles.
   */
  #flush(fresh: readonly number[], about: string, out: Out, cause = fresh): void {
    const records = this.#protocol.records.splice(0);
    if (records.length > 0 || fresh.length > 0) out.persist(++this.#token, { about, change: records, operations: fresh });
    for (const { to, type, body, covers } of this.#protocol.outbox.splice(0)) {
      const operations = { nothing: [], cause, everything: this.#ids }[covers];
      if (covers !== 'cause') out.send(to, { about: type, change: body, operations }, this.#token);
      else this.#sendReordered(to, { about, change: body, operations }, out);
    }
  }

  /** The network reorders messages by milliseconds only, which is less than the time between two changes of one item. */
  #sendReordered(to: NodeId, message: ReplicaMessage, out: Out): void {
    const held = getOrCreate(this.#held, to, () => []);
    held.push(message);
    if (held.length > GROUP / 2 + this.#choose(GROUP, out)) for (const late of held.splice(0).reverse()) out.send(to, late, this.#token);
  }

  get #ids(): readonly number[] {
    return [...this.#known].sort((a, b) => a - b);
  }
}
