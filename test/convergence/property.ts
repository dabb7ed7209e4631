/**
 * The convergence property: replicas in a random topology write, restart and synchronise in pairs, and at the end all pairs are
 * connected at once. After every step, the replicas concerned must show what the specification says for their operations.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findBinary, systemNamed } from '../../src/clusters/adapters/index.ts';
import { type AnyData, SavedReplica, type Storage } from '../../src/libraries/crdt-sync/index.ts';
import { exchangeChannel, folderChannel, linksChannel, natsChannel, type PairChannel, serverChannel } from './channels.ts';
import { type Operation, type Specification, specifications } from './specifications.ts';

type Edge = readonly [number, number];
type Step =
  | { readonly kind: 'write'; readonly replica: number; readonly key: string; readonly isRemoval: boolean; readonly amount: number }
  | { readonly kind: 'sync'; readonly edge: number; readonly isReversed: boolean }
  | { readonly kind: 'restart'; readonly replica: number };

interface Scenario {
  readonly count: number;
  readonly edges: readonly Edge[];
  /** The replicas from this number on only relay. */
  readonly writers: number;
  /** How many changes a replica keeps for others before it sends its whole state. */
  readonly keep: number;
  readonly steps: readonly Step[];
}

/** Connected graphs: a line, a star around the last replica, a ring, a mesh, or a random tree with some more edges. */
function graphs(count: number): fc.Arbitrary<readonly Edge[]> {
  const each = <T>(make: (i: number) => T): T[] => Array.from({ length: count - 1 }, (_, i) => make(i));
  const line = each<Edge>((i) => [i, i + 1]);
  const edgeBelow = (upper: number) => fc.nat(upper - 1).map((lower): Edge => [lower, upper]);
  const more = fc.array(fc.integer({ min: 1, max: count - 1 }).chain(edgeBelow), { minLength: 1, maxLength: 3 });
  const random = fc
    .tuple(fc.tuple(...each((i) => edgeBelow(i + 1))), more)
    .map((parts) => [...new Map(parts.flat().map((edge) => [`${edge}`, edge])).values()]);
  return fc.oneof(
    fc.constantFrom<readonly Edge[]>(
      line,
      each((i) => [i, count - 1]),
      [...line, [0, count - 1]],
      each((i) => Array.from({ length: i + 1 }, (_, lower): Edge => [lower, i + 1])).flat(),
    ),
    random,
  );
}

const index = fc.noBias(fc.nat(59));
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constant('write'),
      replica: index,
      key: fc.constantFrom('a', 'b'),
      isRemoval: fc.boolean(),
      amount: fc.integer({ min: 1, max: 5 }),
    }),
  },
  { weight: 5, arbitrary: fc.record({ kind: fc.constant('sync'), edge: index, isReversed: fc.boolean() }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('restart'), replica: index }) },
);
/** An item that lives only between two synchronisations, so that some replicas hear of its removal but never of the item. */
const shortLived: fc.Arbitrary<readonly Step[]> = fc.tuple(index, index, index, index).map(([replica, first, second, third]) => [
  { kind: 'write', replica, key: 'a', isRemoval: false, amount: 1 },
  { kind: 'sync', edge: first, isReversed: false },
  { kind: 'write', replica, key: 'a', isRemoval: true, amount: 1 },
  { kind: 'sync', edge: second, isReversed: false },
  { kind: 'sync', edge: third, isReversed: false },
]);
/** With `shortLived`, a list of steps is about twice as long as the number of its parts. */
const stepLists = (steps: number): fc.Arbitrary<readonly Step[]> =>
  fc
    .array(fc.oneof({ weight: 3, arbitrary: fc.tuple(step) }, { weight: 1, arbitrary: shortLived }), {
      minLength: Math.ceil(steps / 4),
      maxLength: steps / 2,
      size: 'max',
    })
    .map((parts) => parts.flat());

