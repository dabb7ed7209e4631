/** Chooses the statements that an explanation shows, of the thousands that a run may have. */

import { groupBy } from '../../../base/core/index.ts';
import { effectsOf } from '../../wire/index.ts';
import { fetchOf } from './fetches.ts';
import { type Race, shapeOf } from './races.ts';
import { isHeldUp, type Statement } from './statements.ts';
import { type Actor, isBackground } from './traffic.ts';

const MOST_STEPS = 24;
/** With more steps than this, reads that conflict with nothing are left out. */
const FEW_STEPS = 10;
const READ = 2;
/** A worker's statements on each side of a repeated effect. */
const NEIGHBOURS = 1;
const GAP_NEIGHBOURS = 2;
/** What an actor sends more often than this, with the same result, is shown once. */
const MOST_REPEATS = 3;

export interface Focus {
  readonly race: Race | null;
  /** The times of faults and crashes. */
  readonly moments: readonly number[];
  /** The violation is a crash. */
  readonly hasCrashed: boolean;
  /** See `repeatedEffect`. */
  readonly repeated: readonly Statement[];
  /** Those that a replica had not heard of, and the reads that missed them. */
  readonly ofGaps: readonly Statement[];
  readonly conflicting: ReadonlySet<Statement>;
  /** Those that a fault or a crash found unanswered. */
  readonly inFlight: ReadonlySet<Statement>;
  /** The requests that were delivered again, and their repetitions. */
  readonly redelivered: ReadonlySet<Actor>;
}

/**
 * An insert or an outside call that is sent two or three times, which is how a retry or a second worker does harm. What is sent more
 * often is routine. Empty if there is none.
 */
export function repeatedEffect(statements: readonly Statement[]): readonly Statement[] {
  const effects = statements.filter(({ connection, accesses, exchange }) =>
    connection.isDatabase
      ? accesses.some(({ writes, insert }) => writes && insert === 'plain') && !exchange.failed
      : effectsOf(exchange).length > 0,
  );
  const groups = groupBy(
    effects,
    ({ connection, exchange }) => `${connection.isDatabase ? '' : connection.peer} ${exchange.whole ?? exchange.text}`,
  );
  return [...groups.values()].find(({ length }) => length > 1 && length <= MOST_REPEATS) ?? [];
}

/** Only the statements of the two actors. Of a process outside requests and jobs, only those between the first conflict and the last. */
function ofRace(statements: readonly Statement[], { actors, conflicts }: Race): readonly Statement[] {
  const times = conflicts.flatMap(({ first, second }) => [first.atUs, first.writeUs, second.atUs, second.writeUs]);
  const [fromUs, toUs] = [times.reduce((a, b) => Math.min(a, b)), times.reduce((a, b) => Math.max(a, b))];
  return statements.filter(({ actor, atUs }) => actors.includes(actor) && (!isBackground(actor) || (atUs >= fromUs && atUs <= toUs)));
}

/** If a crash caught requests in flight, the requests that were over by then are left out. */
function ofCrash(statements: readonly Statement[], { hasCrashed, inFlight }: Focus): readonly Statement[] {
  const caught = new Set([...inFlight].map(({ actor }) => actor));
  return hasCrashed && caught.size > 0 ? statements.filter(({ actor, exchange }) => caught.has(actor) || exchange.failed) : statements;
}

/** All statements of the same requests and jobs. Of a process outside requests and jobs, `count` on each side. */
const neighboursOf = (central: readonly Statement[], statements: readonly Statement[], count: number): ReadonlySet<Statement> =>
  new Set(
    central.flatMap((statement) => {
      const own = statements.filter(({ actor }) => actor === statement.actor);
      const at = own.indexOf(statement);
      return isBackground(statement.actor) ? own.slice(Math.max(0, at - count), at + count + 1) : own;
    }),
  );

/** All statements of the requests that met a knowledge gap, and those of a worker around it. */
function ofGaps(statements: readonly Statement[], { ofGaps: central, repeated, conflicting }: Focus): readonly Statement[] {
  const near = neighboursOf([...central, ...repeated], statements, GAP_NEIGHBOURS);
  return statements.filter((each) => near.has(each) || conflicting.has(each));
}

