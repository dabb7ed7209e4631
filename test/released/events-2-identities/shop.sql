SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;
CREATE SCHEMA lightcone;
ALTER SCHEMA lightcone OWNER TO postgres;
CREATE FUNCTION lightcone.advance_sequence() RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
  BEGIN
    PERFORM pg_advisory_xact_lock(1279477079, 1);
    PERFORM setval('lightcone.events_position_seq', max(position)) FROM lightcone.events
      HAVING max(position) > coalesce(pg_sequence_last_value('lightcone.events_position_seq'), 0);
  END $$;
ALTER FUNCTION lightcone.advance_sequence() OWNER TO postgres;
CREATE FUNCTION lightcone.append(keys integer[], exclusive boolean[], lock_wait text, to_stream text, expected bigint, now_ms bigint, command text, digest text, types text[], datas text[], mores text[], sums bigint[], tag_names text[], tagged integer[]) RETURNS TABLE(version_before integer, time_ms bigint, positions bigint[])
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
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
        9223372036854775807, to_stream, version_before + 1, types[1], time_ms, datas[1]::json, mores[1]::json, sums[1] + version_before + 1 + time_ms
      ) RETURNING ARRAY[position] INTO positions;
    ELSE
      WITH added AS (
        INSERT INTO lightcone.events (tx, stream, version, type, time, data, more, checksum)
        SELECT 9223372036854775807, to_stream, version_before + n, type, time_ms, data::json, more::json, sum + version_before + n + time_ms
        FROM unnest(types, datas, mores, sums) WITH ORDINALITY AS new (type, data, more, sum, n) ORDER BY n RETURNING position
      ) SELECT array_agg(position ORDER BY position) INTO positions FROM added;
    END IF;
    IF cardinality(tag_names) > 0 THEN
      INSERT INTO lightcone.tags SELECT tag, 9223372036854775807, positions[n] FROM unnest(tag_names, tagged) AS new (tag, n);
    END IF;
    RETURN NEXT;
  END $$;
ALTER FUNCTION lightcone.append(keys integer[], exclusive boolean[], lock_wait text, to_stream text, expected bigint, now_ms bigint, command text, digest text, types text[], datas text[], mores text[], sums bigint[], tag_names text[], tagged integer[]) OWNER TO postgres;
CREATE FUNCTION lightcone.order_events() RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
  DECLARE
    next_tx bigint;
    added bigint;
  BEGIN
    IF EXISTS (SELECT 1 FROM pg_subscription_rel WHERE srrelid = 'lightcone.events'::regclass) THEN
      PERFORM 1 FROM pg_subscription JOIN pg_database ON pg_database.oid = subdbid WHERE subenabled AND datname = current_database();
      IF FOUND THEN RAISE read_only_sql_transaction USING MESSAGE = 'a logical replica gets the order of events from its publisher'; END IF;
    END IF;
    PERFORM pg_advisory_xact_lock(1279477079, 0);
    SELECT coalesce(max(tx), 0) + 1 INTO next_tx FROM lightcone.events WHERE tx < 9223372036854775807;
    WITH moved AS (UPDATE lightcone.events SET tx = next_tx WHERE tx = 9223372036854775807 RETURNING 1),
      moved_tags AS (UPDATE lightcone.tags SET tx = next_tx WHERE tx = 9223372036854775807)
    SELECT count(*) INTO added FROM moved;
    IF added = 0 THEN RETURN; END IF;
    INSERT INTO lightcone.documents AS known VALUES ('store', 'events', to_json(added))
      ON CONFLICT (collection, name) DO UPDATE SET document = to_json(known.document::text::bigint + added);
    PERFORM pg_notify('lightcone_events', '');
  END $$;
ALTER FUNCTION lightcone.order_events() OWNER TO postgres;
CREATE FUNCTION lightcone.refuse_old_writer() RETURNS bigint
    LANGUAGE plpgsql
    AS $$
  BEGIN
    RAISE EXCEPTION 'the event store has format 2 now: update lightcone';
  END $$;
