/**
 * Explores a protocol's real `step` with several strategies, because no single strategy finds all bugs. Some parts cover
 * every state of a small world. Together they decide the verdict, and a `pass` states what they covered. The other parts
 * search larger worlds: breadth-first for the shortest counterexamples, random walks for deep ones. A search that finds
 * nothing proves nothing.
 */

import { checkFields, type OptionFields } from '../../base/core/index.ts';
import { conclude } from '../../verdicts/checkers/index.ts';
import type { Exploration, Finding } from './exploration.ts';
import { explore } from './explore.ts';
import type { Model } from './model.ts';
import { OrderObserver } from './order-observer.ts';
import { walk } from './walk.ts';
import { WorldModel } from './world-model.ts';
import type { HistoryObserver, WorldBounds, WorldOptions } from './world-options.ts';

/** A small world in which every state is to be seen. */
export interface Coverage {
  readonly disk: WorldOptions['disk'];
  readonly bounds: WorldBounds;
  /** The number of inputs that are used, counted from the first one, or a list of their indices. */
  readonly inputs: number | readonly number[];
}

export interface ExploreProtocolOptions extends Pick<WorldOptions, 'name' | 'protocol' | 'create' | 'nodes' | 'inputs'> {
  /** The invariants. The default is one leader for each epoch and one order of commands for all nodes. */
  readonly observer?: HistoryObserver<unknown>;
  /** The default is `unordered`. */
  readonly network?: WorldOptions['network'];
  /** False: no message arrives twice. */
  readonly duplicates?: boolean;
  /** The seed of the random parts. */
  readonly seed: number;
  /** The worlds that are to be covered completely. The default is `defaultCoverage`. */
  readonly coverage?: readonly Coverage[];
  /**
   * Abstract specifications of the protocol. They are covered completely before the protocol's nodes are. A violation of
   * a specification is a violation of the protocol.
   */
  readonly specifications?: readonly Model[];
  /**
   * False: explore only the worlds that are to be covered completely. The larger worlds do not suit a protocol that
   * relies on the arrival times of its messages.
   */
  readonly hunts?: boolean;
  /**
   * The maximum number of distinct states of each breadth-first part. The default is 300,000 for a search and 5,000,000
   * for a world that is to be covered completely.
   */
  readonly states?: number;
  /** The number of walks of each random part. The default is 2,000. */
  readonly walks?: number;
  /** Called with each part when it has ended. */
  onPart?(part: ExploredPart): void;
  /** Ends the whole exploration once it returns true. */
  expired?(): boolean;
}

const EXPLORE_FIELDS: OptionFields<ExploreProtocolOptions> = {
  name: 'refuse',
  protocol: 'refuse',
  create: 'refuse',
  nodes: 'refuse',
  inputs: 'refuse',
  observer: { otherNames: ['invariants'] },
  network: 'refuse',
  duplicates: 'refuse',
  seed: 'refuse',
  coverage: 'refuse',
  specifications: 'refuse',
  hunts: 'refuse',
  states: 'refuse',
  walks: 'refuse',
  onPart: 'warn',
  expired: 'refuse',
};

export interface ExploredPart extends Exploration {
  /** `cover`: the part was to see every state of its world. `hunt`: the part searched for violations. */
  readonly role: 'cover' | 'hunt';
  /** The world in words: the most that may happen in one run. */
  readonly world: string;
  /** The properties that had to hold in each state. */
  readonly properties: readonly string[];
}

export interface ProtocolExploration {
  /** `pass`: every world that was to be covered was seen completely, and no part found a violation. */
  readonly verdict: Exploration['verdict'];
  /** Why the verdict is `unknown` although every world was covered. */
  readonly reason?: string;
  /** One entry for each part that ran. If there is a violation, the last entry holds it. */
  readonly parts: readonly ExploredPart[];
  readonly violation: Finding | null;
  /** The `sometimes` properties without a witness although every state was seen. They are violations without a path. */
  readonly missed: readonly string[];
  /** The properties that held in all covered worlds. Until a world is covered, the properties that are checked. */
  readonly properties: readonly string[];
}

interface Part extends Coverage {
  readonly role: ExploredPart['role'];
  readonly strategy: 'breadth-first' | 'random' | 'priorities';
  /** Steps a walk at most. */
  readonly depth: number;
}

const none: WorldBounds = { timers: 0, crashes: 0, drops: 0, duplicates: 0 };
const near: WorldBounds = { ...none, timers: 2, crashes: 1 };
const far: WorldBounds = { timers: 8, crashes: 3, drops: 3, duplicates: 2 };

/**
 * The worlds that are covered completely by default. This takes some seconds for a protocol with elections, so the worlds
 * of larger groups are more limited.
 */
export function defaultCoverage(nodes: number): readonly Coverage[] {
  const one = { ...none, timers: 1 };
  if (nodes <= 3)
    return [
      { disk: 'instant', bounds: { ...one, crashes: 1, drops: 1 }, inputs: 1 },
      { disk: 'slow', bounds: { ...one, crashes: 1 }, inputs: 1 },
      { disk: 'instant', bounds: { ...none, timers: 2 }, inputs: 0 },
    ];
  const calm: Coverage = { disk: 'slow', bounds: one, inputs: 0 };
  return nodes === 4 ? [calm, { disk: 'instant', bounds: { ...one, crashes: 1 }, inputs: 0 }] : [calm];
}

/**
 * The order of the parts. First come the ones that find most bugs in a second, then the ones that are covered
 * completely, because the verdict depends on them.
 */
