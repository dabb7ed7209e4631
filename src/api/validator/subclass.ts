/**
 * Finds the methods through which a subclass of either class reaches its cluster. The classes do not declare them: that would
 * break existing subclasses that have a member of such a name, whether private, of another type or without `override`.
 */
import { editsBetween } from '../../base/core/index.ts';
import type { ConsensusAnswer, Role, Subclass, UserFunction } from '../../clusters/suites/index.ts';

type Awaitable<T> = T | PromiseLike<T>;

/**
 * The methods that a subclass of `DistributedKnowledgeValidator` or `ConsensusTestFramework` may implement, to run the tests on
 * its own cluster. Each may be asynchronous. A test that lacks a method is skipped.
 */
export interface ClusterMethods {
  /** Writes through this node. The write is acknowledged unless this throws, times out or returns a failure. */
  performWrite?(node: string, key: string, value: string): unknown;
  /** Reads through this node. Returns the value, and null or undefined if there is none. */
  performRead?(node: string, key: string): unknown;
  /** Cuts the groups off from each other, and resolves when that is in force. It needs `restoreNetwork`. */
  applyNetworkPartition?(groups: string[][], options: { readonly messageLossRate: number }): unknown;
  /** Like `applyNetworkPartition`. Without `restoreNetwork`, a call with one group of all nodes must end the partition. */
  applyPartition?(partition: { partitionGroups: string[][]; durationSeconds: number; messageLossRate: number }): unknown;
  /** Ends the partition. */
  restoreNetwork?(): unknown;
  /** Returns the leader that these nodes have or can elect, or null. */
  attemptLeaderElection?(group: string[]): Awaitable<string | null | undefined>;
  /** The same as `attemptLeaderElection`. */
  electLeader?(group: string[]): Awaitable<string | null | undefined>;
  /** Makes this node tell different nodes different things. It needs `restoreNormalBehavior`. */
  configureByzantineBehavior?(node: string): unknown;
  /** Like `configureByzantineBehavior`. `testByzantineTolerance` also calls it without `restoreNormalBehavior`, and warns. */
  makeByzantine?(node: string): unknown;
  /** Makes a liar a correct node again. */
  restoreNormalBehavior?(node: string): unknown;
  /** Runs one instance of consensus on the proposal. Returns what the honest nodes decided and received. */
  attemptConsensus?(proposal: string, honestNodes: string[]): Awaitable<ConsensusAnswer | null>;
}

/** Each class prefers its own name of a method, and accepts the other's. */
export type Vocabulary = 'validator' | 'framework';

type MethodName = keyof ClusterMethods;

/** The validator's name comes first. */
const methodNames: { readonly [R in Role]: readonly MethodName[] } = {
  write: ['performWrite'],
  read: ['performRead'],
  partition: ['applyNetworkPartition', 'applyPartition'],
  heal: ['restoreNetwork'],
  elect: ['attemptLeaderElection', 'electLeader'],
  lie: ['configureByzantineBehavior', 'makeByzantine'],
  stopLying: ['restoreNormalBehavior'],
  consensus: ['attemptConsensus'],
};
const roles = Object.keys(methodNames) as Role[];

/** The names of the instance's functions, inherited or not. No getter is called. */
function functionNames(instance: object): string[] {
  const names: string[] = [];
  for (let owner: object | null = instance; owner !== null; owner = Object.getPrototypeOf(owner))
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(owner)))
      if (typeof value === 'function') names.push(name);
  return names;
}

/** Stricter than `nearest`, which would take an unrelated method such as `performTest` for `performRead`. */
function resembles(name: string, method: MethodName): boolean {
  const [given, wanted] = [name, method].map((text) => text.toLowerCase().replaceAll('_', '')) as [string, string];
  return given.startsWith(wanted) || editsBetween(given, wanted) <= (wanted.length > 12 ? 2 : 1);
}

export interface SubclassMethods extends Subclass {
  /** A function whose name suggests that it was meant to be one of the methods. */
  readonly misspelling: { readonly found: string; readonly wanted: string } | undefined;
}

/** Call this when a test begins: class fields do not exist yet while the constructor of the base class runs. */
export function methodsOf(instance: object, vocabulary: Vocabulary): SubclassMethods {
  const namesOf = (role: Role): readonly MethodName[] => (vocabulary === 'validator' ? methodNames[role] : methodNames[role].toReversed());
  const functions: { [R in Role]?: UserFunction } = {};
  for (const role of roles)
    for (const name of namesOf(role)) {
      const method: unknown = Reflect.get(instance, name);
      if (typeof method === 'function') functions[role] ??= { name, call: (...args) => Reflect.apply(method, instance, args) };
    }
  const own = functionNames(instance);
  const hasPlainNames = own.includes('write') && own.includes('read');
  const misspellingsOf = (role: Role): { found: string; wanted: string }[] => [
    ...namesOf(role).flatMap((wanted) => own.filter((found) => resembles(found, wanted)).map((found) => ({ found, wanted }))),
    ...(hasPlainNames && (role === 'write' || role === 'read') ? [{ found: role, wanted: namesOf(role)[0] as string }] : []),
  ];
  const name = instance.constructor.name || 'the subclass';
  return {
    name,
    functions,
    misspelling: roles.filter((role) => functions[role] === undefined).flatMap(misspellingsOf)[0],
    describeMissing(missing) {
      const [similar] = missing.flatMap(misspellingsOf);
      const names = missing.map((role) => `\`${namesOf(role)[0]}\``).join(' and no ');
      return `${name} has no ${names} method${similar === undefined ? '' : ` (it has \`${similar.found}\`)`}`;
    },
  };
}
