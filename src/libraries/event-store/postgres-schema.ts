/**
 * The tables and functions of a store in PostgreSQL, and the upgrade from format 1. Events are read in the order of `tx` and
 * `position`. A writer inserts with `tx` = PENDING. Once that is committed, `order_events` gives all pending events the next
 * number. So the order holds only committed events, and depends on nothing that a dump leaves behind. Format 1 kept
 * transaction ids in `tx`; they stay, as the first numbers. See docs/decisions/013-order-of-events.md.
 */
import { LightconeError } from '../../base/core/index.ts';
import { PROGRESS, STORE, SUBSCRIPTIONS } from './collections.ts';
import { LOCK_CLASS, ORDER_LOCK, SET_UP_LOCK } from './postgres-locks.ts';
import type { PostgresSession, Queries } from './postgres-session.ts';
import { damaged } from './stored-row.ts';

export const FORMAT = 2;
/** The largest bigint, so that pending events come last. */
export const PENDING = '9223372036854775807';
export const CHANNEL = 'lightcone_events';
export const RECORDED_COUNT = `SELECT document::text::bigint FROM lightcone.documents WHERE collection = '${STORE}' AND name = 'events'`;

const tables = `
  CREATE TABLE lightcone.format (version int NOT NULL);
  INSERT INTO lightcone.format VALUES (1);
  CREATE TABLE lightcone.events (
    position bigserial PRIMARY KEY, tx bigint NOT NULL,
    stream text NOT NULL, version int NOT NULL, type text NOT NULL, time bigint NOT NULL, data json NOT NULL, more json,
    checksum bigint, UNIQUE (stream, version)
  );
  CREATE UNIQUE INDEX events_in_order ON lightcone.events (tx, position);
  CREATE TABLE lightcone.tags (tag text, tx bigint, position bigint, PRIMARY KEY (tag, tx, position));
  CREATE TABLE lightcone.documents (collection text, name text COLLATE "C", document json NOT NULL, PRIMARY KEY (collection, name));`;

/** Functions keep their plans, so a plan that was made for an empty table must still use the indexes. */
const BY_INDEX = 'SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off';
/** For bookkeeping that every reader may cause, and that changes no event's content. */
const AS_OWNER = 'SECURITY DEFINER SET search_path = pg_catalog, pg_temp';

