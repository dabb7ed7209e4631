/** Sequences that the loser has advanced further than the winner. The winner would give their numbers out again. */
import type { Session } from './session.ts';
import { dollarQuoted, literal } from './sql-text.ts';
import { sqlNameOf } from './tables.ts';

/** More than this is left to the reapply. */
const MOST_DRAWN = 10_000_000n;
/** A statement blocks ALTER SEQUENCE, and the clients that queue behind that. */
const DRAWN_AT_ONCE = 20_000n;

/** The winner's sequence with this oid must pass the loser's `last` number. */
export interface Sequence {
  readonly oid: number;
  readonly last: string;
  readonly step: string;
}

export interface SharedSequence extends Sequence {
  /** The winner's file. */
  readonly file: string;
  /** The count of numbers that the winner is behind. */
  readonly behind: bigint;
  /** The oids of the tables that own it, or have it as a default. */
  readonly usedBy: readonly number[];
}

/** The first and the last of consecutive numbers that a recovery has drawn. */
export type DrawnRange = readonly [first: string, last: string];

export interface SequenceState {
  /** As the WAL names it. */
  readonly file: string;
  readonly cache: string;
  readonly cycles: boolean;
  readonly oid: number;
  readonly schema: string;
  readonly name: string;
  /** Null before the first number, and for a user who may not read the sequence. */
  readonly last: string | null;
  readonly start: string;
  readonly step: string;
  /** The value at which it ends. */
  readonly limit: string;
  readonly usedBy: readonly number[];
}

const SEQUENCES = `SELECT c.oid::bigint, schemaname AS schema, sequencename AS name, start_value::text AS start, increment_by::text AS step,
    cache_size::text AS cache, cycle AS cycles, (SELECT oid FROM pg_database WHERE datname = current_database()) || '/' || relfilenode AS file,
    CASE WHEN increment_by > 0 THEN max_value ELSE min_value END::text AS limit,
    CASE WHEN relpersistence = 'p' OR NOT pg_is_in_recovery() THEN last_value::text END AS last,
    ARRAY(SELECT refobjid::bigint FROM pg_depend WHERE (classid, objid, refclassid) = (c.tableoid, c.oid, c.tableoid)
      UNION SELECT adrelid::bigint FROM pg_depend JOIN pg_attrdef a ON (classid, objid) = (a.tableoid, a.oid)
        WHERE (refclassid, refobjid) = (c.tableoid, c.oid)) AS "usedBy"
  FROM pg_sequences JOIN pg_class c ON relname = sequencename AND relnamespace = quote_ident(schemaname)::regnamespace
  WHERE relpersistence <> 't' ORDER BY 2, 3`;

export type SequencePair = readonly [loser: SequenceState, winner: SequenceState];

/** The loser's sequences that the winner has too. A sequence that a side has renamed keeps its oid. */
export async function sequencePairs(loser: Session, winner: Session): Promise<readonly SequencePair[]> {
  const others = await winner.objects<SequenceState>(SEQUENCES);
  const [byName, byOid] = [new Map(others.map((one) => [sqlNameOf(one), one])), new Map(others.map((one) => [one.oid, one]))];
  return (await loser.objects<SequenceState>(SEQUENCES)).flatMap((own) => {
    const twin = byOid.get(own.oid);
    const isRenamed = twin !== undefined && own.usedBy.join() === twin.usedBy.join() && own.usedBy.length > 0;
    const other = isRenamed ? twin : byName.get(sqlNameOf(own));
    return other === undefined ? [] : [[own, other] as const];
  });
}

/** The sequences that the winner can advance as far as the loser. A sequence that cycles has no "further". */
export function sharedSequences(pairs: readonly SequencePair[]): readonly SharedSequence[] {
  return pairs.flatMap(([own, other]) => {
    if (own.last === null || own.cycles || other.cycles) return [];
    // To draw up to the winner's limit would make its clients fail.
    const isWithinLimit = (BigInt(other.limit) - BigInt(own.last)) / BigInt(other.step) > 0n;
    if (!isWithinLimit || own.step.startsWith('-') !== other.step.startsWith('-')) return [];
    const reached = other.last === null ? BigInt(other.start) - BigInt(other.step) : BigInt(other.last);
    const behind = (BigInt(own.last) - reached) / BigInt(other.step);
    return [{ oid: other.oid, file: other.file, last: own.last, step: own.step, behind, usedBy: own.usedBy }];
  });
}

