/** Turns whatever the user names into a target of the validation suite. No server is started before the first test that needs it. */
import { pathToFileURL } from 'node:url';
import { LightconeError, nearest } from '../../base/core/index.ts';
import { type System, systems } from '../../clusters/adapters/index.ts';
import {
  type ClusterUnderTest,
  clusterTarget,
  hiddenAddress,
  type OpenTarget,
  type PartialCluster,
  type Subclass,
  simulatedTarget,
  systemTarget,
} from '../../clusters/suites/index.ts';
import { isProgram, type ProgramDefinition } from '../../services/definition/index.ts';
import { inTurn, simulatedProgram } from '../../services/simulated-runner/index.ts';
import { isProtocol, type ProtocolDefinition } from '../../simulator/index.ts';
import { isSymbolic } from '../../verdicts/scenario/index.ts';
import { shownArgument } from './arguments.ts';
import { methodsOf, type Vocabulary } from './subclass.ts';

/** The name of a built-in protocol or system, the names of simulated nodes, a definition of your own, or a cluster that already runs. */
export type Target = string | readonly string[] | ProtocolDefinition | ProgramDefinition | System | ClusterUnderTest | PartialCluster;

export interface TargetOptions {
  /** The default is 5, or the nearest number that the target supports. */
  readonly nodes?: number | undefined;
  readonly seed: number;
  /** The folder for `.lightcone/runs`. */
  readonly root: string;
  readonly signal: AbortSignal;
  /** Names the target in error messages. */
  readonly source: string;
  /** The file that defines the target. Relative paths of a program begin there. */
  readonly file?: string;
  /** The protocol that a list of names stands for. The default is Raft. */
  readonly protocol?: 'raft' | 'pbft';
  /** See `Subclass`. */
  readonly unrestored?: Set<string>;
}

/** The target of each instance of the two classes. An instance is itself a target, so that a file can export it to `validate`. */
const instances = new WeakMap<object, { readonly target: Target; readonly vocabulary: Vocabulary }>();

export function registerInstance(instance: object, target: Target, vocabulary: Vocabulary): void {
  instances.set(instance, { target, vocabulary });
}

const DEFAULT_NODES = 5;
const MOST_NODES = 15;

function refuse(sentence: string): never {
  throw new LightconeError('LC_USAGE', sentence);
}

/** The catalog is loaded only when it is needed, because it holds every protocol. */
async function named(name: string): Promise<ProtocolDefinition | System> {
  if (Object.hasOwn(systems, name)) return systems[name] as System;
  const { protocols } = await import('../built-in-protocols/index.ts');
  const names = [...Object.keys(systems), ...protocols.map((protocol) => protocol.name)];
  const near = nearest(name, names);
  const hint = near === null ? `there are: ${names.join(', ')}` : `did you mean ${near}?`;
  return (
    protocols.find((protocol) => protocol.name === name) ?? refuse(`there is no target ${JSON.stringify(hiddenAddress(name))}; ${hint}`)
  );
}

/** Gives timers and signals a turn before each simulation. */
const cancellable =
  (signal: AbortSignal, run: <T>(simulation: () => T) => T | Promise<T>) =>
  async <T>(simulation: () => T): Promise<T> => {
    await new Promise((resolve) => setImmediate(resolve));
    if (signal.aborted) throw new LightconeError('LC_INTERRUPTED', 'interrupted: the validation was stopped');
    return run(simulation);
  };

const nothingToClose = { facts: () => ({}), close: async () => undefined };

async function protocolTarget(
  protocol: ProtocolDefinition,
  { nodes = DEFAULT_NODES, signal }: TargetOptions,
  names?: readonly string[],
): Promise<OpenTarget> {
  await protocol.load?.();
  const subject = protocol.subject();
  const around = cancellable(signal, (simulation) => simulation());
  const kind = protocol.validated ? 'consensus' : 'protocol';
  const faults = subject.tolerates(protocol.defaultSettings);
  return { ...simulatedTarget(subject, { nodes, kind, around, faults, ...(names === undefined ? {} : { names }) }), ...nothingToClose };
}

