/**
 * Draws the faults of a seed. Faults hide each other's bugs: a kill also frees the connection that a reset has leaked. So most seeds
 * have one theme (swarm testing, Groce et al. 2012). The seeds of a theme go through all pairs of a place and an effect before
 * any pair comes again, which needs no state: a seed alone gives the same plan as within a search.
 */
import type { Random } from '../../core/index.ts';
import type { Fault } from '../../scenario/index.ts';
import type { ClusterLayout } from '../databases/replicas/layout.ts';
import { drawFault, drawIncidentMs, type FaultTargets, isPossible, OUTAGES_MS } from './drawn-faults.ts';
import { asFault, type Effect, type IncidentOptions, isIncident, kindOfEffect, type Moment } from './incident.ts';
import type { ProgramFault } from './kinds.ts';
import { drawReplicaSchedule, isReplicaFault, type ReplicaFault, stagesOf } from './replica-faults.ts';
import type { Place } from './survey.ts';

type Aim = readonly [Effect, Moment];

interface Theme {
  readonly aims: readonly Aim[];
  /** The number of aimed faults in a seed. */
  readonly aimed: number;
  /** The kinds that it also draws at random times. */
  readonly timed: readonly ProgramFault[];
}

const each = (effect: Effect, ...moments: readonly Moment[]): readonly Aim[] => moments.map((moment) => [effect, moment]);

const connections: Theme = {
  aims: [
    ...[...each('reset', 'after'), ...each('terminate', 'before'), ...each('close', 'after'), ...each('abort-clients', 'before')],
    ...[
      ...each('reset', 'before'),
      ...each('terminate', 'answered'),
      ...each('close', 'before'),
      ...each('truncate', 'after'),
      ...each('flap', 'after', 'before'),
    ],
  ],
  aimed: 3,
  timed: ['reset', 'terminate'],
};
const delays: Theme = {
  aims: [...each('hold', 'after', 'before'), ...each('pause', 'after', 'before'), ...each('isolate', 'before', 'after')],
  aimed: 3,
  timed: [],
};
const crashes: Theme = { aims: [...each('kill', 'after'), ...each('crash-loop', 'after'), ...each('kill', 'before')], aimed: 2, timed: [] };
const restarts: Theme = {
  aims: [...each('database-restart', 'before'), ...each('database-crash', 'after'), ...each('database-restart', 'answered')],
  aimed: 1,
  timed: ['database-restart', 'database-crash'],
};
const deployments: Theme = { aims: each('deploy', 'before', 'after'), aimed: 2, timed: ['deploy', 'start-together'] };
const silences: Theme = { aims: each('half-open', 'after', 'before'), aimed: 3, timed: [] };
const idleSilences: Theme = { aims: [], aimed: 0, timed: ['half-open'] };
const outages: Theme = { aims: [...each('database-outage', 'before'), ...each('network-outage', 'after')], aimed: 1, timed: ['outage'] };
/** The faults of links and processes, at random times. */
const general: Theme = { aims: [], aimed: 0, timed: [] };
/** All kinds together, except long outages. */
const mixed: Theme = { aims: [connections, delays, crashes, restarts, deployments].flatMap(({ aims }) => aims), aimed: 2, timed: [] };

const ofReplicas = (kind: ReplicaFault): Theme => ({ aims: [], aimed: 0, timed: [kind] });
const [lag, failover, splitBrain] = [ofReplicas('replica-lag'), ofReplicas('failover'), ofReplicas('split-brain')];
const [switchover, replicaRestart] = [ofReplicas('switchover'), ofReplicas('replica-restart')];

/** Seed 1 has the first. A program leaves out the themes that cannot happen to it. */
const CYCLE = [
  ...[general, lag, connections, failover, delays, switchover, crashes, splitBrain, restarts, replicaRestart, deployments, failover],
  ...[connections, lag, mixed, switchover, silences, failover, delays, splitBrain, general, lag, restarts, failover, connections],
  ...[switchover, crashes, splitBrain, outages, mixed, deployments, idleSilences, delays],
];
/** Coprime to the length of the cycle, so that each theme meets both cases. */
const TOGETHER_EVERY = 2;
/** The job of a killed worker runs again after its lock has expired, commonly within a minute. */
const RETRY_MS = 65_000;
/** A process that ignores SIGTERM is killed after 30 seconds. */
const DEPLOYMENTS_MS = [3000, 35_000];

export interface ScheduleRequest {
  readonly seed: number;
  readonly random: Random;
  readonly kinds: readonly ProgramFault[];
  readonly targets: FaultTargets;
  /** Empty: faults are aimed at any request. */
  readonly places: readonly Place[];
  /** When the rounds begin that faults may hit. */
  readonly roundsMs: readonly number[];
}

