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
  /** The count of numbers that the winner is behind. */
  readonly behind: bigint;
  /** The oids of the tables that own it, or have it as a default. */
  readonly usedBy: readonly number[];
}

interface Found {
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

/** One that cycles has no "further". */
const SEQUENCES = `SELECT c.oid::bigint, schemaname AS schema, sequencename AS name, start_value::text AS start, increment_by::text AS step,
    CASE WHEN increment_by > 0 THEN max_value ELSE min_value END::text AS limit,
    CASE WHEN relpersistence = 'p' OR NOT pg_is_in_recovery() THEN last_value::text END AS last,
    ARRAY(SELECT refobjid::bigint FROM pg_depend WHERE (classid, objid, refclassid) = (c.tableoid, c.oid, c.tableoid)
      UNION SELECT adrelid::bigint FROM pg_depend JOIN pg_attrdef a ON (classid, objid) = (a.tableoid, a.oid)
        WHERE (refclassid, refobjid) = (c.tableoid, c.oid)) AS "usedBy"
  FROM pg_sequences JOIN pg_class c ON relname = sequencename AND relnamespace = quote_ident(schemaname)::regnamespace
  WHERE NOT cycle AND relpersistence <> 't' ORDER BY 2, 3`;

/** The loser's sequences that the winner has too and can advance as far. One that a side has renamed keeps its oid. */
export async function sharedSequences(loser: Session, winner: Session): Promise<readonly SharedSequence[]> {
  const others = await winner.objects<Found>(SEQUENCES);
  const [byName, byOid] = [new Map(others.map((one) => [sqlNameOf(one), one])), new Map(others.map((one) => [one.oid, one]))];
  return (await loser.objects<Found>(SEQUENCES)).flatMap((own) => {
    const twin = byOid.get(own.oid);
    const isRenamed = twin !== undefined && own.usedBy.join() === twin.usedBy.join() && own.usedBy.length > 0;
    const other = isRenamed ? twin : byName.get(sqlNameOf(own));
    if (own.last === null || other === undefined) return [];
    // To draw up to the winner's limit would make its clients fail.
    const isWithinLimit = (BigInt(other.limit) - BigInt(own.last)) / BigInt(other.step) > 0n;
    if (!isWithinLimit || own.step.startsWith('-') !== other.step.startsWith('-')) return [];
    const reached = other.last === null ? BigInt(other.start) - BigInt(other.step) : BigInt(other.last);
    const behind = (BigInt(own.last) - reached) / BigInt(other.step);
    return [{ oid: other.oid, last: own.last, step: own.step, behind, usedBy: own.usedBy }];
  });
}

/** Draws numbers, because `setval` could move a sequence back behind a concurrent `nextval`. Returns how many sequences it advanced. */
export async function advanceSequences(loser: Session, winner: Session): Promise<number> {
  let advanced = 0;
  for (const { oid, behind } of await sharedSequences(loser, winner)) {
    if (behind <= 0n || behind > MOST_DRAWN) continue;
    if (!(await winner.holds(`has_sequence_privilege(${oid}, 'USAGE, UPDATE')`))) continue;
    for (let left = behind; left > 0n; left -= DRAWN_AT_ONCE)
      await winner.rows(`SELECT count(nextval(${oid})) FROM generate_series(1, least(${left}, ${DRAWN_AT_ONCE}))`);
    advanced++;
  }
  return advanced;
}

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