const functions = `
  -- An assignment to "ignored" is faster than PERFORM, which starts the executor.
  CREATE OR REPLACE FUNCTION lightcone.take_locks(keys int[], exclusive boolean[]) RETURNS void LANGUAGE plpgsql AS $$
  DECLARE
    ignored text;
  BEGIN
    FOR i IN 1 .. cardinality(keys) LOOP
      IF exclusive[i] THEN ignored := pg_advisory_xact_lock(${LOCK_CLASS}, keys[i]);
      ELSE ignored := pg_advisory_xact_lock_shared(${LOCK_CLASS}, keys[i]);
      END IF;
    END LOOP;
  END $$;

  -- Logical replication and some restores copy the rows without the sequence.
  CREATE OR REPLACE FUNCTION lightcone.advance_sequence() RETURNS void LANGUAGE plpgsql ${AS_OWNER} AS $$
  BEGIN
    PERFORM pg_advisory_xact_lock(${SET_UP_LOCK});
    PERFORM setval('lightcone.events_position_seq', max(position)) FROM lightcone.events
      HAVING max(position) > coalesce(pg_sequence_last_value('lightcone.events_position_seq'), 0);
  END $$;

  -- Returns no row if the stream has another version than the expected one, or the command was carried out before.
  CREATE OR REPLACE FUNCTION lightcone.append(
    keys int[], exclusive boolean[], lock_wait text, to_stream text, expected bigint, now_ms bigint, command text, digest text,
    types text[], datas text[], mores text[], sums bigint[], tag_names text[], tagged int[]
  ) RETURNS TABLE (version_before int, time_ms bigint, positions bigint[]) LANGUAGE plpgsql ${BY_INDEX} AS $$
  DECLARE
    highest bigint;
    ignored text;
  BEGIN
    IF lock_wait IS NOT NULL THEN ignored := set_config('lock_timeout', lock_wait, true); END IF;
    ignored := lightcone.take_locks(keys, exclusive);
    SELECT version, time INTO version_before, time_ms FROM lightcone.events WHERE stream = to_stream ORDER BY version DESC LIMIT 1;
    version_before := coalesce(version_before, 0);
    time_ms := greatest(time_ms, now_ms);
    IF expected <> version_before THEN RETURN; END IF;
    IF command IS NOT NULL THEN
      INSERT INTO lightcone.documents VALUES ('commands', command, json_strip_nulls(json_build_object(
        'stream', to_stream, 'afterVersion', version_before, 'upToVersion', version_before + cardinality(types), 'digest', digest
      ))) ON CONFLICT DO NOTHING;
      IF NOT FOUND THEN RETURN; END IF;
    END IF;
    SELECT max(position) INTO highest FROM lightcone.events;
    IF highest > coalesce(pg_sequence_last_value('lightcone.events_position_seq'), 0) THEN PERFORM lightcone.advance_sequence(); END IF;
    -- Most appends have one event, which needs no unnesting and sorting.
    IF cardinality(types) = 1 THEN
      INSERT INTO lightcone.events (tx, stream, version, type, time, data, more, checksum) VALUES (
        ${PENDING}, to_stream, version_before + 1, types[1], time_ms, datas[1]::json, mores[1]::json, sums[1] + version_before + 1 + time_ms
      ) RETURNING ARRAY[position] INTO positions;
    ELSE
      WITH added AS (
        INSERT INTO lightcone.events (tx, stream, version, type, time, data, more, checksum)
        SELECT ${PENDING}, to_stream, version_before + n, type, time_ms, data::json, more::json, sum + version_before + n + time_ms
        FROM unnest(types, datas, mores, sums) WITH ORDINALITY AS new (type, data, more, sum, n) ORDER BY n RETURNING position
      ) SELECT array_agg(position ORDER BY position) INTO positions FROM added;
    END IF;
    IF cardinality(tag_names) > 0 THEN
      INSERT INTO lightcone.tags SELECT tag, ${PENDING}, positions[n] FROM unnest(tag_names, tagged) AS new (tag, n);
    END IF;
    RETURN NEXT;
  END $$;

  -- It needs READ COMMITTED, to see what was ordered while it waited for the lock.
  CREATE OR REPLACE FUNCTION lightcone.order_events() RETURNS void LANGUAGE plpgsql ${AS_OWNER} ${BY_INDEX} AS $$
  DECLARE
    next_tx bigint;
    added bigint;
  BEGIN
    IF EXISTS (SELECT 1 FROM pg_subscription_rel WHERE srrelid = 'lightcone.events'::regclass) THEN
      PERFORM 1 FROM pg_subscription JOIN pg_database ON pg_database.oid = subdbid WHERE subenabled AND datname = current_database();
      IF FOUND THEN RAISE read_only_sql_transaction USING MESSAGE = 'a logical replica gets the order of events from its publisher'; END IF;
    END IF;
    PERFORM pg_advisory_xact_lock(${ORDER_LOCK});
    SELECT coalesce(max(tx), 0) + 1 INTO next_tx FROM lightcone.events WHERE tx < ${PENDING};
    WITH moved AS (UPDATE lightcone.events SET tx = next_tx WHERE tx = ${PENDING} RETURNING 1),
      moved_tags AS (UPDATE lightcone.tags SET tx = next_tx WHERE tx = ${PENDING})
    SELECT count(*) INTO added FROM moved;
    IF added = 0 THEN RETURN; END IF;
    INSERT INTO lightcone.documents AS known VALUES ('${STORE}', 'events', to_json(added))
      ON CONFLICT (collection, name) DO UPDATE SET document = to_json(known.document::text::bigint + added);
    PERFORM pg_notify('${CHANNEL}', '');
  END $$;

  -- A writer of format 1 that is still connected takes none of the locks.
  CREATE OR REPLACE FUNCTION lightcone.refuse_old_writer() RETURNS bigint LANGUAGE plpgsql AS $$
  BEGIN
    RAISE EXCEPTION 'the event store has format ${FORMAT} now: update lightcone';
  END $$;
  ALTER TABLE lightcone.events ALTER tx SET DEFAULT lightcone.refuse_old_writer();

  GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA lightcone TO PUBLIC;`;

/** The functions belong to the owner of the tables, also if a superuser upgrades the store. */
const handOverFunctions = `
  DO $$ DECLARE routine regprocedure; BEGIN
    FOR routine IN SELECT oid FROM pg_proc WHERE pronamespace = 'lightcone'::regnamespace LOOP
      EXECUTE format('ALTER FUNCTION %s OWNER TO %s', routine, (SELECT relowner::regrole FROM pg_class WHERE oid = 'lightcone.events'::regclass));
    END LOOP;
  END $$`;

/**
 * In format 1: the last position before a restore into a cluster with lower transaction ids, if events were appended since. It
 * shows by ids that this cluster has not reached, or by a stream whose ids fall.
 */
export const RESTORE_POINT = `
  SELECT min(last_before) FROM (
    SELECT max(position) AS last_before FROM lightcone.events WHERE tx >= pg_snapshot_xmax(pg_current_snapshot())::text::bigint
    UNION ALL
    SELECT (SELECT max(position) FROM lightcone.events WHERE position < fallen.position AND tx >= fallen.tx_before) FROM (
      SELECT * FROM (SELECT position, tx, lag(tx) OVER (PARTITION BY stream ORDER BY version) AS tx_before FROM lightcone.events) AS steps
      WHERE tx < tx_before ORDER BY position LIMIT 1
    ) AS fallen
  ) AS points WHERE last_before < (SELECT max(position) FROM lightcone.events)`;

/**
 * Events that format 1 appended after a restore stand before older ones. They move to the end. A checkpoint among them goes back
 * to the older events that it has not passed, and projections, which may have skipped them, are built again.
 */