export interface Schedule {
  readonly faults: readonly Fault[];
  /** When the last effect is expected to be over. */
  readonly endMs: number;
  /** When the rounds begin. A fail-over moves them, so that they meet its stages. */
  readonly roundsMs: readonly number[];
}

const DATABASE_EFFECTS: readonly Effect[] = ['terminate', 'database-restart', 'database-crash', 'database-outage'];

function fits([effect]: Aim, { peer, request }: Place, { realDatabases }: FaultTargets): boolean {
  const isOpening = request.kind === 'connect' || request.kind === 'login';
  if (DATABASE_EFFECTS.includes(effect)) return realDatabases.includes(peer) && request.kind !== 'connect';
  return !isOpening || ['reset', 'close', 'hold'].includes(effect);
}

class Drawing {
  readonly faults: Fault[] = [];
  endMs = 0;
  roundsMs: readonly number[];
  readonly #request: ScheduleRequest;
  readonly #random: Random;
  readonly #kinds: readonly ProgramFault[];
  /** Outages are rare, so their durations take turns too. */
  #outageMs = 0;

  constructor(request: ScheduleRequest) {
    this.#request = request;
    this.#random = request.random;
    this.roundsMs = request.roundsMs;
    this.#kinds = request.kinds.filter((kind) => isPossible(kind, request.targets));
  }

  draw(): void {
    const { seed, targets } = this.#request;
    const cycle = CYCLE.filter((theme) => this.#timedOf(theme).length + this.#aimsOf(theme).length > 0);
    const position = seed + cycle.length - 1;
    const theme = cycle[position % cycle.length];
    if (this.#kinds.includes('start-together') && seed % TOGETHER_EVERY === 0)
      this.#add(asFault({ fault: 'action', name: 'start-together', node: targets.services[0] as string, atMs: 0 }));
    if (theme === undefined) return;
    const count = (themes: readonly Theme[]): number => themes.filter((other) => other === theme).length;
    const turn = Math.floor(Math.max(0, seed - 1) / cycle.length) * count(cycle) + count(cycle.slice(0, position % cycle.length));
    this.#outageMs = OUTAGES_MS[turn % OUTAGES_MS.length] as number;
    const [kind = ''] = theme.timed;
    if (isReplicaFault(kind)) this.#drawForReplicas(kind, turn);
    else this.#drawTheme(theme, turn);
    if (this.#kinds.includes('first-start') && this.#random.below(2) === 0) this.#hitFirstStart();
  }

  #timedOf(theme: Theme): readonly ProgramFault[] {
    const special = new Set<ProgramFault>([...CYCLE.flatMap(({ timed }) => timed), 'crash-loop', 'burst', 'first-start']);
    if (theme === general) return this.#kinds.filter((kind) => !special.has(kind));
    if (theme === mixed) return this.#kinds.filter((kind) => !['outage', 'crash-loop', 'burst', 'first-start'].includes(kind));
    return theme.timed.filter((kind) => this.#kinds.includes(kind));
  }

  #aimsOf({ aims }: Theme): readonly Aim[] {
    return aims.filter(([effect]) => this.#kinds.includes(kindOfEffect[effect]));
  }

  /** `turn` counts the seeds of this theme before this one. */
  #drawTheme(theme: Theme, turn: number): void {
    const random = this.#random;
    const [aims, timed] = [this.#aimsOf(theme), this.#timedOf(theme)];
    const places = this.#request.places.filter(({ isOfStart }) => !isOfStart);
    const pairs = this.#pairsOf(aims, places);
    // A theme with one fault in a seed takes turns between aiming it and drawing its time.
    const alternates = theme.aimed === 1 && timed.length > 0;
    const isAimed = aims.length > 0 && (!alternates || (turn % 2 === 1 && pairs.length > 0));
    for (let i = 0; isAimed && i < theme.aimed; i++) {
      const number = alternates ? turn >> 1 : turn * theme.aimed + i;
      const [aim, place] = pairs[theme === mixed ? random.below(pairs.length || 1) : number % pairs.length] ?? [random.pick(aims)];
      this.#aim(aim, place);
    }
    const counts = theme === general ? [1, 2, 3, 5, 8] : theme === mixed ? [1, 2, 4] : !isAimed ? [1] : alternates ? [0] : [0, 0, 1];
    for (let left = timed.length === 0 ? 0 : random.pick(counts); left > 0; left--) this.#time(timed);
    // Any request, also one that only a recovery sends: a reconnect, a rollback, a retry.
    const again = aims.length > 0 && theme !== outages && theme !== silences && random.below(3) === 0;
    if (again) this.#aim(random.pick(aims), undefined, this.faults.at(-1)?.atMs);
  }

  /** The databases take turns. */
  #drawForReplicas(kind: ReplicaFault, turn: number): void {
    const { targets, places, roundsMs } = this.#request;
    const cluster = targets.clusters[turn % targets.clusters.length] as ClusterLayout;
    const drawn = drawReplicaSchedule({
      random: this.#random,
      kind,
      cluster,
      places: places.filter(({ peer, isOfStart }) => !isOfStart && cluster.members.includes(peer)),
      roundsMs,
    });
    for (const fault of drawn.faults) this.#add(fault);
    this.roundsMs = drawn.roundsMs;
  }

  /** Each place comes once before any comes again, each time with another effect. */
  #pairsOf(aims: readonly Aim[], places: readonly Place[]): readonly (readonly [Aim, Place?])[] {
    return aims.flatMap((_, pass) =>
      places.flatMap((place, i) => {
        const aim = aims[(pass + i) % aims.length] as Aim;
        return fits(aim, place, this.#request.targets) ? [[aim, place] as const] : [];
      }),
    );
  }

  #time(kinds: readonly ProgramFault[]): void {
    const { roundsMs, targets } = this.#request;
    const random = this.#random;
    const { action, forMs } = drawFault(random, kinds, targets);
    // An incident also hits connections that are idle.
    const windowsMs = action.fault === 'action' ? [10, 300, 3000] : [10, 40, 300];
    const atMs = random.pick(roundsMs) + random.between(0, random.pick(windowsMs));
    const fault = { ...action, atMs, ...(forMs === null ? {} : { forMs }) };
    // All instances are behind the same NAT.
    if (fault.fault === 'action' && fault.name === 'half-open') for (const node of targets.services) this.#add({ ...fault, node });
    else this.#add(fault);
  }

  #aim([name, moment]: Aim, place: Place | undefined, fromMs?: number): void {
    const { roundsMs, targets } = this.#request;
    const random = this.#random;
    const wantsLongAnswer = moment !== 'before' && (place?.longAnswerBytes ?? 0) > 0 && random.below(4) > 0;
    const skip = place === undefined ? random.below(8) : place.request.kind === 'subscribe' ? 0 : random.pick([0, 0, 1]);
    const options: IncidentOptions = {
      moment,
      ...(place !== undefined && { peer: place.peer, request: place.request.kind, statement: place.request.statement }),
      ...(wantsLongAnswer && { answerBytes: place?.longAnswerBytes as number }),
      ...(skip > 0 && { skip }),
      ...(name === 'crash-loop' && { times: random.between(2, 3) }),
    };
    // A later round may lack the operation that sends the request.
    const atMs = fromMs ?? random.pick(roundsMs.slice(0, Math.ceil(roundsMs.length * 0.6)));
    const forMs = drawIncidentMs(random, name);
    const node = place?.node ?? random.pick(targets.services);
    const waitMs = (place?.delayMs ?? 0) + ((options.times ?? 1) - 1) * RETRY_MS;
    const lateMs = fromMs === 0 ? 0 : (roundsMs.find((roundMs) => roundMs > atMs) ?? atMs) - atMs;
    this.#add(asFault({ fault: 'action', name, node, options, atMs, ...(forMs !== null && { forMs }) }), waitMs + lateMs);
  }

