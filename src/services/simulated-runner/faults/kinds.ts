/** How the simulator draws and carries out each kind of fault that a program can ask for. */
import type { Random } from '../../../base/core/index.ts';
import type { Fault } from '../../../verdicts/scenario/index.ts';
import { allProgramFaults, type ProgramFault, type SupportedFault } from '../../definition/index.ts';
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

export const kinds: { readonly [kind in SupportedFault]: FaultKindDefinition } = {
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

const byName: ReadonlyMap<string, FaultKindDefinition> = new Map(Object.entries(kinds));

/** A kind of scenarios that programs do not support, such as `clock-jump`. */
const UNSUPPORTED: FaultKindDefinition = { isPossible: () => false, theme: null, draw: null, effects: {} };

export const definitionOf = (kind: string): FaultKindDefinition => byName.get(kind) ?? UNSUPPORTED;

export const isReplicaFault = (kind: string): boolean => definitionOf(kind).isOfReplicas === true;
export const slowsStart = (kind: string): boolean => definitionOf(kind).slowsStart === true;

/** Whether the program has what a fault of this kind needs. */
export const isPossible = (kind: ProgramFault, targets: FaultTargets): boolean => definitionOf(kind).isPossible(targets);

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
