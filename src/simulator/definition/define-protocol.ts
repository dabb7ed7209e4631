/**
 * Defines a protocol by its node, its clients and what it promises. Everything that is left out has a default, and what
 * a protocol does not report is not judged.
 */
import {
  checkFields,
  LightconeError,
  type Node,
  type NodeId,
  type OptionFields,
  type Schema,
  type StateMachine,
  schema,
  synchronous,
  throwIfError,
  type Value,
} from '../../base/core/index.ts';
import { KeyValue, RetryingClient } from '../../base/ordering/index.ts';
import { type FaultKind, faultKinds } from '../../verdicts/scenario/index.ts';
import type { Coverage, ExploreProtocolOptions } from '../explorer/explore-protocol.ts';
import { LinearObserver } from '../explorer/linear-observer.ts';
import type { HistoryObserver, WorldOptions } from '../explorer/world-options.ts';
import { oneServer } from '../run/one-server.ts';
import type { WatchedWorld } from '../world/observer.ts';
import type { KnownBug } from './known-bug.ts';
import { type ComparedProtocol, type ProtocolDefinition, protocolOf } from './protocol-definition.ts';
import { type Drawn, drawSettings, type SettingRules, settingsOf } from './settings.ts';
import type { AnyNode, Goal, Invariants, Reach, Settings, Subject } from './subject.ts';

/** The arguments for creating a node or a client. */
export interface Making<S, P> {
  readonly settings: S;
  readonly parts: P;
}

const KEPT_FIELDS = {
  messageTypes: 'refuse',
  describe: 'refuse',
  describeMessage: 'refuse',
  actions: 'refuse',
  service: 'refuse',
  epochs: 'refuse',
  speech: 'refuse',
  survivesLiars: 'refuse',
  backends: 'refuse',
  clientsAskAll: 'refuse',
  drawAdmin: 'refuse',
  operation: 'refuse',
  withoutCas: 'refuse',
  promises: 'refuse',
  stateDigest: 'refuse',
  stateAfter: 'refuse',
  load: 'refuse',
  beyond: 'refuse',
  watches: 'refuse',
  mustConverge: 'refuse',
  mayStall: 'refuse',
  differs: 'refuse',
} as const;

/** The parts of a `Subject` that keep their form. */
type Kept = Pick<Subject, keyof typeof KEPT_FIELDS>;

/** `S`: the settings. `P`: what a mutant may replace, for example the class of the node. */
export interface ProtocolSpec<M, R, I, S extends object, P extends object> extends Partial<Kept> {
  readonly name: string;
  /** For a compact encoding, and for Byzantine nodes that change single fields. Absent: messages are plain values. */
  readonly message?: Schema<M>;
  /** Absent: records are plain values. */
  readonly record?: Schema<R>;
  /** The names of the timers, by number. */
  readonly timers?: readonly string[];
  /** All settings with their defaults. `timeoutMs` tells the time scale of the protocol; the default is 300 ms. */
  readonly settings?: S;
  readonly settingRules?: SettingRules<S>;
  /** For each setting, the values from which a seed picks one. */
  readonly drawn?: Drawn<S>;
  /** The faults that the protocol promises to survive. Links lose, double or reorder messages only if they are named here. */
  readonly survives: readonly FaultKind[];
  readonly parts?: P;
  create(id: NodeId, peers: readonly NodeId[], making: Making<S, P>): Node<M, R, I>;
  /** Absent: a client that asks one server after another, but never repeats a write that may have taken effect. */
  client?(id: NodeId, servers: readonly NodeId[], making: Making<S, P> & { readonly incarnation: number }): AnyNode | null;
  /** How histories are checked: `kv`, `register` ... or null. The default is `kv`. */
  readonly model?: string | null;
  /** `own` is false if only what clients see is to be checked. */
  invariants?(reach: Reach, world: WatchedWorld, settings: S, own: boolean): Invariants;
  readonly goals?: readonly Goal[];
  readonly mutants?: readonly (KnownBug & Partial<P>)[];
  readonly late?: readonly string[];
  readonly explore?: ExploredWorld<S>;
  readonly compared?: readonly ComparedProtocol[];
}

/** The small world that the explorer covers. By default each node is asked for one write and one read, and clients must see a linearizable store. */
export interface ExploredWorld<S> {
  /** What the exploration leaves out, in words. */
  readonly about?: string;
  /** The default is 3. */
  readonly nodes?: number;
  /** Settings that keep the number of states small. */
  readonly settings?: Partial<S>;
  readonly coverage?: readonly Coverage[];
  readonly inputs?: (nodes: readonly NodeId[]) => WorldOptions['inputs'];
  readonly observer?: () => HistoryObserver<unknown>;
}

/** Told as its type and its fields. */
const plainMessage: Schema<Value> = {
  ...schema.value,
  render(message) {
    const { type, ...fields } = (message ?? {}) as { readonly [name: string]: Value };
    if (typeof type !== 'string') return schema.value.render(message);
    return [type, ...Object.entries(fields).map(([name, value]) => `${name}=${schema.value.render(value)}`)].join(' ');
  },
};

