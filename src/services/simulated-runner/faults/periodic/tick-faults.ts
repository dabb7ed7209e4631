/** Draws the faults of a seed that is aimed at a tick of periodic work. They are effects of the program's own kinds of fault. */
import type { Random } from '../../../../base/core/index.ts';
import type { Fault } from '../../../../verdicts/scenario/index.ts';
import type { ProgramFault } from '../../../definition/index.ts';
import { faultsOfTheme, mixed } from '../cycle.ts';
import { drawIncidentMs, type FaultTargets } from '../fault-kind.ts';
import { asFault, type Moment } from '../incident.ts';
import { DOWNTIMES_MS } from '../kinds/machines.ts';
import { isPossible } from '../kinds.ts';
import type { Job, JobPlace } from './periodic-work.ts';

/** No request hangs, and no machine stands still, for much longer. So a rarer job never overlaps its next tick. */
const LONGEST_OVERLAP_MS = 300_000;
const LATE_MS = [8000, 40_000];
/** For the other instance, or a round of operations, to get past the request that is held. */
const OVERTAKE_MS = 1500;

export interface TickRequest {
  readonly job: Job;
  /** Counts the seeds of this job before this one. */
  readonly turn: number;
  readonly random: Random;
  readonly kinds: readonly ProgramFault[];
  readonly targets: FaultTargets;
  /** A tick may come this much earlier or later than in the survey, because the instances start at other times. */
  readonly marginMs: number;
}

export interface TickFaults {
  readonly place: JobPlace;
  readonly faults: readonly Fault[];
  /** When a round of operations has to begin, in order to meet the job halfway. */
  readonly meetingMs?: number;
}

interface Variant {
  isPossible(request: TickRequest): boolean;
  /** `turn` counts the seeds of this variant and job. */
  draw(request: TickRequest, turn: number): TickFaults;
}

function aimAt({ marginMs }: TickRequest, place: JobPlace, name: string, moment: Moment, forMs: number | null): Fault {
  const { node, peer, request, longAnswerBytes, tickMs } = place;
  const options = {
    moment,
    peer,
    request: request.kind,
    statement: request.statement,
    ...(moment !== 'before' && longAnswerBytes > 0 && { answerBytes: longAnswerBytes }),
  };
  return asFault({ fault: 'action', name, node, options, atMs: tickMs - marginMs, ...(forMs !== null && { forMs }) });
}

/** Goes through the places of the job, first those that `isPromising`. */
function placeOfTurn({ places }: Job, turn: number, isPromising: (place: JobPlace) => boolean): JobPlace {
  return [...places.filter(isPromising), ...places.filter((place) => !isPromising(place))][turn % places.length] as JobPlace;
}

const isRead = ({ request }: JobPlace): boolean => request.kind === 'read';
/** Scripts are mostly those of a queue, which is made to survive a kill. */
const changesSomething = ({ request }: JobPlace): boolean => ['commit', 'lock', 'call', 'write'].includes(request.kind);
const canStall = ({ kinds }: TickRequest): boolean => kinds.includes('delay') || kinds.includes('pause');

/** The job stops after one of its requests, with what it has read so far. */
function stall(request: TickRequest, turn: number, forMs: number): TickFaults {
  const place = placeOfTurn(request.job, turn, isRead);
  return { place, faults: [aimAt(request, place, request.kinds.includes('delay') ? 'hold' : 'pause', 'after', forMs)] };
}

const killed: Variant = {
  isPossible: ({ kinds, job }) => kinds.includes('kill') && !job.isLastTick,
  draw(request, turn) {
    const { job, random } = request;
    const place = placeOfTurn(job, turn, changesSomething);
    const moment = Math.floor(turn / job.places.length) % 2 === 0 ? 'after' : 'before';
    return { place, faults: [aimAt(request, place, 'kill', moment, random.pick(DOWNTIMES_MS))] };
  },
};

const startsTogether = ({ kinds, targets }: TickRequest): boolean => kinds.includes('start-together') && targets.services.length > 1;

/** Instances that start together tick together. Otherwise the first is held until the second has caught up. */
const twoAtOnce: Variant = {
  isPossible: (request) => request.targets.services.length > 1 && (canStall(request) || startsTogether(request)),
  draw(request, turn) {
    const { place, faults } = stall(request, turn, 2 * request.marginMs + OVERTAKE_MS);
    const together = asFault({ fault: 'action', name: 'start-together', node: request.targets.services[0] as string, atMs: 0 });
    return { place, faults: [...(startsTogether(request) ? [together] : []), ...(canStall(request) ? faults : [])] };
  },
};

const meetsOperations: Variant = {
  isPossible: canStall,
  draw(request, turn) {
    const stalled = stall(request, turn, 2 * request.marginMs + OVERTAKE_MS);
    return { ...stalled, meetingMs: stalled.place.sentMs + request.marginMs };
  },
};

const overlapsNextTick: Variant = {
  isPossible: (request) => canStall(request) && request.job.periodMs > 0 && request.job.periodMs <= LONGEST_OVERLAP_MS,
  draw: (request, turn) => stall(request, turn, request.job.periodMs + 2 * request.marginMs + OVERTAKE_MS),
};

/** The machine stands still when the tick is due, so the tick comes after those of the other instances. */
const late: Variant = {
  isPossible: ({ kinds }) => kinds.includes('pause'),
  draw({ job, marginMs, random }, turn) {
    const place = placeOfTurn(job, turn, changesSomething);
    const forMs = 2 * marginMs + random.pick(LATE_MS);
    return { place, faults: [{ fault: 'pause', node: place.node, atMs: place.tickMs - marginMs, forMs }] };
  },
};

function aimsAt({ kinds, targets }: TickRequest, place: JobPlace) {
  const possible = kinds.filter((kind) => isPossible(kind, targets));
  return faultsOfTheme(mixed, possible, targets).aims.filter(({ aiming }) => aiming.fits(place, targets));
}

/** Any other fault that can be aimed, such as a reset or a deployment. */
const other: Variant = {
  isPossible: (request) => !request.job.isLastTick && request.job.places.some((place) => aimsAt(request, place).length > 0),
  draw(request, turn) {
    const places = request.job.places.filter((each) => aimsAt(request, each).length > 0);
    const place = places.at(-1 - (turn % places.length)) as JobPlace;
    const { effect, moment } = request.random.pick(aimsAt(request, place));
    return { place, faults: [aimAt(request, place, effect.name, moment, drawIncidentMs(request.random, effect))] };
  },
};

const CYCLE = [killed, twoAtOnce, meetsOperations, killed, overlapsNextTick, other, killed, late];

export function drawTickFaults(request: TickRequest): TickFaults {
  const { job, turn } = request;
  const cycle = CYCLE.filter((each) => each.isPossible(request));
  const index = turn % cycle.length;
  const variant = cycle[index];
  if (variant === undefined) return { place: job.places.at(-1 - (turn % job.places.length)) as JobPlace, faults: [] };
  const count = (variants: readonly Variant[]): number => variants.filter((each) => each === variant).length;
  return variant.draw(request, Math.floor(turn / cycle.length) * count(cycle) + count(cycle.slice(0, index)));
}