  #hitFirstStart(): void {
    const aims = this.#aimsOf(mixed).filter(([effect]) => effect !== 'abort-clients');
    const pairs = this.#pairsOf(
      aims,
      this.#request.places.filter(({ isOfStart }) => isOfStart),
    );
    const [aim, place] = pairs.length > 0 ? this.#random.pick(pairs) : [aims.length > 0 ? this.#random.pick(aims) : undefined];
    if (aim !== undefined) this.#aim(aim, place, 0);
  }

  #add(drawn: Fault, waitMs = 0): void {
    const fault = isIncident(drawn) && kindOfEffect[drawn.name] === 'outage' ? { ...drawn, forMs: this.#outageMs } : drawn;
    this.faults.push(fault);
    this.endMs = Math.max(this.endMs, fault.atMs + waitMs + this.#durationOf(fault));
  }

  #durationOf(fault: Fault): number {
    if (!isIncident(fault)) return fault.forMs ?? 0;
    if (fault.name === 'deploy') return this.#random.pick(DEPLOYMENTS_MS);
    const cluster = this.#request.targets.clusters.find(({ members }) => members.includes(fault.options?.peer ?? fault.node));
    return cluster === undefined || fault.options?.endpointMs === undefined ? (fault.forMs ?? 0) : stagesOf(fault, cluster).endMs;
  }
}

export function drawSchedule(request: ScheduleRequest): Schedule {
  const drawing = new Drawing(request);
  drawing.draw();
  return { faults: drawing.faults.toSorted((a, b) => a.atMs - b.atMs), endMs: drawing.endMs, roundsMs: drawing.roundsMs };
}
