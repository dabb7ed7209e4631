/**
 * For tests: recordings of a right log service with random producers and consumers, in Jepsen's form and as single operations, and one
 * planted fault of each kind. Offsets have gaps, some operations fail or are never answered, consumers come and go, and at the end one
 * reads everything from the beginning. Seeded. Shares no code with the checker that it judges.
 */
import { Random, type Value } from '../../../base/core/index.ts';
import type { TestOperation } from '../testing.ts';

type Pair = readonly [offset: number, value: number];
type Form = 'jepsen' | 'single';

interface Client {
  process: number;
  /** Next offset to read, by key. */
  readonly positions: Map<string, number>;
  open: TestOperation | null;
  fate: TestOperation['status'];
  done: boolean;
}

const KEYS = ['a', 'b'];

class LogService {
  readonly operations: TestOperation[] = [];
  readonly #random: Random;
  readonly #form: Form;
  readonly #logs = new Map<string, Pair[]>(KEYS.map((key) => [key, []]));
  readonly #committed = new Map<string, number>();
  readonly #clients: Client[];
  #processes = 0;
  #seq = 0;
  #serial = 0;

  constructor(random: Random, form: Form) {
    this.#random = random;
    this.#form = form;
    this.#clients = Array.from({ length: 4 }, () => this.#newClient());
  }

  #newClient(): Client {
    return { process: this.#processes++, positions: new Map(), open: null, fate: 'ok', done: false };
  }

  run(count: number): void {
    for (let left = count; left > 0; ) {
      const client = this.#random.pick(this.#clients);
      if (client.open === null) this.#invoke(client, this.#draw(client), this.#random.below(12) === 0);
      else if (!client.done) this.#takeEffect(client);
      else {
        this.#complete(client);
        left--;
      }
    }
    for (const client of this.#clients) {
      if (client.open === null) continue;
      if (!client.done) this.#takeEffect(client);
      this.#complete(client);
    }
    this.#readAll();
  }