const portfolio = (coverage: readonly Coverage[]): readonly Part[] => [
  { role: 'hunt', strategy: 'breadth-first', disk: 'instant', bounds: near, inputs: 1, depth: 0 },
  ...coverage.map((world): Part => ({ ...world, role: 'cover', strategy: 'breadth-first', depth: 0 })),
  { role: 'hunt', strategy: 'breadth-first', disk: 'slow', bounds: near, inputs: 1, depth: 0 },
  { role: 'hunt', strategy: 'priorities', disk: 'instant', bounds: far, inputs: 30, depth: 80 },
  { role: 'hunt', strategy: 'random', disk: 'instant', bounds: far, inputs: 30, depth: 80 },
  { role: 'hunt', strategy: 'priorities', disk: 'slow', bounds: far, inputs: 30, depth: 140 },
  { role: 'hunt', strategy: 'random', disk: 'slow', bounds: far, inputs: 30, depth: 140 },
];

const STATES = { hunt: 300_000, cover: 5_000_000 } as const;

const some = (count: number, one: string, many = `${one}s`): string[] => (count === 0 ? [] : [`${count} ${count === 1 ? one : many}`]);

function inWords({ disk, bounds }: Coverage, { nodes, network, duplicates: doubled }: ExploreProtocolOptions, asked: number): string {
  const { timers, crashes, drops } = bounds;
  const duplicates = doubled === false ? 0 : bounds.duplicates;
  const happens = [
    ...some(timers, 'timer that fires', 'timers that fire'),
    ...some(crashes, 'crash', 'crashes'),
    ...some(drops, 'lost message'),
    ...some(duplicates, 'doubled message'),
    ...some(asked, 'request'),
  ];
  const order = network === 'ordered' ? 'in order on each link' : 'in any order';
  return `${some(nodes.length, 'node')}, at most ${happens.join(', ') || 'nothing'}; messages ${order}, ${disk} disks`;
}

function run(part: Part, options: ExploreProtocolOptions): ExploredPart {
  const { role, strategy, disk, bounds, depth } = part;
  const { seed, states = STATES[role], walks = 2000, expired, nodes } = options;
  const inputs =
    typeof part.inputs === 'number' ? options.inputs.slice(0, part.inputs) : part.inputs.flatMap((which) => options.inputs[which] ?? []);
  const model = new WorldModel({
    name: `${options.name}, ${strategy}, ${disk} disk`,
    protocol: options.protocol,
    create: options.create,
    nodes,
    inputs,
    network: options.network ?? 'unordered',
    disk,
    bounds: options.duplicates === false ? { ...bounds, duplicates: 0 } : bounds,
    observer: options.observer ?? new OrderObserver(),
  });
  const stop = expired === undefined ? {} : { expired };
  const found =
    strategy === 'breadth-first' ? explore(model, { bounds: { states, ...stop } }) : walk(model, { strategy, seed, walks, depth, ...stop });
  return { ...found, role, world: inWords(part, options, inputs.length), properties: judgedBy(model) };
}

function runSpecification(model: Model, { states = STATES.cover, expired }: ExploreProtocolOptions): ExploredPart {
  const found = explore(model, { bounds: { states, ...(expired === undefined ? {} : { expired }) } });
  return { ...found, role: 'cover', world: `the specification, ${model.name}`, properties: judgedBy(model) };
}

const judgedBy = ({ properties }: Model): string[] => properties.filter(({ kind }) => kind !== 'sometimes').map(({ name }) => name);

/** Returns the properties that held in all completely covered worlds. */
function heldIn(parts: readonly ExploredPart[]): string[] {
  const covered = parts.filter(({ role, verdict }) => role === 'cover' && verdict === 'pass');
  return [...new Set((covered.length > 0 ? covered : parts).flatMap(({ properties }) => properties))];
}

/** Runs the parts one after another until a property is violated or `expired` returns true. */
export function exploreProtocol(options: ExploreProtocolOptions): ProtocolExploration {
  checkFields('exploreProtocol', options, EXPLORE_FIELDS);
  const { coverage = defaultCoverage(options.nodes.length), specifications = [] } = options;
  const parts: ExploredPart[] = [];
  const runs = [
    ...specifications.map((model) => () => runSpecification(model, options)),
    ...portfolio(coverage).flatMap((part) => (options.hunts === false && part.role === 'hunt' ? [] : [() => run(part, options)])),
  ];
  for (const next of runs) {
    if (parts.length > 0 && options.expired?.() === true) break;
    const found = next();
    parts.push(found);
    options.onPart?.(found);
    const { verdict, violations, unwitnessed, properties } = found;
    if (verdict === 'violation')
      return { verdict, parts, violation: violations[0] ?? null, missed: violations.length > 0 ? [] : unwitnessed, properties };
  }
  const wanted = coverage.length + specifications.length;
  const covered = parts.filter(({ role, verdict }) => role === 'cover' && verdict === 'pass').length;
  const seen = { parts, violation: null, missed: [], properties: heldIn(parts) };
  if (covered === 0 || covered < wanted) return { verdict: 'unknown', ...seen };
  const gaps = options.observer?.hasAcknowledged?.() === false ? ['no request was acknowledged in any run: nothing was tested'] : [];
  if (gaps.length === 0 && options.observer?.hasOnlyFailedReads?.() === true)
    gaps.push('no read succeeded in any run: consistency was not tested');
  const { verdict, reason } = conclude('pass', { gaps });
  return { verdict, ...(reason === undefined ? {} : { reason }), ...seen };
}
