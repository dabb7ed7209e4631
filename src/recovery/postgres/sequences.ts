/** Sequences that the loser has advanced further than the winner. The winner would give their numbers out again. */
import type { Session } from './session.ts';
import { dollarQuoted, literal } from './sql-text.ts';
import { sqlNameOf } from './tables.ts';

/** More than this is left to the reapply. */
const MOST_DRAWN = 10_000_000n;
/** A statement blocks ALTER SEQUENCE, and the clients that queue behind that. */
const DRAWN_AT_ONCE = 20_000n;

export interface Sequence {
  readonly schema: string;
  readonly name: string;
  readonly last: string | null;
  readonly start: string;
  readonly step: string;
  /** The value at which it ends. */
  readonly limit: string;
}

/** `last` is null before the first number, and for a user who may not read the sequence. One that cycles has no "further". */
const SEQUENCES = `SELECT schemaname AS schema, sequencename AS name, start_value::text AS start, increment_by::text AS step,
    CASE WHEN increment_by > 0 THEN max_value ELSE min_value END::text AS limit,
    CASE WHEN relpersistence = 'p' OR NOT pg_is_in_recovery() THEN last_value::text END AS last
  FROM pg_sequences JOIN pg_class ON relname = sequencename AND relnamespace = quote_ident(schemaname)::regnamespace
  WHERE NOT cycle AND relpersistence <> 't' ORDER BY 1, 2`;

/** The loser's sequences that the winner has too and can advance as far, each with the count of numbers that the winner is behind. */
export async function sharedSequences(loser: Session, winner: Session): Promise<readonly (Sequence & { readonly behind: bigint })[]> {
  const others = new Map((await winner.objects<Sequence>(SEQUENCES)).map((sequence) => [sqlNameOf(sequence), sequence]));
  return (await loser.objects<Sequence>(SEQUENCES)).flatMap((own) => {
    const other = others.get(sqlNameOf(own));
    if (own.last === null || other === undefined) return [];
    // To draw up to the winner's limit would make its clients fail.
    const isWithinLimit = (BigInt(other.limit) - BigInt(own.last)) / BigInt(other.step) > 0n;
    if (!isWithinLimit || own.step.startsWith('-') !== other.step.startsWith('-')) return [];
    const reached = other.last === null ? BigInt(other.start) - BigInt(other.step) : BigInt(other.last);
    return [{ ...own, behind: (BigInt(own.last) - reached) / BigInt(other.step) }];
  });
}

/** Draws numbers, because `setval` could move a sequence back behind a concurrent `nextval`. Returns how many sequences it advanced. */
export async function advanceSequences(loser: Session, winner: Session): Promise<number> {
  let advanced = 0;
  for (const sequence of await sharedSequences(loser, winner)) {
    const name = sqlNameOf(sequence);
    if (sequence.behind <= 0n || sequence.behind > MOST_DRAWN) continue;
    if (!(await winner.holds("has_sequence_privilege($1, 'USAGE, UPDATE')", [name]))) continue;
    for (let left = sequence.behind; left > 0n; left -= DRAWN_AT_ONCE)
      await winner.rows('SELECT count(nextval($1)) FROM generate_series(1, least($2::int, $3))', [
        name,
        String(left),
        String(DRAWN_AT_ONCE),
      ]);
    advanced++;
  }
  return advanced;
}

/** It does nothing if the sequence is already further, is gone, or ends earlier. `setval` is safe only while no client comes near. */
export function advanceStatement(sequence: Sequence): string {
  const [name, last] = [sqlNameOf(sequence), `${literal(sequence.last)}::numeric`];
  const own = `FROM ${name}, pg_sequence WHERE seqrelid = ${literal(name)}::regclass AND NOT seqcycle AND ${last} BETWEEN seqmin AND seqmax
    AND ${last} <> CASE WHEN seqincrement > 0 THEN seqmax ELSE seqmin END AND (seqincrement < 0) = ${sequence.step.startsWith('-')}`;
  const body = `DECLARE behind numeric; BEGIN
  SELECT ceil((${last} - last_value) / seqincrement) + (NOT is_called)::int INTO behind ${own};
  IF behind > ${DRAWN_AT_ONCE} THEN PERFORM setval(${literal(name)}, ${last}::bigint);
  ELSE PERFORM nextval(${literal(name)}) FROM generate_series(1, behind);
  END IF;
  EXCEPTION WHEN undefined_table OR invalid_schema_name THEN NULL; END`;
  return `DO ${dollarQuoted(body)};\n`;
}