/** An address is refused: its owner would take the verdict on a simulation for one on the servers. */
async function namedNodesTarget(names: readonly unknown[], options: TargetOptions): Promise<OpenTarget> {
  const { source, nodes = names.length, protocol = 'raft' } = options;
  const given = shownArgument(names);
  const isName = (name: unknown): name is string => typeof name === 'string' && /^[\w-]+$/.test(name) && !isSymbolic(name);
  if (!names.every(isName) || names.length === 0 || names.length > MOST_NODES || new Set(names).size < names.length)
    refuse(
      `${source} must be 1 to ${MOST_NODES} distinct names of letters, digits, _ and - (other than roles such as leader), not ${given}. ` +
        'A list of names is simulated: to test real servers, pass { nodes, write, read }',
    );
  if (nodes !== names.length) refuse(`${source} lists its ${names.length} nodes: leave their number out`);
  const target = await protocolTarget((await named(protocol)) as ProtocolDefinition, { ...options, nodes }, [...names]);
  const notTested = [`any real server: ${names.join(', ')} were simulated, and ran Lightcone's ${protocol === 'raft' ? 'Raft' : 'PBFT'}`];
  return { ...target, profile: { ...(target.profile as NonNullable<OpenTarget['profile']>), notTested } };
}

function programTarget(definition: unknown, { nodes, signal, source, file }: TargetOptions): OpenTarget {
  const { program, subject } = simulatedProgram(definition, source, pathToFileURL(file ?? `${process.cwd()}/`));
  const options = { nodes: nodes ?? program.nodes, kind: 'program', faults: program.faults, around: cancellable(signal, inTurn) } as const;
  return { ...simulatedTarget(subject, options), ...nothingToClose };
}

export const isSystem = (value: object): boolean =>
  ('capabilities' in value || 'start' in value) && !('write' in value || 'attemptConsensus' in value || instances.has(value));

function runningTarget(given: PartialCluster, { source, signal, nodes }: TargetOptions, subclass?: Subclass): OpenTarget {
  const cluster = clusterTarget(given, source, signal, subclass);
  if (nodes !== undefined && nodes !== cluster.nodes.length)
    refuse(`${source} lists its ${cluster.nodes.length} nodes: leave their number out`);
  return cluster;
}

/** An instance with methods of its own is never simulated, because the verdict would be taken for one on the user's code. */
function instanceTarget(
  instance: object,
  target: Target,
  vocabulary: Vocabulary,
  options: TargetOptions,
): Promise<OpenTarget> | OpenTarget {
  const { misspelling, ...subclass } = methodsOf(instance, vocabulary);
  const [method] = Object.values(subclass.functions);
  const isCluster =
    typeof target === 'object' &&
    !Array.isArray(target) &&
    !(target instanceof Promise || isProtocol(target) || isProgram(target) || isSystem(target));
  if (method === undefined) {
    if (misspelling === undefined || isCluster) return openTarget(target, options);
    refuse(
      `${subclass.name} has a method \`${misspelling.found}\`, which no test calls: ` +
        `name it \`${misspelling.wanted}\` to test your cluster, or give it an unrelated name`,
    );
  }
  if (!isCluster && !Array.isArray(target))
    refuse(
      `${subclass.name} has a method \`${method.name}\`, so its own cluster is tested: ` +
        `the target must be the list of its nodes, or { nodes }, not ${typeof target === 'string' ? shownArgument(target) : 'a definition or a promise'}`,
    );
  const { unrestored } = options;
  const cluster = (isCluster ? target : { nodes: target }) as PartialCluster;
  return runningTarget(cluster, options, { ...subclass, ...(unrestored === undefined ? {} : { unrestored }) });
}

/** Throws LC_USAGE for something that is not a target. */
export async function openTarget(given: unknown, options: TargetOptions): Promise<OpenTarget> {
  const { source, nodes } = options;
  const registered = instances.get(given as object);
  if (registered !== undefined) return instanceTarget(given as object, registered.target, registered.vocabulary, options);
  const target = typeof given === 'string' ? await named(given) : given;
  if (typeof target !== 'object' || target === null || target instanceof Promise)
    refuse(`${source} must be a cluster { nodes, write, read }, or made with defineSystem, defineProtocol or defineProgram`);
  if (Array.isArray(target)) return namedNodesTarget(target, options);
  if (isProtocol(target)) return protocolTarget(target, options);
  if (isProgram(target)) return programTarget(target, options);
  if (isSystem(target)) {
    const [least, most] = (target as Partial<System>).capabilities?.nodes ?? refuse(`${source}: \`capabilities.nodes\` is missing`);
    const usualNodes = (target as System).validation?.nodes ?? DEFAULT_NODES;
    return systemTarget(target as System, { ...options, nodes: nodes ?? Math.min(most, Math.max(least, usualNodes)) });
  }
  return runningTarget(target as PartialCluster, options);
}
