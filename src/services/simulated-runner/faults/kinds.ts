/** The table of the kinds of fault that a program can ask for, and the lists that follow from it. */
import type { Random } from '../../../base/core/index.ts';
import type { Fault, FaultKind } from '../../../verdicts/scenario/index.ts';
import type { DrawnFault, EffectDefinition, FaultKindDefinition, FaultTargets } from './fault-kind.ts';
import type { Incident } from './incident.ts';
import { calendar } from './kinds/calendar.ts';
import { clockSkew } from './kinds/clock-skew.ts';
import { halfOpen, reset, terminate } from './kinds/connections.ts';
import { databaseCrash, databaseRestart, outage } from './kinds/databases.ts';
import { crashLoop, deploy, firstStart, startTogether } from './kinds/deployments.ts';
import { delay, duplicate, loss, partition, reorder } from './kinds/links.ts';
import { burst } from './kinds/load.ts';
import { diskFull, diskLoss, kill, pause, powerLoss, restart, slowDisk } from './kinds/machines.ts';
import { failover, replicaLag, replicaRestart, splitBrain, switchover } from './kinds/replicas.ts';

/** The order is that of lists in messages. */
export const kinds = {
  partition,
  loss,
  delay,
  duplicate,
  reorder,
  kill,
  restart,
  pause,
  'power-loss': powerLoss,
  'disk-loss': diskLoss,
  'disk-full': diskFull,
  'slow-disk': slowDisk,
  reset,
  terminate,
  'half-open': halfOpen,
  outage,
  'database-restart': databaseRestart,
  'database-crash': databaseCrash,
  deploy,
  'crash-loop': crashLoop,
  'start-together': startTogether,
  burst,
  'first-start': firstStart,
  'replica-lag': replicaLag,
  'replica-restart': replicaRestart,
  failover,
  switchover,
  'split-brain': splitBrain,
  calendar,
  'clock-skew': clockSkew,
};

export type ProgramFault = FaultKind | keyof typeof kinds;

const byName: ReadonlyMap<string, FaultKindDefinition> = new Map(Object.entries(kinds));

/** A kind of scenarios that programs do not support, such as `clock-jump`. */
const UNSUPPORTED: FaultKindDefinition = { defaultFor: 'none', isPossible: () => false, theme: null, draw: null, effects: {} };

export const definitionOf = (kind: string): FaultKindDefinition => byName.get(kind) ?? UNSUPPORTED;

/** Whether the simulator itself carries the fault out, on any node. */
export const isGeneralFault = (kind: string): kind is FaultKind => definitionOf(kind).isGeneral === true;
export const isReplicaFault = (kind: string): boolean => definitionOf(kind).isOfReplicas === true;
export const slowsStart = (kind: string): boolean => definitionOf(kind).slowsStart === true;

/** Whether the program has what a fault of this kind needs. */
export const isPossible = (kind: ProgramFault, targets: FaultTargets): boolean => definitionOf(kind).isPossible(targets);

export const allProgramFaults = Object.keys(kinds) as readonly ProgramFault[];

/** The faults of links, processes and disks that programs support. */
export const programFaults: readonly FaultKind[] = allProgramFaults.filter(isGeneralFault);

/**
 * The faults of a program with `operations` that names none. Use it to add or leave out some.
 *
 * @example
 * ```ts
 * import { defaultFaults } from 'lightcone/programs';
 *
 * const faults = defaultFaults.filter((kind) => kind !== 'half-open');
 * ```
 */
export const defaultFaults: readonly ProgramFault[] = Object.freeze(
  allProgramFaults.filter((kind) => definitionOf(kind).defaultFor !== 'none'),
);

export const defaultKeyValueFaults = allProgramFaults.filter((kind) => definitionOf(kind).defaultFor === 'all');

export interface Effect extends EffectDefinition {
  readonly name: string;
  /** The kind of fault under which a program asks for it. */
  readonly kind: ProgramFault;
}

/** The effects of incidents, by name. */
export const effects: ReadonlyMap<string, Effect> = new Map(
  allProgramFaults.flatMap((kind) =>
    Object.entries(definitionOf(kind).effects).map(([name, effect]) => [name, { ...effect, name, kind }] as const),
  ),
);

export const isIncident = (fault: Fault): fault is Fault & Incident => fault.fault === 'action' && effects.has(fault.name);

export const effectOf = ({ name }: Incident): Effect => effects.get(name) as Effect;

/** A fault of one of `asked`, without its time. Each of these kinds has to be possible, and to have a `draw`. */
export function drawFault(random: Random, asked: readonly ProgramFault[], targets: FaultTargets): DrawnFault {
  const kind = random.pick(asked);
  const { draw } = definitionOf(kind);
  if (draw === null) throw new Error(`the fault ${kind} cannot be drawn alone`);
  return draw(random, targets);
}