const EXPLORED_NODES = 3;
const CLIENT = { attemptUs: 300_000, giveUpUs: 3_000_000, backoffUs: 20_000 } as const;

/**
 * Describes a protocol for `lightcone simulate`: how to create a node, and the faults that it must survive.
 * `npx lightcone init protocol` writes a complete example.
 *
 * @example
 * ```ts
 * import { defineProtocol } from 'lightcone';
 * import type { Node, NodeId } from 'lightcone/core';
 *
 * declare function createNode(id: NodeId, peers: readonly NodeId[]): Node<string, never, never>; // such as a StateNode
 *
 * export default defineProtocol({ name: 'my-store', create: createNode, survives: ['delay', 'partition'] });
 * ```
 */
export function defineProtocol<M, R = never, I = never, S extends object = object, P extends object = object>(
  definition: ProtocolSpec<M, R, I, S, P>,
): ProtocolDefinition<P> {
  check(definition);
  const spec = refusingPromises(definition);
  const { name, explore = {}, settings: defaults = {} as S, parts = {} as P } = spec;
  const read = settingsOf(name, defaults, spec.settingRules);
  return protocolOf<P>({
    name,
    defaultSettings: defaults,
    mutants: (spec.mutants ?? []).map((mutant) => ({ ...parts, ...mutant })),
    late: spec.late ?? [],
    compared: spec.compared ?? [],
    subject: ({ invariants = true, ...replaced }) => subjectOf(spec, read, { ...parts, ...replaced }, invariants),
    explore: {
      about: explore.about ?? 'each node is asked for one write and one read',
      nodes: explore.nodes ?? EXPLORED_NODES,
      ...(explore.nodes === undefined ? {} : { usual: explore.nodes }),
      world: (count, replaced) => worldOf(spec, read({ ...explore.settings }), { ...parts, ...replaced }, count),
    },
  });
}

type AnySpec = ProtocolSpec<unknown, unknown, unknown, object, object>;

const listFields = ['timers', 'survives', 'goals', 'mutants', 'late', 'compared'] as const;
const SPEC_FIELDS: OptionFields<AnySpec> = {
  name: 'refuse',
  message: 'refuse',
  record: 'refuse',
  timers: 'refuse',
  settings: 'refuse',
  settingRules: 'refuse',
  drawn: 'refuse',
  survives: 'refuse',
  parts: 'refuse',
  create: 'refuse',
  client: 'refuse',
  model: 'refuse',
  invariants: 'refuse',
  goals: 'refuse',
  mutants: 'refuse',
  late: 'refuse',
  explore: { fields: { about: 'warn', nodes: 'refuse', settings: 'refuse', coverage: 'refuse', inputs: 'refuse', observer: 'refuse' } },
  compared: 'refuse',
  ...KEPT_FIELDS,
};

function refuse(what: string): never {
  throw new LightconeError('LC_USAGE', `defineProtocol: ${what}`, {});
}

/** `simulate` loads a file without checking its types. @throws LC_USAGE */
function check(spec: { readonly [F in keyof AnySpec]?: unknown }): void {
  checkFields('defineProtocol', spec, SPEC_FIELDS, { unknown: 'refuse' });
  const { name, create, survives } = spec;
  for (const field of listFields) if (spec[field] !== undefined && !Array.isArray(spec[field])) refuse(`\`${field}\` must be a list`);
  if (typeof name !== 'string' || name === '') refuse('`name` is missing: give the protocol a name');
  if (typeof create !== 'function') refuse('`create` is missing: a function (id, peers) that returns a node');
  if (!Array.isArray(survives)) refuse(`\`survives\` is missing: a list of ${faultKinds.join(', ')}`);
  for (const kind of survives as readonly unknown[])
    if (!(faultKinds as readonly unknown[]).includes(kind))
      refuse(`\`survives\` has ${JSON.stringify(kind)}; there are: ${faultKinds.join(', ')}`);
}

/** The same definition, whose functions throw LC_USAGE if they return a promise, and throw an Error that they return. */
function refusingPromises<T extends object>(definition: T): T {
  const copy = Object.create(Object.getPrototypeOf(definition) as object | null) as { [field: string]: unknown };
  for (const [field, value] of Object.entries(definition) as [string, unknown][]) {
    const what = `defineProtocol: \`${field}\``;
    if (typeof value === 'function')
      copy[field] = (...args: unknown[]): unknown => throwIfError(synchronous(value.apply(definition, args), what));
    else copy[field] = (field === 'explore' || field === 'speech') && value instanceof Object ? refusingPromises(value) : value;
  }
  return copy as T;
}

/** @throws LC_USAGE */
function checkedNode(created: unknown): AnyNode {
  const node = created as AnyNode | undefined;
  if (typeof node?.step !== 'function') refuse('`create` must return a node, an object with a method `step`');
  if (node.step.constructor.name === 'AsyncFunction')
    throw new LightconeError('LC_USAGE', 'defineProtocol: `step` must not be async: a node waits with timers and messages', {
      promise: true,
    });
  return node;
}