/** A phone removes an item that only the laptop has. The laptop hears of that through a server that never had the item. */
const removalThroughServer: Scenario = {
  count: 3,
  edges: [
    [1, 2],
    [0, 1],
    [0, 2],
  ],
  writers: 1,
  keep: 10_000,
  steps: [
    { kind: 'sync', edge: 0, isReversed: false },
    { kind: 'write', replica: 0, key: 'a', isRemoval: false, amount: 1 },
    { kind: 'sync', edge: 1, isReversed: false },
    { kind: 'write', replica: 0, key: 'a', isRemoval: true, amount: 1 },
    { kind: 'sync', edge: 2, isReversed: false },
    { kind: 'sync', edge: 0, isReversed: false },
  ],
};

const scenarios = (steps: number): fc.Arbitrary<Scenario> =>
  fc.integer({ min: 3, max: 5 }).chain((count) =>
    fc.record({
      count: fc.constant(count),
      edges: graphs(count),
      writers: fc.integer({ min: 1, max: count }),
      keep: fc.constantFrom(1, 1, 3, 10_000),
      steps: stepLists(steps),
    }),
  );

function memoryStorage(): Storage {
  let records: readonly Uint8Array[] = [];
  return {
    name: 'memory',
    read: async () => ({ records, isWhole: true }),
    async append(more) {
      records = [...records, ...more];
    },
    async replace(record) {
      records = [record];
    },
    async close() {},
  };
}

interface Device {
  readonly storage: Storage;
  readonly saved: SavedReplica<AnyData>;
  readonly writer: string;
  /** The model's side: the operations that it must have. */
  known: ReadonlySet<Operation>;
}

/** Only a channel that is stuck reaches it. */
const PATIENCE_MS = 120_000;
let runs = 0;

class Run {
  readonly #specification: Specification;
  readonly #channel: PairChannel;
  readonly #scenario: Scenario;
  readonly #name = `run${++runs}`;
  readonly #devices: Device[] = [];
  readonly #errors: unknown[] = [];
  #operations = 0;

  constructor(specification: Specification, channel: PairChannel, scenario: Scenario) {
    this.#specification = specification;
    this.#channel = channel;
    this.#scenario = scenario;
  }

  async play(): Promise<void> {
    const { count, edges, steps } = this.#scenario;
    try {
      for (let i = 0; i < count; i++) this.#devices.push(await this.#open(memoryStorage(), new Set()));
      for (const next of steps) await this.#step(next);
      await this.#synchronise(edges, () => this.#write(0, 'a', true, 1));
    } finally {
      for (const { saved } of this.#devices) await saved.close();
    }
  }

  #device(replica: number): Device {
    return this.#devices[replica] as Device;
  }

  async #open(storage: Storage, known: ReadonlySet<Operation>): Promise<Device> {
    let writer = '';
    const create = (name: string): AnyData => {
      writer = name;
      return this.#specification.create(name, () => this.#operations);
    };
    const saved = await SavedReplica.open(storage, create, { keep: this.#scenario.keep });
    return { storage, saved, writer, known };
  }

  async #step(next: Step): Promise<void> {
    const { count, edges, writers } = this.#scenario;
    if (next.kind === 'write') return this.#write(next.replica % writers, next.key, next.isRemoval, next.amount);
    if (next.kind === 'sync') {
      const [a, b] = edges[next.edge % edges.length] as Edge;
      return this.#synchronise([next.isReversed ? [b, a] : [a, b]]);
    }
    const replica = next.replica % count;
    const { saved, storage, known } = this.#device(replica);
    await saved.close();
    this.#devices[replica] = await this.#open(storage, known);
    this.#check(this.#device(replica));
  }

