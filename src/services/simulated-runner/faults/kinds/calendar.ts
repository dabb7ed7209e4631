/** Runs that meet an edge of the calendar. All clocks agree and none steps: the run begins shortly before the edge. */
import type { Fault } from '../../../../verdicts/scenario/index.ts';
import { EPOCH_MS, type WallClocks } from '../../runtime/time/wall-clock.ts';
import type { EffectDefinition, FaultKindDefinition, FaultTargets, ScheduleDraft, Theme } from '../fault-kind.ts';
import { asFault, type Incident } from '../incident.ts';
import { type Edge, edgesOf, formatDate, UTC, zoneOf } from './calendar-edges.ts';
import { always, instances, isAfterOpening, isOpening } from './conditions.ts';
import { selectConnections } from './connections.ts';

export const CALENDAR = 'calendar';
const AWAIT_EDGE = 'await-edge';
/** From the start of a round to an edge within it. A request waits for the edge at most this long. */
const WITHIN_ROUND_MS = 150;
const MOST_SKIPPED_REQUESTS = 10;
/** Work that begins at the edge gets this long before the heal. */
const AFTER_EDGE_MS = 1000;
/** A date with its offset. Without one it would depend on the time zone of the machine. */
const ISO_DATE = /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)$/;

export interface CalendarOptions {
  /** What all clocks show `inMs` after the fault has begun. */
  readonly date: string;
  readonly inMs: number;
  readonly edge: string;
  readonly zone: string;
}

export type CalendarIncident = Incident & { readonly options: CalendarOptions };

const isCalendar = (fault: Fault): boolean => fault.fault === 'action' && fault.name === CALENDAR;

/** The fault that gives a run its date from the start. */
export const calendarOf = (faults: readonly Fault[]): CalendarIncident | undefined =>
  faults.find((fault) => isCalendar(fault) && fault.atMs === 0) as CalendarIncident | undefined;

/** The faults of the first moment begin after the nodes, which already need the date. */
export function setFirstDate(clocks: WallClocks, faults: readonly Fault[]): void {
  const options = calendarOf(faults)?.options;
  if (options !== undefined) clocks.setDate(Date.parse(options.date), options.inMs);
}

export const meetEdge = (node: string, { name, zone, dateMs }: Edge, inMs: number): Fault =>
  asFault({ fault: 'action', name: CALENDAR, node, options: { edge: name, date: formatDate(zone, dateMs), zone, inMs }, atMs: 0 });

/** The zones of the services take turns. */
export function edgesOfProgram({ timeZones = [] }: FaultTargets): readonly Edge[] {
  const zones = [...new Set(timeZones.map(zoneOf))];
  const ranked = (zones.length === 0 ? [UTC] : zones).flatMap((zone) => edgesOf(zone).map((edge, rank) => ({ edge, rank })));
  return ranked.sort((a, b) => a.rank - b.rank).map(({ edge }) => edge);
}

/** Lets the edge fall between two requests of an operation. */
function aimAtRound(draft: ScheduleDraft, roundMs: number): void {
  const { random, targets } = draft;
  const places = draft.places.filter((place) => !place.isOfStart && isAfterOpening(place));
  const node = places.length === 0 ? random.pick(targets.services) : random.pick(places).node;
  const skip = random.below(Math.min(MOST_SKIPPED_REQUESTS, places.length + 1));
  const options = { moment: random.pick(['before', 'after'] as const), skip, times: random.between(2, 4) };
  draft.add(asFault({ fault: 'action', name: AWAIT_EDGE, node, options, atMs: roundMs }));
}

/** Each edge first falls within a round. Later seeds also put it before and after the rounds. */
function drawEdge(draft: ScheduleDraft, turn: number): void {
  const { random, roundsMs, targets } = draft;
  const edges = edgesOfProgram(targets);
  const middleMs = roundsMs[(roundsMs.length - 1) >> 1] as number;
  const beforeMs = Math.max(1, (roundsMs[0] as number) - random.between(1, 100));
  const afterMs = (roundsMs.at(-1) as number) + random.between(500, 5000);
  const withinMs = middleMs + WITHIN_ROUND_MS;
  const inMs = turn < edges.length ? withinMs : random.pick([withinMs, withinMs, beforeMs, afterMs]);
  draft.add(meetEdge(targets.services[0] as string, edges[turn % edges.length] as Edge, inMs));
  if (inMs === withinMs) aimAtRound(draft, middleMs);
}

/** Without other faults, a server error can be blamed on the date. These seeds are short, and there are many edges. */
const dates: Theme = { share: 5, aimed: 0, standsAlone: true, draw: drawEdge };

const setDate: EffectDefinition = {
  words: 'the run meets {edge}: {inMs} ms later it is {date}',
  nodes: instances,
  isPartOfStart: true,
  expectedMs: ({ options }) => (options?.inMs ?? 0) + AFTER_EDGE_MS,
  countsAs: ({ options }) => options?.edge ?? '',
  resolveInScenario(action, { services }, refuse) {
    const { date, inMs = 0 } = action.options ?? {};
    if (typeof date !== 'string' || !ISO_DATE.test(date) || !(Date.parse(date) >= EPOCH_MS))
      return refuse(
        `calendar needs \`options.date\`, from 2030 on and with its offset, such as 2032-02-29T00:00Z, not ${JSON.stringify(date)}`,
      );
    if (typeof inMs !== 'number' || !Number.isInteger(inMs) || inMs < 0 || Date.parse(date) - inMs < EPOCH_MS)
      return refuse(`\`options.inMs\` of calendar must be whole milliseconds from 0 up that lead back no further than 2030, not ${inMs}`);
    return [{ ...action, node: services[0] as string, options: { edge: 'a date of the scenario', date, zone: UTC, inMs } }];
  },
  begin({ run, controls }, incident, { id }) {
    const { edge, date, zone, inMs } = (incident as CalendarIncident).options;
    const nowMs = Math.floor(controls.nowUs / 1000);
    run.edge = { name: edge, zone, dateMs: Date.parse(date), atMs: nowMs + inMs };
    run.clocks.setDate(run.edge.dateMs, run.edge.atMs);
    controls.after(run.edge.atMs * 1000 - controls.nowUs, () => controls.report(id, `${edge}: it is now ${date}`));
    return `all clocks show ${formatDate(zone, run.clocks.dateAt(nowMs))}`;
  },
};

const awaitEdge: EffectDefinition = {
  words: '{connections} delayed until the edge of the calendar',
  nodes: instances,
  isOnlyAimed: true,
  aim: { theme: dates, moments: ['before', 'after'], fits: isAfterOpening, spares: isOpening },
  countsAs: () => 'within a request',
  resolveInScenario: (_action, _targets, refuse) => refuse(`${AWAIT_EDGE} is only aimed at requests: use \`options.inMs\` of calendar`),
  begin(context, incident, target) {
    const forMs = Math.ceil((context.run.edge?.atMs ?? 0) - context.controls.nowUs / 1000);
    const connections = forMs > 0 && forMs <= WITHIN_ROUND_MS ? selectConnections(context, incident, target) : null;
    if (connections === null) return null;
    for (const route of connections.routes) route.hold();
    context.last(incident, forMs, () => connections.onEach((route) => route.release()));
    return `${connections.which} delayed for ${forMs} ms, until the edge of the calendar`;
  },
};

export const calendar: FaultKindDefinition = {
  isPossible: always,
  theme: dates,
  draw: null,
  effects: { [CALENDAR]: setDate, [AWAIT_EDGE]: awaitEdge },
};
