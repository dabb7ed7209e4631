/**
 * Everything that the tools know of a protocol, as one value: how to simulate and explore it, its mutants, and what the
 * comparison says about it. `defineProtocol` makes one from the parts of a node. `protocolOf` makes one from functions
 * that create a `Subject` and an explored world, for protocols that need more freedom.
 */
import { checkFields, type Formula, LightconeError, nearest, type OptionFields, pickFields } from '../../base/core/index.ts';
import { type ExploredPart, type ExploreProtocolOptions, exploreProtocol, type ProtocolExploration } from '../explorer/explore-protocol.ts';
import type { Quarry } from '../search/hunt.ts';
import type { KnownBug } from './known-bug.ts';
import type { Settings, Subject } from './subject.ts';

export interface ExploreRequest {
  readonly nodes: number;
  readonly mutant: string | undefined;
  readonly seed: number;
  /** The limits of an exploration: distinct states for each breadth-first part, and walks for each random part. */
  readonly states?: number;
  readonly walks?: number;
  onPart(part: ExploredPart): void;
  expired(): boolean;
}

const REQUEST_FIELDS: OptionFields<ExploreRequest> = {
  nodes: 'refuse',
  mutant: 'refuse',
  seed: 'refuse',
  states: 'refuse',
  walks: 'refuse',
  onPart: 'refuse',
  expired: 'refuse',
};

/** A row of the comparison page. Its costs are counted in runs and compared with these formulas. */
export interface ComparedProtocol {
  readonly name: string;
  /** Which nodes may fail, and how, in words. */
  readonly survives: string;
  /** The number of failures that n servers tolerate. */
  tolerated(nodes: number): number;
  readonly sizes: readonly number[];
  settings(nodes: number): Settings;
  /** The number of messages between servers for one operation in an idle cluster. */
  readonly messages: Formula;
  /** The number of message delays from a client's request to its answer, both included. Null: the protocol waits for timed rounds. */
  readonly delays: Formula | null;
  /** True if the protocol survives the crash of its leader. The time to take over is then measured. */
  readonly takeOver: boolean;
}

/** The leader time-out and the client time-out that all compared protocols use. */
export const comparedTimes = { timeoutMs: 1000, giveUpMs: 20_000 } as const;

/** The largest number of servers below half of n. */
export const minority = (nodes: number): number => Math.floor((nodes - 1) / 2);
/** The largest number of servers below a third of n. */
export const third = (nodes: number): number => Math.floor((nodes - 1) / 3);

/** `P`: what a mutant replaces, for example the class of the node. */
export interface ProtocolDefinition<P extends object = object> {
  readonly name: string;
  /** The failures that the protocol promises to survive. */
  readonly tolerates: 'crashes' | 'lies';
  /** True if the protocol has leaders, quorums and Raft's timing. `validate` then fails a majority that makes no progress. */
  readonly validated: boolean;
  /** The settings of a run, unless its seed or scenario has others. */
  readonly defaultSettings: Settings;
  /** Describes the parts of the protocol that the exploration leaves out. Null: it cannot be explored. */
  readonly explored: string | null;
  /** The default size of the explored group. Absent: the smallest that tolerates a failure. */
  readonly exploredNodes?: number;
  readonly mutants: readonly KnownBug[];
  /** The mutants that take many seeds to find. */
  readonly late: readonly string[];
  readonly compared: readonly ComparedProtocol[];
  /**
   * `blackBox` judges the protocol only by the clients' view and by the rules for all protocols. Throws LC_USAGE for an
   * unknown mutant.
   */
  subject(mutant?: string, blackBox?: boolean): Subject;
  explore(request: ExploreRequest): ProtocolExploration;
  /** The protocol or a mutant of it, for the mutation test. */
  quarry(mutant?: string | Partial<P>): Quarry;
  /** To be awaited before the first run. */
  load?(): Promise<void>;
}