  async #write(replica: number, key: string, isRemoval: boolean, amount: number): Promise<void> {
    const device = this.#device(replica);
    const operation: Operation = { id: ++this.#operations, writer: device.writer, key, isRemoval, amount, saw: device.known };
    device.known = new Set(device.known).add(operation);
    await device.saved.publish(this.#specification.apply(device.saved.data, operation));
    this.#check(device);
  }

  /** Connects these pairs at once. `whileConnected` runs after they have converged, and then they must converge again. */
  async #synchronise(edges: readonly Edge[], whileConnected?: () => Promise<void>): Promise<void> {
    const devices = [...new Set(edges.flat())].map((replica) => this.#device(replica));
    const connect = ([a, b]: Edge) =>
      this.#channel.connect(this.#device(a).saved, this.#device(b).saved, `${this.#name}-${Math.min(a, b)}-${Math.max(a, b)}`, (error) =>
        this.#errors.push(error),
      );
    const connections = await Promise.all(edges.map(connect));
    const converge = async (): Promise<void> => {
      if (connections[0]?.exchange === undefined) await this.#waitForEqualStates(devices);
      // In each round a change passes at least one more edge.
      else for (let round = 1; round < devices.length; round++) for (const connection of connections) await connection.exchange?.();
      expect(this.#errors).toEqual([]);
      const known = new Set(devices.flatMap((device) => [...device.known]));
      for (const device of devices) {
        device.known = known;
        this.#check(device);
        expect(device.saved.data.value).toEqual(devices[0]?.saved.data.value);
      }
    };
    try {
      await converge();
      if (whileConnected !== undefined) await whileConnected().then(converge);
    } finally {
      await Promise.all(connections.map((connection) => connection.close()));
    }
  }

  /** This only decides when to compare with the model. If `merge` is wrong, the wait ends too early or never, and the run fails. */
  async #waitForEqualStates(devices: readonly Device[]): Promise<void> {
    const lacksSomething = ({ saved }: Device): boolean => {
      const copy = this.#specification.create('observer', () => this.#operations);
      copy.merge(saved.data.state() as never);
      return devices.some((other) => copy.merge(other.saved.data.state() as never));
    };
    const deadline = Date.now() + PATIENCE_MS;
    // One turn of the event loop is enough for channels in memory.
    await new Promise(setImmediate);
    while (devices.some(lacksSomething) && this.#errors.length === 0) {
      if (Date.now() > deadline) throw new Error(`connected replicas still differ after ${PATIENCE_MS} ms`);
      await sleep(1);
    }
  }

  #check({ saved: { data }, known }: Device): void {
    const { observe = () => data.value, expected } = this.#specification;
    expect(observe(data)).toEqual(expected([...known].sort((a, b) => a.id - b.id)));
  }
}

export interface Budget {
  /** Scenarios for each type: on channels in memory, on HTTP, WebSockets and folders, and on NATS. */
  readonly runs: { readonly memory: number; readonly local: number; readonly nats: number };
  /** About the most steps of a scenario, on the same three groups. */
  readonly steps: { readonly memory: number; readonly local: number; readonly nats: number };
  readonly seed: number;
  /** Each channel outside memory runs only every nth type, another part for each channel. The default is 1. */
  readonly everyNthType?: number;
}

/** Defines one test for each channel and type. */
export function testConvergence({ runs, steps, seed, everyNthType = 1 }: Budget): void {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-convergence-'));
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  const [required] = systemNamed('nats').requires;
  const nats = required === undefined ? null : findBinary(required);
  const channels: readonly (readonly [name: string, group: keyof Budget['runs'], open: () => PairChannel | Promise<PairChannel>])[] = [
    ['links of Replication', 'memory', linksChannel],
    ['exchange', 'memory', exchangeChannel],
    ['HTTP', 'local', () => serverChannel('http')],
    ['WebSockets', 'local', () => serverChannel('ws')],
    ['folders', 'local', () => folderChannel(join(folder, 'shared'))],
    [`NATS${nats === null ? ' (not tested: no nats-server)' : ''}`, 'nats', () => natsChannel(nats ?? '', join(folder, 'nats'))],
  ];
  channels.forEach(([name, group, open], i) => {
    describe.skipIf(group === 'nats' && nats === null)(`over ${name}`, () => {
      let channel: PairChannel;
      beforeAll(async () => {
        channel = await open();
      });
      afterAll(() => channel.close());
      const types = specifications.filter((_, type) => group === 'memory' || (type + i) % everyNthType === 0);
      it.for(types)('$name shows what its specification says, in any topology', async (specification) => {
        const property = fc.asyncProperty(scenarios(steps[group]), (scenario) => new Run(specification, channel, scenario).play());
        const examples: [Scenario][] = group === 'memory' ? [[removalThroughServer]] : [];
        const ownSeed = seed + 100 * i + specifications.indexOf(specification);
        // Shrinking would repeat the wait for a stuck channel many times. `exchange` is fast and has no wait.
        await fc.assert(property, { seed: ownSeed, numRuns: runs[group] + examples.length, examples, endOnFailure: name !== 'exchange' });
      });
    });
  });
}