  #draw(client: Client): Pick<TestOperation, 'f' | 'argument'> {
    const key = this.#random.pick(KEYS);
    const kind = this.#random.below(8);
    if (this.#form === 'single') {
      if (kind < 3) return { f: 'send', argument: { key, msg: ++this.#serial } };
      if (kind === 3) return { f: 'list_committed_offsets', argument: { keys: KEYS } };
      const at = client.positions.get(key);
      if (kind === 4 && at !== undefined && at > 0 && at > (this.#committed.get(key) ?? 0))
        return { f: 'commit_offsets', argument: { offsets: { [key]: at - 1 } } };
      return { f: 'poll', argument: { offsets: { [key]: at ?? this.#random.below(6) } } };
    }
    if (kind < 3) return { f: 'send', argument: [['send', key, ++this.#serial]] };
    if (kind === 3 || client.positions.size === 0) return { f: 'assign', argument: this.#random.below(2) === 0 ? KEYS : [key] };
    if (kind < 7) return { f: 'poll', argument: [['poll']] };
    return { f: 'txn', argument: [['poll'], ['send', key, ++this.#serial], ['poll'], ['send', key, ++this.#serial]] };
  }

  #invoke(client: Client, body: Pick<TestOperation, 'f' | 'argument'>, troubled: boolean): void {
    client.open = { process: client.process, ...body, status: 'ok', call: this.#seq++, ret: -1 };
    client.fate = troubled ? this.#random.pick(['fail', 'info']) : 'ok';
    client.done = client.fate === 'fail' || (client.fate === 'info' && this.#random.below(2) === 0);
    this.operations.push(client.open);
  }

  #complete(client: Client): void {
    const operation = client.open as TestOperation;
    operation.ret = this.#seq++;
    operation.status = client.fate;
    if (client.fate !== 'ok') delete operation.result;
    client.open = null;
    if (client.fate === 'info') this.#clients[this.#clients.indexOf(client)] = this.#newClient();
  }

  #append(key: string, value: number): number {
    const log = this.#logs.get(key) as Pair[];
    const offset = (log.at(-1)?.[0] ?? -1) + 1 + (this.#random.below(4) === 0 ? 1 : 0);
    log.push([offset, value]);
    return offset;
  }

  #read(client: Client, key: string, from: number, most: number): Pair[] {
    const found = (this.#logs.get(key) as Pair[]).filter(([offset]) => offset >= from).slice(0, most);
    client.positions.set(key, (found.at(-1)?.[0] ?? from - 1) + 1);
    return found;
  }

  #pollAll(client: Client, most: number): Value {
    const seen = [...client.positions].map(([key, from]) => [key, this.#read(client, key, from, most)] as const);
    return Object.fromEntries(seen.filter(([, found]) => found.length > 0));
  }

  #takeEffect(client: Client): void {
    const operation = client.open as TestOperation;
    client.done = true;
    const most = 1 + this.#random.below(3);
    const { f, argument } = operation;
    if (f === 'assign') {
      const kept = new Map(client.positions);
      client.positions.clear();
      for (const key of argument as readonly string[]) client.positions.set(key, kept.get(key) ?? this.#committed.get(key) ?? 0);
      operation.result = argument as Value;
    } else if (Array.isArray(argument)) {
      // What a transaction sends is there once it commits: its own polls do not see it.
      const micros = argument as readonly (readonly Value[])[];
      const polled = micros.map(([name]) => (name === 'poll' ? this.#pollAll(client, most) : null));
      operation.result = micros.map(([name, key, value], at) =>
        name === 'poll'
          ? ['poll', polled[at] as Value]
          : ['send', key as Value, [this.#append(key as string, value as number), value as Value]],
      );
      // Positions are committed with the answer; where that never comes, they may be.
      for (const [key, at] of client.positions) this.#committed.set(key, Math.max(at, this.#committed.get(key) ?? 0));
    } else this.#single(client, operation, most);
  }

  #single(client: Client, operation: TestOperation, most: number): void {
    const { key, msg, offsets } = operation.argument as { key: string; msg: number; offsets: { readonly [key: string]: number } };
    const [[name, at]] = Object.entries(offsets ?? { '': 0 }) as [[string, number]];
    if (operation.f === 'send') operation.result = { offset: this.#append(key, msg) };
    else if (operation.f === 'poll') operation.result = { msgs: { [name]: this.#read(client, name, at, most) } };
    else if (operation.f === 'commit_offsets') this.#committed.set(name, Math.max(at, this.#committed.get(name) ?? 0));
    else operation.result = { offsets: Object.fromEntries(this.#committed) };
  }

  /** One consumer that has not been there before, from the beginning to the end, alone. */
  #readAll(): void {
    const client = this.#newClient();
    const ask = (body: Pick<TestOperation, 'f' | 'argument'>): void => {
      this.#invoke(client, body, false);
      this.#takeEffect(client);
      this.#complete(client);
    };
    this.#committed.clear();
    if (this.#form === 'jepsen') ask({ f: 'assign', argument: KEYS });
    for (const key of KEYS) client.positions.set(key, 0);
    for (const key of KEYS) {
      const last = (this.#logs.get(key) as Pair[]).at(-1)?.[0] ?? -1;
      while ((client.positions.get(key) as number) <= last)
        ask(
          this.#form === 'jepsen'
            ? { f: 'poll', argument: [['poll']] }
            : { f: 'poll', argument: { offsets: { [key]: client.positions.get(key) as number } } },
        );
    }
  }
}

export function rightLog(seed: number, form: Form): TestOperation[] {
  const service = new LogService(new Random(seed, `log, ${form}`), form);
  service.run(30);
  return service.operations;
}

interface Answer {
  readonly operation: TestOperation;
  readonly key: string;
  readonly pairs: Pair[];
}

/** Lists of pairs in the answers to polls, by the very lists, so that they can be spoilt. */
function answers(operations: readonly TestOperation[]): Answer[] {
  return operations.flatMap((operation) => {
    const { result } = operation;
    if (result === undefined || result === null || operation.f === 'send') return [];
    const maps = Array.isArray(result)
      ? (result as readonly (readonly Value[])[]).flatMap((micro) => (micro[0] === 'poll' ? [micro[1] as Value] : []))
      : [((result as { readonly msgs?: Value }).msgs ?? {}) as Value];
    return maps.flatMap((map) => Object.entries(map as object).map(([key, pairs]) => ({ operation, key, pairs: pairs as Pair[] })));
  });
}

/** Values that an operation sends. */
function sentBy({ argument }: TestOperation): readonly number[] {
  if (Array.isArray(argument))
    return (argument as readonly (readonly Value[])[]).flatMap(([f, , value]) => (f === 'send' ? [value as number] : []));
  const { msg } = (argument ?? {}) as { readonly msg?: number };
  return msg === undefined ? [] : [msg];
}

const acknowledgedBy = (operations: readonly TestOperation[]): ReadonlySet<number> =>
  new Set(operations.filter(({ status }) => status === 'ok').flatMap(sentBy));

/** Plants a fault in a right recording; false: this one has no place for it. */
type Fault = (operations: readonly TestOperation[], random: Random) => boolean;

/** Takes a message that was acknowledged out of answers in whose middle it stands, everywhere or only where the last consumer got it. */
const removed =
  (everywhere: boolean): Fault =>
  (operations, random) => {
    const all = answers(operations);
    const last = all.at(-1)?.operation.process;
    const acknowledged = acknowledgedBy(operations);
    const victims = all.flatMap(({ operation, pairs }) => (operation.process === last ? pairs.slice(1, -1) : []));
    const known = victims.filter(([, value]) => acknowledged.has(value));
    if (known.length === 0) return false;
    const [, victim] = random.pick(known);
    for (const { operation, pairs } of all) {
      const at = everywhere || operation.process === last ? pairs.findIndex(([, value]) => value === victim) : -1;
      if (at >= 0) pairs.splice(at, 1);
    }
    return true;
  };

/** Changes an answer with at least `least` messages, of which the first was acknowledged. */
const spoilt =
  (least: number, change: (pairs: Pair[]) => void): Fault =>
  (operations, random) => {
    const acknowledged = acknowledgedBy(operations);
    const fitting = answers(operations).filter(({ pairs }) => pairs.length >= least && acknowledged.has(pairs[0]?.[1] ?? 0));
    if (fitting.length === 0) return false;
    change(random.pick(fitting).pairs);
    return true;
  };

/** By the anomaly that must be told. */
export const faults: { readonly [kind: string]: Fault } = {
  'lost-write': removed(true),
  'int-poll-skip': removed(false),
  'int-nonmonotonic-poll': spoilt(2, (pairs) => void pairs.reverse()),
  'inconsistent-offsets': spoilt(1, (pairs) => {
    pairs[0] = [(pairs[0] as Pair)[0], 1_000_000];
  }),
  duplicate: spoilt(1, (pairs) => void pairs.push([1_000_000, (pairs[0] as Pair)[1]])),
  'unexpected-message': spoilt(1, (pairs) => void pairs.push([1_000_000, 1_000_000])),
  G1a(operations, random) {
    const read = new Set(answers(operations).flatMap(({ pairs }) => pairs.map(([, value]) => value)));
    const seen = operations.filter((operation) => operation.status === 'ok' && sentBy(operation).some((value) => read.has(value)));
    if (seen.length === 0) return false;
    const failed = random.pick(seen);
    failed.status = 'fail';
    delete failed.result;
    return true;
  },
};