export interface ProtocolFunctions<P extends object> {
  readonly name: string;
  readonly validated?: boolean;
  readonly defaultSettings: object;
  readonly mutants: readonly (KnownBug & P)[];
  readonly late?: readonly string[];
  readonly compared?: readonly ComparedProtocol[];
  subject(parts: Partial<P> & { readonly invariants?: boolean }): Subject;
  readonly explore?: {
    /** What the exploration leaves out, in words. */
    readonly about: string;
    /** The default size of the group. */
    readonly usual?: number;
    /** The number of nodes in the mutation test. Null: it does not explore, because some worlds are beyond what the protocol survives. */
    readonly nodes: number | null;
    world(count: number, parts: Partial<P>): Omit<ExploreProtocolOptions, 'seed'>;
  };
  load?(): Promise<void>;
}

const FUNCTION_FIELDS: OptionFields<ProtocolFunctions<object>> = {
  name: 'refuse',
  validated: 'refuse',
  defaultSettings: 'refuse',
  mutants: 'refuse',
  late: 'refuse',
  compared: 'refuse',
  subject: 'refuse',
  explore: 'refuse',
  load: 'refuse',
};

export function protocolOf<P extends object>(functions: ProtocolFunctions<P>): ProtocolDefinition<P> {
  checkFields('protocolOf', functions, FUNCTION_FIELDS);
  const { name, validated = false, defaultSettings, mutants, late = [], compared = [], subject, explore, load } = functions;
  const none: Partial<P> = {};
  const partsOf = (mutant: string | undefined): Partial<P> => (mutant === undefined ? none : mutantOf(name, mutants, mutant));
  return {
    name,
    validated,
    compared,
    mutants,
    late,
    tolerates: subject({}).survivesLiars === undefined ? 'crashes' : 'lies',
    defaultSettings: defaultSettings as Settings,
    explored: explore?.about ?? null,
    subject: (mutant, blackBox = false) => subject({ ...partsOf(mutant), invariants: !blackBox }),
    explore(request) {
      checkFields('explore', request, REQUEST_FIELDS);
      const { nodes, mutant, ...rest } = pickFields(request, REQUEST_FIELDS);
      if (explore === undefined) throw new LightconeError('LC_USAGE', `${name} has no world to explore: give it one in \`explore\``, {});
      return exploreProtocol({ ...explore.world(nodes, partsOf(mutant)), ...rest });
    },
    quarry(mutant) {
      const parts = typeof mutant === 'object' ? mutant : partsOf(mutant);
      const { nodes = null } = explore ?? {};
      return { subject: subject(parts), explored: nodes === null ? null : (explore?.world(nodes, parts) ?? null) };
    },
    ...(explore?.usual === undefined ? {} : { exploredNodes: explore.usual }),
    ...(load === undefined ? {} : { load }),
  };
}

/** Whether this value, such as the default export of a user's module, is a protocol. */
export const isProtocol = (value: unknown): value is ProtocolDefinition =>
  typeof value === 'object' &&
  value !== null &&
  ['subject', 'explore', 'quarry'].every((name) => typeof (value as { readonly [name: string]: unknown })[name] === 'function');

const MOST_NAMED = 16;

/** @throws LC_USAGE for an unknown mutant */
function mutantOf<M extends KnownBug>(protocol: string, mutants: readonly M[], id: string): M {
  const found = mutants.find((mutant) => mutant.id === id);
  if (found !== undefined) return found;
  const names = mutants.map((mutant) => mutant.id);
  const near = nearest(id, names);
  const hint = near !== null ? `did you mean ${near}?` : names.length <= MOST_NAMED ? `there are: ${names.join(', ')}` : 'see the help';
  const all = names.length === 0 ? 'it has none' : `${hint} (--mutant list names all ${names.length})`;
  throw new LightconeError('LC_USAGE', `${protocol} has no mutant ${JSON.stringify(id)}; ${all}`, { mutant: id, path: 'settings.mutant' });
}