const repairOrder = (lastBefore: string): string => `
  UPDATE lightcone.documents SET document = to_json(coalesce((
    SELECT older.position FROM lightcone.events older
    WHERE older.position <= ${lastBefore} AND (older.tx, older.position) < (events.tx, events.position) ORDER BY tx DESC, position DESC LIMIT 1
  ), 0)) FROM lightcone.events
  WHERE (collection = '${SUBSCRIPTIONS}' OR collection LIKE 'subscription %') AND events.position::text = document::text
    AND events.position > ${lastBefore} AND events.tx <= (SELECT max(tx) FROM lightcone.events WHERE position <= ${lastBefore});
  DELETE FROM lightcone.documents
  WHERE collection = '${PROGRESS}' OR collection IN (SELECT name FROM lightcone.documents WHERE collection = '${PROGRESS}');
  UPDATE lightcone.events SET tx = ${PENDING} WHERE position > ${lastBefore};
  UPDATE lightcone.tags SET tx = ${PENDING} WHERE position > ${lastBefore}`;

/** 0: there is no store. Throws LC_STORE for a newer format, and for a store that a restore has left incomplete. */
export async function readFormat(database: Queries): Promise<number> {
  const [[tableCount, indexCount] = []] = await database.query(`
    SELECT count(*) FILTER (WHERE relname IN ('format', 'events', 'tags', 'documents')), count(*) FILTER (WHERE relkind = 'i')
    FROM pg_class WHERE relnamespace = (SELECT oid FROM pg_namespace WHERE nspname = 'lightcone')`);
  if (tableCount === '0') return 0;
  const [[format] = []] = tableCount === '4' ? await database.query('SELECT max(version) FROM lightcone.format') : [];
  if (Number(format) > FORMAT)
    throw new LightconeError(
      'LC_STORE',
      `the store in PostgreSQL has format ${format}, and this version reads up to ${FORMAT}: update lightcone`,
    );
  // A dump creates the indexes after all rows.
  if (format == null || Number(indexCount) < 5)
    throw damaged(database.name, 'tables or indexes are missing, as during a restore or after a partial one');
  return Number(format);
}

/** A table that a restore has left without its rows, or null. A dump of format 1 that was loaded into a new store has no count. */
export async function describeEmptyTable(database: Queries): Promise<string | null> {
  const [[table] = []] = await database.query(`SELECT CASE
    WHEN NOT EXISTS (SELECT 1 FROM lightcone.events) AND (${RECORDED_COUNT}) > 0 THEN 'events'
    WHEN (SELECT min(tx) FROM lightcone.events) < ${PENDING} AND (${RECORDED_COUNT}) IS NULL
      AND (SELECT min(version) FROM lightcone.format) > 1 THEN 'documents'
    WHEN NOT EXISTS (SELECT 1 FROM lightcone.tags) AND EXISTS (
      SELECT 1 FROM (SELECT more FROM lightcone.events ORDER BY position DESC LIMIT 1000) AS newest WHERE more::text LIKE '{"tags":["%'
    ) THEN 'tags' END`);
  return table == null ? null : `the table lightcone.${table} has lost its rows`;
}

/** Creates the store or upgrades it, in one transaction. */
export function setUp(session: PostgresSession): Promise<void> {
  const begin = `BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL statement_timeout = 0`;
  return session.transact(begin, async () => {
    await session.queryWithoutTimeout(`SELECT pg_advisory_xact_lock(${SET_UP_LOCK})`);
    const format = await readFormat(session);
    if (format === FORMAT) return;
    // While it waits for a table, all other users of the table queue behind it.
    await session.query(`SET LOCAL lock_timeout = '2s'`);
    // Even with IF NOT EXISTS, creating a schema needs a right on the database.
    if ((await session.query(`SELECT 1 FROM pg_namespace WHERE nspname = 'lightcone'`)).length === 0)
      await session.query('CREATE SCHEMA lightcone');
    if (format === 0) await session.query(tables);
    await session.queryWithoutTimeout('LOCK TABLE lightcone.events, lightcone.tags IN SHARE ROW EXCLUSIVE MODE');
    const [[lastBefore] = []] = await session.queryWithoutTimeout(RESTORE_POINT);
    if (lastBefore != null) await session.queryWithoutTimeout(repairOrder(lastBefore));
    await session.queryWithoutTimeout(`
      CREATE INDEX IF NOT EXISTS tags_pending ON lightcone.tags (position) WHERE tx = ${PENDING};
      INSERT INTO lightcone.documents SELECT '${STORE}', 'events', to_json(count(*)) FROM lightcone.events WHERE tx < ${PENDING} HAVING count(*) > 0
        ON CONFLICT (collection, name) DO UPDATE SET document = excluded.document;
      ${functions}
      ${handOverFunctions};
      -- Without it, a publication of all tables forbids the update.
      ALTER TABLE lightcone.format REPLICA IDENTITY FULL;
      UPDATE lightcone.format SET version = ${FORMAT}`);
    // The first stores had no checksums. Their events are read as they are.
    await session.query('ALTER TABLE lightcone.events ADD IF NOT EXISTS checksum bigint');
  });
}