/** The winner's clients may take numbers in between, so the result has a row for each consecutive run. */
const DRAW = `WITH drawn AS MATERIALIZED (SELECT n, nextval($1::oid) AS value FROM generate_series(1, least($2::bigint, ${DRAWN_AT_ONCE})) n)
  SELECT (array_agg(value ORDER BY n))[1], (array_agg(value ORDER BY n DESC))[1] FROM drawn, pg_sequence
  WHERE seqrelid = $1::oid GROUP BY value - n::numeric * seqincrement`;

/** Draws numbers, because `setval` could move a sequence back behind a concurrent `nextval`. Reports each sequence that it advanced. */
export async function advanceSequences(
  loser: Session,
  winner: Session,
  report: (file: string, drawn: readonly DrawnRange[]) => void,
): Promise<void> {
  for (const { oid, file, behind } of sharedSequences(await sequencePairs(loser, winner))) {
    if (behind <= 0n || behind > MOST_DRAWN) continue;
    if (!(await winner.holds(`has_sequence_privilege(${oid}, 'USAGE, UPDATE')`))) continue;
    const drawn: DrawnRange[] = [];
    for (let left = behind; left > 0n; left -= DRAWN_AT_ONCE)
      for (const [first, last] of await winner.rows(DRAW, [oid, String(left)])) drawn.push([first as string, last as string]);
    report(file, drawn);
  }
}

/**
 * Keeps a sequence from giving out an id that is put back, also an id that the application chose itself. Returns false if that would
 * use up more than half of the sequence's remaining numbers.
 */
export const RESERVE_FUNCTION = `CREATE FUNCTION pg_temp.lightcone_reserve(sequence_id regclass, id numeric) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE own pg_sequence; reached numeric; behind numeric;
BEGIN
  SELECT * INTO own FROM pg_sequence WHERE seqrelid = sequence_id AND id BETWEEN seqmin AND seqmax;
  IF NOT FOUND THEN RETURN true; END IF;
  reached := pg_sequence_last_value(sequence_id);
  IF reached IS NULL THEN EXECUTE format('SELECT last_value::numeric - $1 FROM %s', sequence_id) INTO reached USING own.seqincrement; END IF;
  behind := floor((id - reached) / own.seqincrement);
  IF behind <= 0 THEN RETURN true; END IF;
  IF 2 * behind > (CASE WHEN own.seqincrement > 0 THEN own.seqmax ELSE own.seqmin END - reached) / own.seqincrement THEN RETURN false; END IF;
  IF current_setting('lightcone.is_dry')::boolean THEN RETURN true; END IF;
  IF behind > ${DRAWN_AT_ONCE} THEN PERFORM setval(sequence_id, (reached + behind * own.seqincrement)::bigint);
  ELSE PERFORM nextval(sequence_id) FROM generate_series(1, behind);
  END IF;
  RETURN true;
END $$;
`;

/** It does nothing if the sequence is already further, is gone, or ends earlier. `setval` is safe only while no client comes near. */
export function advanceStatement({ oid, last, step }: Sequence): string {
  const body = `DECLARE wanted numeric := ${literal(last)}; own record; behind numeric; BEGIN
  SELECT seqrelid::regclass AS name, seqincrement AS step INTO own FROM pg_sequence
    WHERE seqrelid = '${Number(oid)}' AND NOT seqcycle AND (seqincrement < 0) = ${step.startsWith('-')} AND wanted BETWEEN seqmin AND seqmax
      AND wanted <> CASE WHEN seqincrement > 0 THEN seqmax ELSE seqmin END;
  IF NOT FOUND THEN RETURN; END IF;
  EXECUTE format('SELECT ceil(($1 - last_value) / $2) + (NOT is_called)::int FROM %s', own.name) INTO behind USING wanted, own.step;
  IF behind > ${DRAWN_AT_ONCE} THEN PERFORM setval(own.name, wanted::bigint);
  ELSE PERFORM nextval(own.name) FROM generate_series(1, behind);
  END IF;
END`;
  return `DO ${dollarQuoted(body)};\n`;
}
