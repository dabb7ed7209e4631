-- Transactions that only the losing side of a split brain had. `lightcone recover reapply` does the same, and has a dry run.
-- Review them below "The saved transactions". To leave a group out, delete its line that begins with INSERT INTO lightcone_groups.
-- Run this as a superuser on the primary itself, not through a pooler, and not in a transaction:
--   psql -X -q -v ON_ERROR_STOP=1 -d DATABASE -f FILE
-- Each group is put back whole, or is skipped with a warning, together with the groups that need it. Constraints are enforced.
-- Triggers do not fire, because the rows that they wrote are here too. The file may be interrupted, and run again.
SET client_encoding = 'UTF8';
DO $$ BEGIN PERFORM pg_catalog.set_config(name, value, false) FROM pg_catalog.json_each_text('{"client_encoding":"UTF8","search_path":"pg_catalog","DateStyle":"ISO, YMD","IntervalStyle":"postgres","TimeZone":"UTC","extra_float_digits":"3","bytea_output":"hex","lc_monetary":"C","xmloption":"content","array_nulls":"on","quote_all_identifiers":"off","standard_conforming_strings":"on","row_security":"off","default_transaction_isolation":"read committed","statement_timeout":"0","transaction_timeout":"0","jit":"off"}')
  JOIN pg_catalog.pg_settings ON pg_catalog.lower(key) OPERATOR(pg_catalog.=) pg_catalog.lower(name); END $$;
DO $body$BEGIN
  IF current_database() <> 'postgres' THEN RAISE EXCEPTION 'this file is for the database %', 'postgres'; END IF;
  WHILE NOT pg_try_advisory_lock(('x' || left(md5('436cce14-940b-4913-bdc0-e40497c0f95c'), 16))::bit(64)::bigint) LOOP PERFORM pg_sleep(0.1); END LOOP;
END$body$;
CREATE TEMP TABLE lightcone_tables (id int PRIMARY KEY, name text, obstacle text, relation text, definition_state text,
  is_deferrable boolean, triggers_off text, triggers_on text);
CREATE TEMP TABLE lightcone_groups (id int PRIMARY KEY, family int, writes bigint, needs int[], state text, reason text);
CREATE TEMP TABLE lightcone_changes (group_id int, table_id int, new_row text[], old_row text[], old_version xid, old_place tid,
  id bigserial);
CREATE INDEX ON lightcone_changes (group_id, id);
CREATE TEMP TABLE lightcone_marks (hash uuid PRIMARY KEY, source text);
CREATE TEMP TABLE lightcone_scans (source text, query text, fallback text);
CREATE TEMP TABLE lightcone_own (id bigint PRIMARY KEY);
CREATE FUNCTION pg_temp.lightcone_hash(text) RETURNS uuid LANGUAGE sql AS $$
  SELECT md5(lower(CASE WHEN $1 LIKE '%.0%' THEN regexp_replace($1, '[.]0+$', '') ELSE $1 END COLLATE "default"))::uuid $$;
CREATE FUNCTION pg_temp.lightcone_find(VARIADIC marks text[]) RETURNS text LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan AS $$ BEGIN
  RETURN (SELECT source FROM (SELECT pg_temp.lightcone_hash(unnest) FROM unnest(marks) OFFSET 0) m(wanted),
    LATERAL (SELECT source FROM pg_temp.lightcone_marks WHERE hash = wanted OFFSET 0) found LIMIT 1);
END $$;
CREATE FUNCTION pg_temp.lightcone_mentions(texts text[]) RETURNS text[] LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan AS $$ BEGIN
  RETURN ARRAY(SELECT 'any ' || word FROM (SELECT DISTINCT left(unnest, 100000) FROM unnest(texts)) t(value), LATERAL (SELECT value
      UNION ALL SELECT regexp_split_to_table(value, '[^[:alnum:]_@.-]+')
      UNION ALL SELECT (regexp_matches(value, '\w{8}(?:-\w{4}){3}-\w{12}', 'g'))[1] WHERE length(value) > 36) words(word)
    WHERE length(value) >= 8 AND length(word) >= 8);
