/**
 * All that the module knows of one kind of fault. A kind is what a program asks for, such as `reset`. It has effects, such as `close`
 * and `flap`, whose names stand in plans. Its theme decides which seeds have it.
 */
import type { Random } from '../../../base/core/index.ts';
import type { Fault, FaultAction } from '../../../verdicts/scenario/index.ts';
import type { ClusterLayout } from '../../definition/index.ts';
import type { ServiceRequest } from '../../wire/index.ts';
import type { EffectContext, Hit, Target } from './effect-context.ts';
import type { Incident, Moment } from './incident.ts';
import type { Place } from './survey.ts';

/** The names of a program's nodes. */
export interface FaultTargets {
  readonly services: readonly string[];
  readonly databases: readonly string[];
  /** Those that are no stand-ins. Only these are stopped, and end connections. */
  readonly realDatabases: readonly string[];
  readonly hosts: readonly string[];
  readonly clusters: readonly ClusterLayout[];
  /** The instances that start child processes. Absent: none is known to. */
  readonly parents?: readonly string[] | undefined;
  /** The TZ of each instance. Absent: all are in UTC. */
  readonly timeZones?: readonly (string | undefined)[] | undefined;
}

export interface DrawnFault {
  readonly action: FaultAction;
  /** Null: it has no end. */
  readonly forMs: number | null;
}

export type Action = Extract<FaultAction, { readonly fault: 'action' }>;

/** The faults of one seed, while they are drawn. */
export interface ScheduleDraft {
  readonly seed: number;
  /** True in every second seed, and in turns for the seeds of each theme. */
  readonly isAlternate: boolean;
  readonly random: Random;
  /** The kinds that the program asks for. */
  readonly kinds: readonly string[];
  readonly targets: FaultTargets;
  readonly places: readonly Place[];
  /** When the rounds begin that faults may hit. */
  roundsMs: readonly number[];
  /** One round has many more operations than the others. */
  hasBurst: boolean;
  add(fault: Fault): void;
  /** Aims one of the program's other faults at a request of its first start. */
  hitFirstStart(): void;
}

/** A family of faults that share their seeds. */
export interface Theme {
  /** The number of its seeds in each cycle through all themes. */
  readonly share: number;
  /** The number of aimed faults in a seed. With 1, its seeds take turns between aiming that fault and drawing its time. */
  readonly aimed: number;
  /** The numbers of faults at drawn times, from which a seed picks. By default it has at most one. */
  readonly timedCounts?: readonly number[];
  /** Its faults hide what follows them. So mixed seeds leave them out, and no further fault waits for the recovery. */
  readonly standsAlone?: boolean;
  /** Its aimed faults come one after the other, each with rounds of its own. At once, they would leave no instance to race with. */
  readonly isSequential?: boolean;
  /** Replaces the usual way to draw a seed. `turn` counts the seeds of this theme before this one. */
  draw?(draft: ScheduleDraft, turn: number): void;
}

/** How an effect is aimed at requests. */
export interface Aiming {
  readonly theme: Theme;
  /** The most promising first. */
  readonly moments: readonly Moment[];
  /** Whether a schedule aims it at this place. */
  fits(place: Place, targets: FaultTargets): boolean;
  /** Whether it lets a request pass that matches its aim. Absent: never. */
  spares?(request: ServiceRequest): boolean;
  /** Draws how many matching requests it hits. Absent: one. */
  drawTimes?(random: Random): number;
}

export interface EffectDefinition {
  /**
   * How a plan describes it. `{node}` is the node that it hits, `{database}` the database of that node, and `{connections}` stands
   * for "the connections of api-1 are". `{skew}` is `byMs` in words, and any other name is that of an option.
   * `npm run docs` copies the words to `src/verdicts/report`, which has to work in a browser.
   */
  readonly words: string;
  /** When it is aimed at a request, it hits the receiver and not the sender. */
  readonly hitsPeer?: boolean;
  /** The nodes to which it can be done. */
  nodes(targets: FaultTargets): readonly string[];
  /** Absent: it is not aimed by the usual way to draw a seed. */
  readonly aim?: Aiming;
  /** It has no meaning without a request. */
  readonly isOnlyAimed?: boolean;
  /** At a drawn time, a schedule does it to all instances at once. */
  readonly hitsAllInstances?: boolean;
  /** It is a way to start, so it does not count as a fault of the first start. */
  readonly isPartOfStart?: boolean;
  /** How long it may last. Absent: it takes only a moment, or ends by itself. */
  readonly durationsMs?: readonly number[];
  /** It is too rare to leave its duration to chance, so the seeds of its theme go through `durationsMs` in order. */
  readonly durationsTakeTurns?: boolean;
  /** How long a schedule has to wait for its end, if that is not its `forMs`. */
  expectedMs?(incident: Incident, draft: Pick<ScheduleDraft, 'random' | 'targets'>): number;
  /** Replaces its place in the coverage. Such an effect does not count as a hit of the request at which it is aimed. */
  countsAs?(incident: Incident): string;
  /** Replaces the usual check of `sim.begin`, and returns what has to begin. */
  resolveInScenario?(action: Action, targets: FaultTargets, refuse: (what: string) => never): readonly FaultAction[];
  /** Between two steps. Returns what has happened in words, or null if there was nothing to hit. */
  begin(context: EffectContext, incident: Incident, target: Target): Hit | string | null;
}

export type EffectTable = { readonly [name: string]: EffectDefinition };

export interface FaultKindDefinition {
  /** Only a program with `replicas` can miss it. */
  readonly isOfReplicas?: boolean;
  /** Under it, the instances may need twice as long for their first start. */
  readonly slowsStart?: boolean;
  /** Whether the program has what it needs. */
  isPossible(targets: FaultTargets): boolean;
  /** The theme whose seeds have it at drawn times. Null: it is only aimed, or added by `addToSeed`. */
  readonly theme: Theme | null;
  /** Draws one fault, without its time. Null: it only changes a plan of operations, so a scenario by hand cannot have it. */
  readonly draw: ((random: Random, targets: FaultTargets) => DrawnFault) | null;
  /** Called for each seed, whatever its theme. */
  addToSeed?(draft: ScheduleDraft): void;
  /** By their names in plans. Saved runs depend on these names, and on what the effects do. */
  readonly effects: EffectTable;
}

/** How long an effect lasts. Null: it takes only a moment. */
export const drawIncidentMs = (random: Random, { durationsMs }: EffectDefinition): number | null =>
  durationsMs === undefined ? null : random.pick(durationsMs);

/** The `effects` and `draw` of a kind whose faults are any one of its effects, on any of their nodes. */
export function anyOf(effects: EffectTable): Pick<FaultKindDefinition, 'effects' | 'draw'> {
  return {
    effects,
    draw(random, targets) {
      const possible = Object.entries(effects).filter(([, effect]) => effect.isOnlyAimed !== true && effect.nodes(targets).length > 0);
      const [name, effect] = random.pick(possible);
      return { action: { fault: 'action', name, node: random.pick(effect.nodes(targets)) }, forMs: drawIncidentMs(random, effect) };
    },
  };
}