/** Of a long run with a repeated effect: the requests that sent it, a worker's statements around it, and what a fault hit. */
function ofRepetition(statements: readonly Statement[], { repeated, inFlight, redelivered }: Focus): readonly Statement[] {
  if (repeated.length === 0 || statements.length <= FEW_STEPS) return statements;
  const near = neighboursOf(repeated, statements, NEIGHBOURS);
  return statements.filter(
    (each) => near.has(each) || redelivered.has(each.actor) || inFlight.has(each) || isHeldUp(each) || each.exchange.failed,
  );
}

function weightOf(statement: Statement, { conflicting, inFlight, race, repeated, ofGaps, redelivered }: Focus): number {
  const { exchange, connection, actor } = statement;
  if (ofGaps.includes(statement)) return 7;
  if (repeated.includes(statement)) return 6;
  // Clients try commands that only newer servers have.
  if (exchange.result !== null && exchange.command === 'CLIENT') return 0;
  if (inFlight.has(statement)) return 5;
  if (conflicting.has(statement)) return race === null ? 3 : 5;
  // Of what a queue sends by itself, only the delivery of a job is more than routine.
  if (statement.queue && !exchange.failed && !isHeldUp(statement)) return !isBackground(actor) || fetchOf(exchange)?.jobs ? READ : 0;
  if (exchange.failed || exchange.result === null || isHeldUp(statement) || redelivered.has(actor)) return 4;
  if (/\b(pg_catalog|information_schema)\./.test(exchange.text)) return 0;
  if (!connection.isDatabase || exchange.accesses.some(({ writes }) => writes)) return 3;
  if (exchange.control !== undefined || /\bpg_(try_)?advisory/.test(exchange.text)) return !isBackground(actor) || race !== null ? 3 : 1;
  return !isBackground(actor) || race !== null ? READ : Number(exchange.accesses.length > 0);
}

function candidatesOf(statements: readonly Statement[], focus: Focus): readonly Statement[] {
  if (focus.race !== null) return ofRace(statements, focus.race);
  return focus.ofGaps.length > 0 && !focus.hasCrashed ? ofGaps(statements, focus) : ofRepetition(ofCrash(statements, focus), focus);
}

/** Returns the statements in their order, each with the number of times that it was sent. */
export function selectStatements(statements: readonly Statement[], focus: Focus): ReadonlyMap<Statement, number> {
  const candidates = candidatesOf(statements, focus);
  const lastUs = candidates.findLast(({ actor }) => !isBackground(actor))?.atUs ?? candidates.at(-1)?.atUs ?? 0;
  const distanceOf = ({ atUs }: Statement): number =>
    Math.min(...(focus.moments.length > 0 ? focus.moments : [lastUs]).map((us) => Math.abs(us - atUs)));
  const counts = new Map<Statement, number>();
  for (const own of groupBy(candidates, ({ actor }) => actor).values())
    for (const same of groupBy(own, (statement) => `${shapeOf(statement)} ${statement.exchange.result}`).values()) {
      const isRepeated = same.length > MOST_REPEATS && same[0]?.exchange.control === undefined;
      // A request's retries are told from their beginning, and polling where it matters.
      const sample =
        same[0] !== undefined && isBackground(same[0].actor) ? same.reduce((a, b) => (distanceOf(b) < distanceOf(a) ? b : a)) : same[0];
      for (const statement of same)
        if (focus.ofGaps.includes(statement)) counts.set(statement, 1);
        else if (!isRepeated || statement === sample) counts.set(statement, isRepeated ? same.length : 1);
    }
  const ranked = [...counts.keys()]
    .map((statement) => ({ statement, weight: weightOf(statement, focus), distance: distanceOf(statement) }))
    .sort((a, b) => b.weight - a.weight || a.distance - b.distance);
  // A driver's greeting has the weight 0, and is shown only if there is nothing else.
  const least = focus.race !== null && ranked.length > FEW_STEPS ? READ + 1 : Math.min(1, ranked[0]?.weight ?? 0);
  const kept = new Set(
    ranked
      .filter(({ weight }) => weight >= least)
      .slice(0, MOST_STEPS)
      .map(({ statement }) => statement),
  );
  return new Map(candidates.filter((statement) => kept.has(statement)).map((statement) => [statement, counts.get(statement) as number]));
}