END $$;
CREATE PROCEDURE pg_temp.lightcone_scan(INOUT locked_table text) LANGUAGE plpgsql AS $$
DECLARE scan record; began timestamptz := clock_timestamp();
BEGIN
  IF began < current_setting('lightcone.next_scan')::timestamptz THEN RETURN; END IF;
  FOR scan IN SELECT * FROM pg_temp.lightcone_scans LOOP
    SET LOCAL lock_timeout = '5s';
    BEGIN
      EXECUTE format('INSERT INTO pg_temp.lightcone_marks SELECT pg_temp.lightcone_hash(mark), $1 FROM (%s) found(mark)
        WHERE mark IS NOT NULL ON CONFLICT DO NOTHING', scan.query) USING scan.source;
    EXCEPTION
      WHEN lock_not_available OR deadlock_detected THEN locked_table := scan.source; RETURN;
      WHEN syntax_error_or_access_rule_violation OR invalid_schema_name THEN
        INSERT INTO pg_temp.lightcone_marks VALUES (pg_temp.lightcone_hash(scan.fallback), scan.source) ON CONFLICT DO NOTHING;
    END;
    COMMIT;
  END LOOP;
  PERFORM set_config('lightcone.next_scan', (clock_timestamp() + 3 * (clock_timestamp() - began))::text, false);
END $$;
SET lightcone.next_scan = '-infinity';
DO $$ BEGIN
  PERFORM set_config('lightcone.statistics', CASE WHEN current_setting('track_counts')::boolean THEN (SELECT concat(extract(epoch FROM stats_reset), ' ', extract(epoch FROM pg_stat_get_db_stat_reset_time(d.oid)))
  FROM pg_stat_archiver, pg_database d WHERE datname = current_database()) ELSE 'off' END, false);
  -- The writes of this session, even those of a dry run, must not count as the winner's in the next run.
  BEGIN SET track_counts = off; EXCEPTION WHEN insufficient_privilege THEN NULL; END;
END $$;
CREATE FUNCTION pg_temp.lightcone_reserve(sequence_id regclass, id numeric) RETURNS boolean LANGUAGE plpgsql AS $$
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
  IF behind > 20000 THEN PERFORM setval(sequence_id, (reached + behind * own.seqincrement)::bigint);
  ELSE PERFORM nextval(sequence_id) FROM generate_series(1, behind);
  END IF;
  RETURN true;
END $$;
CREATE FUNCTION pg_temp.lightcone_ledger(save uuid, creates boolean) RETURNS oid LANGUAGE plpgsql AS $$
DECLARE
  ledger bigint := 3000000000 + ('x' || left(save::text, 7))::bit(28)::int;
BEGIN
  WHILE EXISTS (SELECT FROM pg_largeobject_metadata WHERE oid = ledger::oid) LOOP
    IF lo_get(ledger::oid, 0, 16) = uuid_send(save) THEN RETURN ledger; END IF;
    ledger := ledger + 1;
  END LOOP;
  IF NOT creates THEN RETURN NULL; END IF;
  PERFORM lo_from_bytea(ledger::oid, uuid_send(save));
  EXECUTE format('COMMENT ON LARGE OBJECT %s IS %L', ledger, 'lightcone recover: the saved transactions that were put back');
  RETURN ledger;
END $$;
CREATE FUNCTION pg_temp.lightcone_share_ledgers() RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  application oid := (SELECT r.oid FROM pg_roles r, pg_database d, LATERAL (SELECT count(*) FROM pg_class WHERE relowner = r.oid) owned
    WHERE datname = current_database() AND (r.oid = datdba OR owned.count > 0) ORDER BY rolsuper, r.oid <> datdba, owned.count DESC LIMIT 1);
  ledger record;
BEGIN
  FOR ledger IN SELECT m.* FROM pg_largeobject_metadata m JOIN pg_description ON (objoid, classoid) = (m.oid, 'pg_largeobject'::regclass)
      WHERE description = 'lightcone recover: the saved transactions that were put back' AND pg_has_role(lomowner, 'USAGE') LOOP
    IF NOT EXISTS (SELECT FROM aclexplode(ledger.lomacl) WHERE grantee = 0 AND privilege_type = 'SELECT') THEN
      EXECUTE format('GRANT SELECT ON LARGE OBJECT %s TO PUBLIC', ledger.oid);
    END IF;
    IF ledger.lomowner <> application AND pg_has_role(application, 'USAGE') THEN
      EXECUTE format('ALTER LARGE OBJECT %s OWNER TO %s', ledger.oid, application::regrole);
    END IF;
  END LOOP;
END $$;
CREATE FUNCTION pg_temp.lightcone_give_way() RETURNS timestamptz LANGUAGE plpgsql AS $$ BEGIN
  IF EXISTS (SELECT FROM pg_catalog.pg_locks waiting
  WHERE CASE WHEN NOT granted AND locktype <> 'virtualxid' THEN pg_backend_pid() = ANY(pg_catalog.pg_blocking_pids(waiting.pid)) END) THEN RAISE SQLSTATE 'LC002'; END IF;
  RETURN clock_timestamp() + interval '15ms';
END $$;
CREATE FUNCTION pg_temp.lightcone_await_writers(relations oid[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  deadline timestamptz := clock_timestamp() + interval '500ms';
  writers text[];
BEGIN
  LOOP
    writers := ARRAY(SELECT virtualtransaction FROM pg_locks WHERE relation = ANY(relations) AND mode = 'RowExclusiveLock' AND granted
      AND database = (SELECT oid FROM pg_database WHERE datname = current_database()) AND pid IS DISTINCT FROM pg_backend_pid()
      AND (writers IS NULL OR pid IS NULL OR virtualtransaction = ANY(writers)));
    EXIT WHEN cardinality(writers) = 0;
    IF pg_temp.lightcone_give_way() > deadline THEN RAISE SQLSTATE 'LC002'; END IF;
    PERFORM pg_sleep(0.005);
  END LOOP;
END $$;
CREATE FUNCTION pg_temp.lightcone_put_back(number int, xid_ledger oid) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  next_look timestamptz := clock_timestamp() + interval '15ms';
  used pg_temp.lightcone_tables[] := ARRAY(SELECT t FROM pg_temp.lightcone_tables t
    WHERE id IN (SELECT table_id FROM pg_temp.lightcone_changes WHERE group_id = number) ORDER BY id);
  one pg_temp.lightcone_tables;
  with_deferrable oid[];
  change record;
  table_number int;
  problem text;
  own_xid bigint;
BEGIN
  -- Only a written row shows the id of this subtransaction.
  UPDATE pg_temp.lightcone_groups SET state = NULL WHERE id = number RETURNING xmin::text INTO own_xid;
  INSERT INTO pg_temp.lightcone_own VALUES (own_xid) ON CONFLICT DO NOTHING;
  FOREACH one IN ARRAY used LOOP
    table_number := one.id;
    IF one.obstacle IS NOT NULL THEN RAISE SQLSTATE 'LC001' USING MESSAGE = one.obstacle; END IF;
    EXECUTE format('LOCK ONLY %s IN ROW EXCLUSIVE MODE', one.relation);
    IF md5(concat(one.relation::regclass::oid,
  ARRAY(SELECT oid || tgenabled::text FROM pg_trigger WHERE tgrelid = one.relation::regclass ORDER BY oid),
  ARRAY(SELECT (attname, atttypid, atttypmod)::text FROM pg_attribute WHERE attrelid = one.relation::regclass AND attnum > 0 ORDER BY attnum),
  ARRAY(SELECT inhparent FROM pg_inherits WHERE inhrelid = one.relation::regclass ORDER BY inhseqno))) <> one.definition_state THEN
      RAISE SQLSTATE 'LC001' USING MESSAGE = 'its definition has changed, so run lightcone recover reapply anew';
    END IF;
    IF one.triggers_off IS NOT NULL THEN EXECUTE one.triggers_off; END IF;
    IF one.is_deferrable THEN with_deferrable := with_deferrable || one.relation::regclass::oid; END IF;
    IF clock_timestamp() > next_look THEN next_look := pg_temp.lightcone_give_way(); END IF;
  END LOOP;
  FOR change IN SELECT * FROM pg_temp.lightcone_changes WHERE group_id = number ORDER BY id LOOP
    table_number := change.table_id;
    problem := pg_temp.lightcone_write(table_number, change.new_row, change.old_row, change.old_version, change.old_place);
    IF problem IS NOT NULL THEN RAISE SQLSTATE 'LC001' USING MESSAGE = problem; END IF;
    IF clock_timestamp() > next_look THEN next_look := pg_temp.lightcone_give_way(); END IF;
  END LOOP;
  IF with_deferrable IS NOT NULL THEN PERFORM pg_temp.lightcone_await_writers(with_deferrable); END IF;
  FOR change IN SELECT * FROM pg_temp.lightcone_changes WHERE group_id = number ORDER BY id LOOP
    table_number := change.table_id;
    problem := pg_temp.lightcone_check(table_number, change.new_row, change.old_row, change.old_version, change.old_place);
    IF problem IS NOT NULL THEN RAISE SQLSTATE 'LC001' USING MESSAGE = problem; END IF;
    IF clock_timestamp() > next_look THEN next_look := pg_temp.lightcone_give_way(); END IF;
  END LOOP;
  FOREACH one IN ARRAY used LOOP
    IF one.triggers_on IS NOT NULL THEN EXECUTE one.triggers_on; END IF;
  END LOOP;
  PERFORM lo_put(xid_ledger, 16 + 8 * number, int8send(own_xid));
  RETURN NULL;
EXCEPTION
  WHEN insufficient_privilege OR lock_not_available THEN RAISE;
  WHEN SQLSTATE 'LC001' OR integrity_constraint_violation OR data_exception OR syntax_error_or_access_rule_violation OR plpgsql_error
      OR invalid_schema_name OR feature_not_supported OR program_limit_exceeded OR object_not_in_prerequisite_state THEN
    RETURN (SELECT name FROM pg_temp.lightcone_tables WHERE id = table_number) || ': ' || SQLERRM
      || CASE WHEN SQLSTATE IN ('42883', '42P01', '42704') THEN ' (if a function needs its schema, use ALTER FUNCTION ... SET search_path)' ELSE '' END;
END $$;
CREATE FUNCTION pg_temp.lightcone_decide(number int, ledger oid, xid_ledger oid, is_dry boolean) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  own pg_temp.lightcone_groups := (SELECT g FROM pg_temp.lightcone_groups g WHERE id = number);
  missing record;
BEGIN
  SELECT needed, state INTO missing FROM unnest(own.needs) needed, LATERAL (SELECT (SELECT state FROM pg_temp.lightcone_groups WHERE id = needed)) s
    WHERE state IS NULL OR state NOT IN ('applied', 'earlier') ORDER BY state IS NOT DISTINCT FROM 'busy' LIMIT 1;
  IF lo_get(ledger, 16 + number, 1) = decode('01', 'hex') THEN
    own.state := 'earlier';
    own.reason := NULL;
  ELSIF own.reason IS NOT NULL THEN
    own.state := 'skipped';
  ELSIF missing.needed IS NOT NULL THEN
    own.state := coalesce(missing.state, 'skipped');
    own.reason := format('it needs group %s, which was not put back', missing.needed);
  ELSE
    own.reason := CASE WHEN own.writes = (SELECT count(*) FROM pg_temp.lightcone_changes WHERE group_id = number)
      THEN pg_temp.lightcone_put_back(number, xid_ledger) ELSE 'some of its rows are missing from the file' END;
    own.state := CASE WHEN own.reason IS NULL THEN 'applied' ELSE 'skipped' END;
    IF own.reason IS NULL AND NOT is_dry THEN PERFORM lo_put(ledger, 16 + number, decode('01', 'hex')); END IF;
  END IF;
  UPDATE pg_temp.lightcone_groups SET state = own.state, reason = own.reason WHERE id = number;
END $$;
CREATE FUNCTION pg_temp.lightcone_attempt(numbers int[], ledger oid, xid_ledger oid, is_dry boolean) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
  next_look timestamptz := clock_timestamp() + interval '15ms';
  number int;
  outcomes pg_temp.lightcone_groups[];
  outcome pg_temp.lightcone_groups;
BEGIN
  FOREACH number IN ARRAY numbers LOOP
    IF clock_timestamp() > next_look THEN next_look := pg_temp.lightcone_give_way(); END IF;
    PERFORM pg_temp.lightcone_decide(number, ledger, xid_ledger, is_dry);
  END LOOP;
  IF NOT is_dry THEN RETURN true; END IF;
  outcomes := ARRAY(SELECT g FROM pg_temp.lightcone_groups g WHERE id = ANY(numbers));
  RAISE SQLSTATE 'LC003';
EXCEPTION
  WHEN SQLSTATE 'LC002' OR lock_not_available OR deadlock_detected THEN RETURN false;
  WHEN SQLSTATE 'LC003' THEN
    FOREACH outcome IN ARRAY outcomes LOOP
      UPDATE pg_temp.lightcone_groups SET state = outcome.state, reason = outcome.reason WHERE id = outcome.id;
    END LOOP;
    RETURN true;
END $$;
CREATE PROCEDURE pg_temp.lightcone_reapply(save uuid, is_dry boolean) LANGUAGE plpgsql AS $$
DECLARE
  ledger oid := pg_temp.lightcone_ledger(save, NOT is_dry);
  xid_ledger oid := CASE WHEN NOT is_dry THEN pg_temp.lightcone_ledger(md5(save::text)::uuid, true) END;
  locked_table text;
  numbers int[];
  is_decided boolean;
BEGIN
  IF NOT is_dry THEN PERFORM pg_temp.lightcone_share_ledgers(); END IF;
  PERFORM set_config('session_replication_role', 'replica', false), set_config('lock_timeout', '40ms', false),
    set_config('synchronous_commit', 'off', false), set_config('lightcone.is_dry', is_dry::text, false);
  FOR numbers IN SELECT array_agg(id ORDER BY id) FROM pg_temp.lightcone_groups WHERE state IS NULL
      GROUP BY CASE WHEN is_dry THEN family ELSE id END ORDER BY min(id) LOOP
    CALL pg_temp.lightcone_scan(locked_table);
    EXIT WHEN locked_table IS NOT NULL;
    FOR attempt IN 1..6 LOOP
      is_decided := pg_temp.lightcone_attempt(numbers, ledger, xid_ledger, is_dry);
      COMMIT;
      EXIT WHEN is_decided;
      PERFORM pg_sleep(0.02 * attempt);
    END LOOP;
    IF NOT is_decided THEN UPDATE pg_temp.lightcone_groups SET state = 'busy', reason = 'it gave way to the clients of the winner each time' WHERE id = ANY(numbers); END IF;
  END LOOP;
  UPDATE pg_temp.lightcone_groups SET state = 'busy', reason = format('a client of the winner keeps %s locked', locked_table) WHERE state IS NULL;
  RESET session_replication_role;
  RESET lock_timeout;
  RESET synchronous_commit;
  IF current_setting('synchronous_commit') = 'off' THEN SET synchronous_commit = local; END IF;
  IF NOT is_dry THEN PERFORM lo_put(ledger, 0, uuid_send(save)); END IF;
END $$;
INSERT INTO pg_temp.lightcone_own
  SELECT DISTINCT ('x' || encode(lo_get(ledger, start, 8), 'hex'))::bit(64)::bigint
  FROM pg_temp.lightcone_ledger(md5('436cce14-940b-4913-bdc0-e40497c0f95c'::text)::uuid, false) ledger, generate_series(16, length(lo_get(ledger)) - 1, 8) start;
INSERT INTO pg_temp.lightcone_scans VALUES ('public.events', E'SELECT unnest(ARRAY[''wrote 16390'', CASE WHEN length(CASE WHEN t."account" IS NOT NULL THEN concat(t."account") COLLATE "default" END) >= 8 THEN ''any '' || CASE WHEN t."account" IS NOT NULL THEN concat(t."account") COLLATE "default" END END, ''16390.account '' || CASE WHEN t."account" IS NOT NULL THEN concat(t."account") COLLATE "default" END, ''public.account '' || CASE WHEN t."account" IS NOT NULL THEN concat(t."account") COLLATE "default" END]) FROM ONLY "public"."events" t WHERE age(t.xmin) BETWEEN -10000000 AND age(''727''::xid) AND NOT EXISTS (SELECT FROM pg_temp.lightcone_own own WHERE own.id = t.xmin::text::bigint OFFSET 0) UNION SELECT unnest(ARRAY[''lost rows 16390'']) WHERE ((pg_stat_get_tuples_deleted(16390) <> 0 OR pg_temp.lightcone_find(''deleted 5/16390'') IS NOT NULL) OR pg_relation_filenode(16390) <> 16390) OR current_setting(''lightcone.statistics'') <> ''1798832304.196180 '' OR pg_temp.lightcone_find(''rekeyed 5/16390'') IS NOT NULL\n    OR false AND NOT pg_temp.lightcone_find(''read all WAL since the save'') IS NOT NULL AND (pg_stat_get_tuples_updated(16390) - pg_stat_get_tuples_hot_updated(16390) <> 0 OR pg_temp.lightcone_find(''reindexed 5/16390'') IS NOT NULL)', 'lost rows 16390');
INSERT INTO pg_temp.lightcone_scans VALUES ('public.t', E'SELECT unnest(ARRAY[''wrote 16385'']) FROM ONLY "public"."t" t WHERE age(t.xmin) BETWEEN -10000000 AND age(''727''::xid) AND NOT EXISTS (SELECT FROM pg_temp.lightcone_own own WHERE own.id = t.xmin::text::bigint OFFSET 0) UNION SELECT unnest(ARRAY[''lost rows 16385'']) WHERE ((pg_stat_get_tuples_deleted(16385) <> 0 OR pg_temp.lightcone_find(''deleted 5/16385'') IS NOT NULL) OR pg_relation_filenode(16385) <> 16385) OR current_setting(''lightcone.statistics'') <> ''1798832304.196180 '' OR pg_temp.lightcone_find(''rekeyed 5/16385'') IS NOT NULL\n    OR false AND NOT pg_temp.lightcone_find(''read all WAL since the save'') IS NOT NULL AND (pg_stat_get_tuples_updated(16385) - pg_stat_get_tuples_hot_updated(16385) <> 0 OR pg_temp.lightcone_find(''reindexed 5/16385'') IS NOT NULL)', 'lost rows 16385');
CREATE FUNCTION pg_temp.lightcone_write_1(text[], text[], xid, tid) RETURNS text LANGUAGE plpgsql AS $body$
#variable_conflict use_column
DECLARE lightcone_is_exact boolean; lightcone_is_winners boolean; lightcone_source text;
BEGIN
  IF $1 IS NULL THEN DELETE FROM ONLY "public"."events" t WHERE t."account" OPERATOR(pg_catalog.=) $2[1]::integer AND t."version" OPERATOR(pg_catalog.=) $2[2]::integer AND t.xmin = $3 AND ROW(t."account", t."version")::text = ROW($2[1], $2[2])::text;
  ELSIF $2 IS NULL THEN INSERT INTO "public"."events" AS t ("account", "version") OVERRIDING SYSTEM VALUE VALUES ($1[1]::integer, $1[2]::integer) RETURNING ROW(t."account", t."version")::text = ROW($1[1], $1[2])::text INTO lightcone_is_exact;
  ELSE UPDATE ONLY "public"."events" t SET "account" = $1[1]::integer, "version" = $1[2]::integer WHERE t."account" OPERATOR(pg_catalog.=) $2[1]::integer AND t."version" OPERATOR(pg_catalog.=) $2[2]::integer AND t.xmin = $3 AND ROW(t."account", t."version")::text = ROW($2[1], $2[2])::text RETURNING ROW(t."account", t."version")::text = ROW($1[1], $1[2])::text INTO lightcone_is_exact;
  END IF;
  IF NOT FOUND THEN RETURN 'the winner has changed or deleted a row since it was saved'; END IF;
  RETURN CASE WHEN NOT lightcone_is_exact THEN 'a row would not get its saved values' END;
END$body$;
CREATE FUNCTION pg_temp.lightcone_check_1(text[], text[], xid, tid) RETURNS text LANGUAGE plpgsql AS $body$
#variable_conflict use_column
DECLARE lightcone_is_exact boolean; lightcone_is_winners boolean; lightcone_source text;
BEGIN
  IF $2 IS NULL AND current_setting('lightcone.statistics') <> '1798832304.196180 '
  THEN RETURN 'the winner may have created and deleted the same row, because this server''s statistics do not reach back to the save'; END IF;
  IF $2 IS NULL AND (pg_stat_get_tuples_inserted(16390) <> 1 OR pg_temp.lightcone_find('inserted 5/16390') IS NOT NULL) AND ((pg_stat_get_tuples_deleted(16390) <> 0 OR pg_temp.lightcone_find('deleted 5/16390') IS NOT NULL) OR pg_relation_filenode(16390) <> 16390) THEN RETURN 'the winner may have created and deleted the same row'; END IF;
  IF $2 IS NULL AND (pg_stat_get_tuples_inserted(16390) <> 1 OR pg_temp.lightcone_find('inserted 5/16390') IS NOT NULL) AND (pg_stat_get_tuples_updated(16390) - pg_stat_get_tuples_hot_updated(16390) <> 0 OR pg_temp.lightcone_find('reindexed 5/16390') IS NOT NULL) THEN RETURN 'the winner may have created the same row and changed its unique value'; END IF;
  lightcone_source := pg_temp.lightcone_find(VARIADIC CASE WHEN $1 IS NOT NULL THEN ARRAY['16390.account ' || $1[1], 'public.account ' || $1[1], '16390.version ' || $1[2], 'public.version ' || $1[2], CASE WHEN left($1[2], 100000) ~ '\w{8}(?:-\w{4}){3}-\w{12}' THEN 'lost a UUID' END, CASE WHEN pg_temp.lightcone_find('migrated') IS NOT NULL THEN 'wrote 16390' END, 'lost rows 16390']::text[] END || CASE WHEN $2 IS NOT NULL THEN ARRAY['16390.account ' || $2[1], 'public.account ' || $2[1], 'child of 16390.account ' || $2[1], 'lost child of 16390.account', '16390.version ' || $2[2], 'public.version ' || $2[2], CASE WHEN left($2[2], 100000) ~ '\w{8}(?:-\w{4}){3}-\w{12}' THEN 'lost a UUID' END, CASE WHEN pg_temp.lightcone_find('migrated') IS NOT NULL THEN 'wrote 16390' END, 'lost rows 16390']::text[] END || pg_temp.lightcone_mentions($1 || $2));
  IF lightcone_source IS NOT NULL THEN RETURN 'the winner may have changed the same entity since the fork, in ' || lightcone_source; END IF;
  RETURN NULL;
END$body$;
INSERT INTO pg_temp.lightcone_tables (id, name, relation, definition_state, is_deferrable, triggers_off, triggers_on) VALUES (1, 'public.events', format('%I.%I', 'public', 'events'), '725bb69beb0a088d5b8df2deb5fd57f5', false, NULL, NULL);
CREATE FUNCTION pg_temp.lightcone_write(int, text[], text[], xid, tid) RETURNS text LANGUAGE plpgsql AS $$ BEGIN
  IF $1 = 1 THEN RETURN pg_temp.lightcone_write_1($2, $3, $4, $5); END IF;
END $$;
CREATE FUNCTION pg_temp.lightcone_check(int, text[], text[], xid, tid) RETURNS text LANGUAGE plpgsql AS $$ BEGIN
  IF $1 = 1 THEN RETURN pg_temp.lightcone_check_1($2, $3, $4, $5); END IF;
END $$;

-- The saved transactions. A change is: group, table, the new row, and the row that it replaces, with its xmin and, without a key, its ctid.
-- Table 1: public.events (account, version)

-- Group 1 of postgres: transaction 727, committed 2027-01-01 19:38:24 UTC.
INSERT INTO lightcone_groups VALUES (1, 1, 1, '{}', NULL, NULL);
INSERT INTO lightcone_changes VALUES
  (1, 1, ARRAY['82', '6']::text[], NULL, NULL, NULL);

-- Group 2 of postgres: transaction 728, committed 2027-01-01 19:38:24 UTC.
INSERT INTO lightcone_groups VALUES (2, 2, 1, '{}', NULL, NULL);
INSERT INTO lightcone_changes VALUES
  (2, 1, ARRAY['71', '3']::text[], NULL, NULL, NULL);

-- The statistics must show what other sessions have just deleted.
DO $$ BEGIN PERFORM pg_sleep(CASE WHEN count(*) > 1 THEN 11 ELSE 0.5 END) FROM pg_stat_activity WHERE datname = current_database(); END $$;
ANALYZE lightcone_groups, lightcone_changes;
CALL pg_temp.lightcone_reapply('436cce14-940b-4913-bdc0-e40497c0f95c', false);
DO $$ DECLARE one record; BEGIN
  FOR one IN SELECT * FROM pg_temp.lightcone_groups WHERE reason IS NOT NULL ORDER BY id LOOP
    RAISE WARNING 'group % was not put back: %', one.id, one.reason;
  END LOOP;
END $$;
SELECT state, count(*) AS groups FROM lightcone_groups GROUP BY state ORDER BY state;
DISCARD TEMP;