/** @throws LC_USAGE */
function checkedInvariants(created: Invariants | undefined): Invariants {
  if (typeof created?.stepped !== 'function') refuse('`invariants` must return an instance of a class that extends Invariants');
  return created;
}

/** @throws LC_USAGE for an async method */
function checkedObserver(observer: HistoryObserver<unknown> | undefined): HistoryObserver<unknown> | undefined {
  for (const method of ['observe', 'key', 'broken', 'hasAcknowledged', 'hasOnlyFailedReads'] as const)
    if (observer?.[method]?.constructor.name === 'AsyncFunction')
      refuse(`\`${method}\` of the observer must not be async: nothing waits for it`);
  return observer;
}

function subjectOf<M, R, I, S extends object, P extends object>(
  spec: ProtocolSpec<M, R, I, S, P>,
  read: (settings: Settings) => S,
  parts: P,
  own: boolean,
): Subject {
  const { invariants, client, create } = spec;
  return {
    ...(spec as Kept),
    name: spec.name,
    version: 1,
    message: (spec.message ?? plainMessage) as Schema<unknown>,
    record: (spec.record ?? schema.value) as Schema<unknown>,
    timers: spec.timers ?? [],
    model: spec.model === undefined ? 'kv' : spec.model,
    promisesOnly: true,
    tolerates: () => spec.survives,
    create: (id, peers, settings) => checkedNode(create(id, peers, { settings: read(settings), parts })),
    client(id, servers, settings, incarnation) {
      if (client !== undefined) return client(id, servers, { settings: read(settings), parts, incarnation });
      const config = { servers, ...CLIENT, incarnation, duplicates: spec.survives.includes('duplicate') };
      return new RetryingClient(id, config, oneServer(id, config)) as unknown as AnyNode;
    },
    drawSettings: (random) => drawSettings(random, spec.drawn ?? {}),
    ...(invariants === undefined
      ? {}
      : { invariants: (reach, world, settings) => checkedInvariants(invariants(reach, world, read(settings), own)) }),
    goals: spec.goals ?? [],
  };
}

function worldOf<M, R, I, S extends object, P extends object>(
  spec: ProtocolSpec<M, R, I, S, P>,
  settings: S,
  parts: P,
  count: number,
): Omit<ExploreProtocolOptions, 'seed'> {
  const nodes = Array.from({ length: count }, (_, i) => i + 1);
  const { inputs = (all: readonly NodeId[]) => asked(spec, all), observer, coverage } = spec.explore ?? {};
  const machine = (): StateMachine => new KeyValue();
  return {
    name: `${spec.name}, ${count} nodes`,
    protocol: {
      message: (spec.message ?? plainMessage) as Schema<unknown>,
      record: (spec.record ?? schema.value) as Schema<unknown>,
      timers: spec.timers ?? [],
    },
    create: (id, peers) => explorable(spec.name, checkedNode(spec.create(id, peers, { settings, parts }))),
    nodes,
    inputs: inputs(nodes),
    observer: checkedObserver(observer?.()) ?? (new LinearObserver(machine) as HistoryObserver<unknown>),
    coverage: coverage ?? defaultCoverage(count),
    network: spec.survives.includes('reorder') ? 'unordered' : 'ordered',
    duplicates: spec.survives.includes('duplicate'),
  };
}

/** @throws LC_USAGE for a node in JavaScript that leaves out what only the explorer needs */
function explorable(name: string, node: AnyNode): AnyNode {
  if (typeof node.clone === 'function' && typeof node.encode === 'function') return node;
  throw new LightconeError(
    'LC_USAGE',
    `the nodes of ${name} have no \`clone\` or no \`encode\`, which --explore needs: extend StateNode`,
    {},
  );
}

const calm = { timers: 1, crashes: 0, drops: 0, duplicates: 0 } as const;

/** A write at the first node while the second is asked for a read, and a write with a crash. */
const defaultCoverage = (nodes: number): readonly Coverage[] => [
  { disk: 'instant', bounds: calm, inputs: nodes === 1 ? [0, 1] : [0, nodes + 1] },
  { disk: 'slow', bounds: { ...calm, crashes: 1 }, inputs: [0] },
];

/** Each node is asked for a write and then a read, by a client of its own for each. */
function asked({ operation }: Partial<Kept>, nodes: readonly NodeId[]): WorldOptions['inputs'] {
  return (['write', 'read'] as const).flatMap((f, turn) =>
    nodes.map((node) => {
      const client = nodes.length * (turn + 1) + node;
      const planned = { atUs: 0, client, f, key: 0, value: client, expected: null };
      const op = operation?.(planned) ?? (f === 'read' ? { f, key: 0 } : { f, key: 0, value: client });
      return {
        node,
        from: client,
        request: { id: client, session: client, op, mode: f === 'read' ? ('linearizable' as const) : ('write' as const) },
      };
    }),
  );
}