ALTER FUNCTION lightcone.refuse_old_writer() OWNER TO postgres;
CREATE FUNCTION lightcone.take_locks(keys integer[], exclusive boolean[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
  DECLARE
    ignored text;
  BEGIN
    FOR i IN 1 .. cardinality(keys) LOOP
      IF exclusive[i] THEN ignored := pg_advisory_xact_lock(1279477078, keys[i]);
      ELSE ignored := pg_advisory_xact_lock_shared(1279477078, keys[i]);
      END IF;
    END LOOP;
  END $$;
ALTER FUNCTION lightcone.take_locks(keys integer[], exclusive boolean[]) OWNER TO postgres;
SET default_tablespace = '';
SET default_table_access_method = heap;
CREATE TABLE lightcone.documents (
    collection text NOT NULL,
    name text NOT NULL COLLATE pg_catalog."C",
    document json NOT NULL
);
ALTER TABLE lightcone.documents OWNER TO postgres;
CREATE TABLE lightcone.events (
    "position" bigint NOT NULL,
    tx bigint DEFAULT lightcone.refuse_old_writer() NOT NULL,
    stream text NOT NULL,
    version integer NOT NULL,
    type text NOT NULL,
    "time" bigint NOT NULL,
    data json NOT NULL,
    more json,
    checksum bigint
);
ALTER TABLE lightcone.events OWNER TO postgres;
CREATE SEQUENCE lightcone.events_position_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
ALTER TABLE lightcone.events_position_seq OWNER TO postgres;
ALTER SEQUENCE lightcone.events_position_seq OWNED BY lightcone.events."position";
CREATE TABLE lightcone.format (
    version integer NOT NULL
);
ALTER TABLE ONLY lightcone.format REPLICA IDENTITY FULL;
ALTER TABLE lightcone.format OWNER TO postgres;
CREATE TABLE lightcone.tags (
    tag text NOT NULL,
    tx bigint NOT NULL,
    "position" bigint NOT NULL
);
ALTER TABLE lightcone.tags OWNER TO postgres;
ALTER TABLE ONLY lightcone.events ALTER COLUMN "position" SET DEFAULT nextval('lightcone.events_position_seq'::regclass);
INSERT INTO lightcone.documents VALUES ('fencing tokens', 'mail', '1798506980909');
INSERT INTO lightcone.documents VALUES ('subscriptions', 'mail', '2');
INSERT INTO lightcone.documents VALUES ('store', 'events', '3');
INSERT INTO lightcone.events VALUES (1, 1, 'ann', 1, 'Paid', 1798506980794, '{"cents":1}', '{"tags":["shop"]}', 1800095471225);
INSERT INTO lightcone.events VALUES (2, 2, 'bob', 1, 'Paid', 1798506980831, '{"cents":2}', '{"tags":["shop"]}', 1800853293670);
INSERT INTO lightcone.events VALUES (3, 3, 'ann', 2, 'Paid', 1798506981576, '{"cents":4}', '{"tags":["shop"]}', 1800472316267);
INSERT INTO lightcone.format VALUES (2);
INSERT INTO lightcone.tags VALUES ('shop', 1, 1);
INSERT INTO lightcone.tags VALUES ('shop', 2, 2);
INSERT INTO lightcone.tags VALUES ('shop', 3, 3);
SELECT pg_catalog.setval('lightcone.events_position_seq', 3, true);
ALTER TABLE ONLY lightcone.documents
    ADD CONSTRAINT documents_pkey PRIMARY KEY (collection, name);
ALTER TABLE ONLY lightcone.events
    ADD CONSTRAINT events_pkey PRIMARY KEY ("position");
ALTER TABLE ONLY lightcone.events
    ADD CONSTRAINT events_stream_version_key UNIQUE (stream, version);
ALTER TABLE ONLY lightcone.tags
    ADD CONSTRAINT tags_pkey PRIMARY KEY (tag, tx, "position");
CREATE UNIQUE INDEX events_in_order ON lightcone.events USING btree (tx, "position");
CREATE INDEX tags_pending ON lightcone.tags USING btree ("position") WHERE (tx = '9223372036854775807'::bigint);
