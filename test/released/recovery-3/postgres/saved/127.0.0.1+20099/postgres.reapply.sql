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
  WHILE NOT pg_try_advisory_lock(('x' || left(md5('9a0bcb7a-903a-43f4-b8eb-a04dd7fea8a5'), 16))::bit(64)::bigint) LOOP PERFORM pg_sleep(0.1); END LOOP;
END$body$;
CREATE TEMP TABLE lightcone_tables (id int PRIMARY KEY, name text, obstacle text, relation text, definition_state text,
  is_deferrable boolean, triggers_off text, triggers_on text);
CREATE TEMP TABLE lightcone_groups (id int PRIMARY KEY, family int, writes bigint, needs int[], state text, reason text);
CREATE TEMP TABLE lightcone_changes (group_id int, table_id int, new_row text[], old_row text[], old_version xid, old_place tid,
  id bigserial);
CREATE INDEX ON lightcone_changes (group_id, id);
CREATE TEMP TABLE lightcone_taken (table_id int, numbering int, value text COLLATE "C", scope text COLLATE "C", is_put_back boolean,
  PRIMARY KEY (table_id, numbering, value, scope));
CREATE TEMP TABLE lightcone_scans (table_id int PRIMARY KEY, statements text, due timestamptz);
CREATE FUNCTION pg_temp.lightcone_scan(tables int[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE scan record; began timestamptz;
BEGIN
  FOR scan IN SELECT * FROM pg_temp.lightcone_scans WHERE table_id = ANY(tables) AND due <= clock_timestamp() LOOP
    began := clock_timestamp();
    BEGIN EXECUTE scan.statements;
    EXCEPTION WHEN undefined_table OR undefined_column OR undefined_function OR invalid_schema_name THEN NULL;
    END;
    UPDATE pg_temp.lightcone_scans SET due = clock_timestamp() + (clock_timestamp() - began) WHERE table_id = scan.table_id;
  END LOOP;
END $$;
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
CREATE FUNCTION pg_temp.lightcone_put_back(number int) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  next_look timestamptz := clock_timestamp() + interval '15ms';
  used pg_temp.lightcone_tables[] := ARRAY(SELECT t FROM pg_temp.lightcone_tables t
    WHERE id IN (SELECT table_id FROM pg_temp.lightcone_changes WHERE group_id = number) ORDER BY id);
  one pg_temp.lightcone_tables;
  with_deferrable oid[];
  change record;
  table_number int;
  problem text;
BEGIN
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
  RETURN NULL;
EXCEPTION
  WHEN insufficient_privilege OR lock_not_available THEN RAISE;
  WHEN SQLSTATE 'LC001' OR integrity_constraint_violation OR data_exception OR syntax_error_or_access_rule_violation OR plpgsql_error
      OR invalid_schema_name OR feature_not_supported OR program_limit_exceeded OR object_not_in_prerequisite_state THEN
    RETURN (SELECT name FROM pg_temp.lightcone_tables WHERE id = table_number) || ': ' || SQLERRM
      || CASE WHEN SQLSTATE IN ('42883', '42P01', '42704') THEN ' (if a function needs its schema, use ALTER FUNCTION ... SET search_path)' ELSE '' END;
END $$;
CREATE FUNCTION pg_temp.lightcone_decide(number int, ledger oid, is_dry boolean) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  own pg_temp.lightcone_groups := (SELECT g FROM pg_temp.lightcone_groups g WHERE id = number);
  missing record;
BEGIN
  SELECT needed, state INTO missing FROM unnest(own.needs) needed, LATERAL (SELECT (SELECT state FROM pg_temp.lightcone_groups WHERE id = needed)) s
    WHERE state IS NULL OR state NOT IN ('applied', 'earlier') ORDER BY state IS NOT DISTINCT FROM 'busy' LIMIT 1;
  IF lo_get(ledger, 16 + number, 1) = decode('01', 'hex') THEN
    own.state := 'earlier';
  ELSIF missing.needed IS NOT NULL THEN
    own.state := coalesce(missing.state, 'skipped');
    own.reason := format('it needs group %s, which was not put back', missing.needed);
  ELSE
    IF NOT is_dry THEN
      PERFORM pg_temp.lightcone_scan(ARRAY(SELECT DISTINCT table_id FROM pg_temp.lightcone_changes WHERE group_id = number));
    END IF;
    own.reason := CASE WHEN own.writes = (SELECT count(*) FROM pg_temp.lightcone_changes WHERE group_id = number)
      THEN pg_temp.lightcone_put_back(number) ELSE 'some of its rows are missing from the file' END;
    own.state := CASE WHEN own.reason IS NULL THEN 'applied' ELSE 'skipped' END;
    IF own.reason IS NULL AND NOT is_dry THEN PERFORM lo_put(ledger, 16 + number, decode('01', 'hex')); END IF;
  END IF;
  UPDATE pg_temp.lightcone_groups SET state = own.state, reason = own.reason WHERE id = number;
END $$;
CREATE FUNCTION pg_temp.lightcone_attempt(numbers int[], ledger oid, is_dry boolean) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
  next_look timestamptz := clock_timestamp() + interval '15ms';
  number int;
  outcomes pg_temp.lightcone_groups[];
  outcome pg_temp.lightcone_groups;
BEGIN
  FOREACH number IN ARRAY numbers LOOP
    IF clock_timestamp() > next_look THEN next_look := pg_temp.lightcone_give_way(); END IF;
    PERFORM pg_temp.lightcone_decide(number, ledger, is_dry);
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
  numbers int[];
  is_decided boolean;
BEGIN
  IF NOT is_dry THEN PERFORM pg_temp.lightcone_share_ledgers(); END IF;
  PERFORM set_config('session_replication_role', 'replica', false), set_config('lock_timeout', '40ms', false),
    set_config('synchronous_commit', 'off', false), set_config('lightcone.is_dry', is_dry::text, false);
  FOR numbers IN SELECT array_agg(id ORDER BY id) FROM pg_temp.lightcone_groups WHERE state IS NULL
      GROUP BY CASE WHEN is_dry THEN family ELSE id END ORDER BY min(id) LOOP
    FOR attempt IN 1..6 LOOP
      is_decided := pg_temp.lightcone_attempt(numbers, ledger, is_dry);
      COMMIT;
      EXIT WHEN is_decided;
      PERFORM pg_sleep(0.02 * attempt);
    END LOOP;
    IF NOT is_decided THEN UPDATE pg_temp.lightcone_groups SET state = 'busy', reason = 'it gave way to the clients of the winner each time' WHERE id = ANY(numbers); END IF;
  END LOOP;
  RESET session_replication_role;
  RESET lock_timeout;
  RESET synchronous_commit;
  IF current_setting('synchronous_commit') = 'off' THEN SET synchronous_commit = local; END IF;
  IF NOT is_dry THEN PERFORM lo_put(ledger, 0, uuid_send(save)); END IF;
END $$;
CREATE FUNCTION pg_temp.lightcone_write_1(text[], text[], xid, tid) RETURNS text LANGUAGE plpgsql AS $body$
#variable_conflict use_column
DECLARE lightcone_is_exact boolean;
BEGIN
  IF $1 IS NULL THEN DELETE FROM ONLY "public"."notes" t WHERE t.ctid = $4 AND pg_relation_filenode(t.tableoid) = 16390 AND t.xmin = $3 AND ROW(t."id")::text = ROW($2[1])::text;
  ELSIF $2 IS NULL THEN INSERT INTO "public"."notes" AS t ("id") OVERRIDING SYSTEM VALUE VALUES ($1[1]::integer) RETURNING ROW(t."id")::text = ROW($1[1])::text INTO lightcone_is_exact;
  ELSE UPDATE ONLY "public"."notes" t SET "id" = $1[1]::integer WHERE t.ctid = $4 AND pg_relation_filenode(t.tableoid) = 16390 AND t.xmin = $3 AND ROW(t."id")::text = ROW($2[1])::text RETURNING ROW(t."id")::text = ROW($1[1])::text INTO lightcone_is_exact;
  END IF;
  IF NOT FOUND THEN RETURN 'the winner has changed or deleted a row since it was saved'; END IF;
  RETURN CASE WHEN NOT lightcone_is_exact THEN 'a row would not get its saved values' END;
END$body$;
CREATE FUNCTION pg_temp.lightcone_check_1(text[], text[], xid, tid) RETURNS text LANGUAGE plpgsql AS $body$
#variable_conflict use_column
DECLARE lightcone_is_exact boolean;
BEGIN
  IF $2 IS NULL AND current_setting('lightcone.statistics') <> '1798643689.279560 '
  THEN RETURN 'the winner may have created and deleted the same row, because this server''s statistics do not reach back to the save'; END IF;
  IF $2 IS NULL AND pg_stat_get_tuples_inserted(16390) <> 0 AND (pg_stat_get_tuples_deleted(16390) <> 0 OR pg_relation_filenode(16390) <> 16390) THEN RETURN 'the winner may have created and deleted the same row'; END IF;
  IF $2 IS NULL AND false THEN RETURN 'the winner may have created the same row and changed its unique value'; END IF;
  RETURN NULL;
END$body$;
INSERT INTO pg_temp.lightcone_tables (id, name, relation, definition_state, is_deferrable, triggers_off, triggers_on) VALUES (1, 'public.notes', format('%I.%I', 'public', 'notes'), '4487d49495daeeb351efdfcacecc80fc', false, NULL, NULL);
CREATE FUNCTION pg_temp.lightcone_write_2(text[], text[], xid, tid) RETURNS text LANGUAGE plpgsql AS $body$
#variable_conflict use_column
DECLARE lightcone_is_exact boolean;
BEGIN
  IF $1 IS NULL THEN DELETE FROM ONLY "public"."orders" t WHERE t."id" OPERATOR(pg_catalog.=) $2[1]::integer AND t.xmin = $3 AND ROW(t."id", t."customer")::text = ROW($2[1], $2[2])::text;
  ELSIF $2 IS NULL THEN INSERT INTO "public"."orders" AS t ("id", "customer") OVERRIDING SYSTEM VALUE VALUES ($1[1]::integer, $1[2]::"char") RETURNING ROW(t."id", t."customer")::text = ROW($1[1], $1[2])::text INTO lightcone_is_exact;
  ELSE UPDATE ONLY "public"."orders" t SET "id" = $1[1]::integer, "customer" = $1[2]::"char" WHERE t."id" OPERATOR(pg_catalog.=) $2[1]::integer AND t.xmin = $3 AND ROW(t."id", t."customer")::text = ROW($2[1], $2[2])::text RETURNING ROW(t."id", t."customer")::text = ROW($1[1], $1[2])::text INTO lightcone_is_exact;
  END IF;
  IF NOT FOUND THEN RETURN 'the winner has changed or deleted a row since it was saved'; END IF;
  RETURN CASE WHEN NOT lightcone_is_exact THEN 'a row would not get its saved values' END;
END$body$;
CREATE FUNCTION pg_temp.lightcone_check_2(text[], text[], xid, tid) RETURNS text LANGUAGE plpgsql AS $body$
#variable_conflict use_column
DECLARE lightcone_is_exact boolean;
BEGIN
  IF $2 IS NULL AND current_setting('lightcone.statistics') <> '1798643689.279560 '
  THEN RETURN 'the winner may have created and deleted the same row, because this server''s statistics do not reach back to the save'; END IF;
  IF $2 IS NULL AND pg_stat_get_tuples_inserted(16393) <> 1 AND (pg_stat_get_tuples_deleted(16393) <> 0 OR pg_relation_filenode(16393) <> 16393) THEN RETURN 'the winner may have created and deleted the same row'; END IF;
  IF $2 IS NULL AND pg_stat_get_tuples_inserted(16393) <> 1
    AND pg_stat_get_tuples_updated(16393) - pg_stat_get_tuples_hot_updated(16393) <> 0 THEN RETURN 'the winner may have created the same row and changed its unique value'; END IF;
  RETURN NULL;
END$body$;
INSERT INTO pg_temp.lightcone_tables (id, name, relation, definition_state, is_deferrable, triggers_off, triggers_on) VALUES (2, 'public.orders', format('%I.%I', 'public', 'orders'), 'c18df54c320dad8ec53ffdb91c6433d1', false, NULL, NULL);
CREATE FUNCTION pg_temp.lightcone_write_3(text[], text[], xid, tid) RETURNS text LANGUAGE plpgsql AS $body$
#variable_conflict use_column
DECLARE lightcone_is_exact boolean;
BEGIN
  IF $1 IS NULL THEN DELETE FROM ONLY "public"."payments" t WHERE t.ctid = $4 AND pg_relation_filenode(t.tableoid) = 16396 AND t.xmin = $3 AND ROW(t."order_id", t."payer")::text = ROW($2[1], $2[2])::text;
  ELSIF $2 IS NULL THEN INSERT INTO "public"."payments" AS t ("order_id", "payer") OVERRIDING SYSTEM VALUE VALUES ($1[1]::integer, $1[2]::"char") RETURNING ROW(t."order_id", t."payer")::text = ROW($1[1], $1[2])::text INTO lightcone_is_exact;
  ELSE UPDATE ONLY "public"."payments" t SET "order_id" = $1[1]::integer, "payer" = $1[2]::"char" WHERE t.ctid = $4 AND pg_relation_filenode(t.tableoid) = 16396 AND t.xmin = $3 AND ROW(t."order_id", t."payer")::text = ROW($2[1], $2[2])::text RETURNING ROW(t."order_id", t."payer")::text = ROW($1[1], $1[2])::text INTO lightcone_is_exact;
  END IF;
  IF NOT FOUND THEN RETURN 'the winner has changed or deleted a row since it was saved'; END IF;
  RETURN CASE WHEN NOT lightcone_is_exact THEN 'a row would not get its saved values' END;
END$body$;
CREATE FUNCTION pg_temp.lightcone_check_3(text[], text[], xid, tid) RETURNS text LANGUAGE plpgsql AS $body$
#variable_conflict use_column
DECLARE lightcone_is_exact boolean;
BEGIN
  IF $2 IS NULL AND current_setting('lightcone.statistics') <> '1798643689.279560 '
  THEN RETURN 'the winner may have created and deleted the same row, because this server''s statistics do not reach back to the save'; END IF;
  IF $2 IS NULL AND pg_stat_get_tuples_inserted(16396) <> 0 AND (pg_stat_get_tuples_deleted(16396) <> 0 OR pg_relation_filenode(16396) <> 16396) THEN RETURN 'the winner may have created and deleted the same row'; END IF;
  IF $2 IS NULL AND false THEN RETURN 'the winner may have created the same row and changed its unique value'; END IF;
  IF ARRAY[$1[1]] IS DISTINCT FROM ARRAY[$2[1]] THEN
    INSERT INTO pg_temp.lightcone_taken VALUES (3, 0, left(concat($1[1]) COLLATE "C", 400), left(concat($1[1]) COLLATE "C", 0), true) ON CONFLICT DO NOTHING;
    IF NOT FOUND THEN
      PERFORM FROM pg_temp.lightcone_taken WHERE (table_id, numbering, value, scope) = (3, 0, left(concat($1[1]) COLLATE "C", 400), left(concat($1[1]) COLLATE "C", 0)) AND NOT is_put_back;
      IF FOUND THEN RETURN 'a row contains a number that both sides gave out'; END IF;
    END IF;
  END IF;
  RETURN NULL;
END$body$;
INSERT INTO pg_temp.lightcone_scans VALUES (3, 'INSERT INTO pg_temp.lightcone_taken SELECT 3, 0, left(concat(t."order_id") COLLATE "C", 400), left(concat(t."order_id") COLLATE "C", 0), false FROM ONLY "public"."payments" t WHERE t."order_id" BETWEEN 11 AND 12 ON CONFLICT DO NOTHING;', '-infinity');
DO $$ BEGIN PERFORM pg_temp.lightcone_scan(ARRAY[3]); END $$;
INSERT INTO pg_temp.lightcone_tables (id, name, relation, definition_state, is_deferrable, triggers_off, triggers_on) VALUES (3, 'public.payments', format('%I.%I', 'public', 'payments'), 'b8062f6bdead9125a1360b6119736c6c', false, NULL, NULL);
CREATE FUNCTION pg_temp.lightcone_write_4(text[], text[], xid, tid) RETURNS text LANGUAGE plpgsql AS $body$
#variable_conflict use_column
DECLARE lightcone_is_exact boolean;
BEGIN
  IF $1 IS NULL THEN DELETE FROM ONLY "public"."tickets" t WHERE t.ctid = $4 AND pg_relation_filenode(t.tableoid) = 16399 AND t.xmin = $3 AND ROW(t."holder", t."number")::text = ROW($2[1], $2[2])::text;
  ELSIF $2 IS NULL THEN INSERT INTO "public"."tickets" AS t ("holder", "number") OVERRIDING SYSTEM VALUE VALUES ($1[1]::"char", $1[2]::integer) RETURNING ROW(t."holder", t."number")::text = ROW($1[1], $1[2])::text INTO lightcone_is_exact;
  ELSE UPDATE ONLY "public"."tickets" t SET "holder" = $1[1]::"char", "number" = $1[2]::integer WHERE t.ctid = $4 AND pg_relation_filenode(t.tableoid) = 16399 AND t.xmin = $3 AND ROW(t."holder", t."number")::text = ROW($2[1], $2[2])::text RETURNING ROW(t."holder", t."number")::text = ROW($1[1], $1[2])::text INTO lightcone_is_exact;
  END IF;
  IF NOT FOUND THEN RETURN 'the winner has changed or deleted a row since it was saved'; END IF;
  RETURN CASE WHEN NOT lightcone_is_exact THEN 'a row would not get its saved values' END;
END$body$;
CREATE FUNCTION pg_temp.lightcone_check_4(text[], text[], xid, tid) RETURNS text LANGUAGE plpgsql AS $body$
#variable_conflict use_column
DECLARE lightcone_is_exact boolean;
BEGIN
  IF $2 IS NULL AND current_setting('lightcone.statistics') <> '1798643689.279560 '
  THEN RETURN 'the winner may have created and deleted the same row, because this server''s statistics do not reach back to the save'; END IF;
  IF $2 IS NULL AND pg_stat_get_tuples_inserted(16399) <> 0 AND (pg_stat_get_tuples_deleted(16399) <> 0 OR pg_relation_filenode(16399) <> 16399) THEN RETURN 'the winner may have created and deleted the same row'; END IF;
  IF $2 IS NULL AND false THEN RETURN 'the winner may have created the same row and changed its unique value'; END IF;
  RETURN NULL;
END$body$;
INSERT INTO pg_temp.lightcone_tables (id, name, relation, definition_state, is_deferrable, triggers_off, triggers_on) VALUES (4, 'public.tickets', format('%I.%I', 'public', 'tickets'), 'ccbde6b25534992c0e56b8109ada1f58', false, NULL, NULL);
CREATE FUNCTION pg_temp.lightcone_write(int, text[], text[], xid, tid) RETURNS text LANGUAGE plpgsql AS $$ BEGIN
  IF $1 = 1 THEN RETURN pg_temp.lightcone_write_1($2, $3, $4, $5); END IF;
  IF $1 = 2 THEN RETURN pg_temp.lightcone_write_2($2, $3, $4, $5); END IF;
  IF $1 = 3 THEN RETURN pg_temp.lightcone_write_3($2, $3, $4, $5); END IF;
  IF $1 = 4 THEN RETURN pg_temp.lightcone_write_4($2, $3, $4, $5); END IF;
END $$;
CREATE FUNCTION pg_temp.lightcone_check(int, text[], text[], xid, tid) RETURNS text LANGUAGE plpgsql AS $$ BEGIN
  IF $1 = 1 THEN RETURN pg_temp.lightcone_check_1($2, $3, $4, $5); END IF;
  IF $1 = 2 THEN RETURN pg_temp.lightcone_check_2($2, $3, $4, $5); END IF;
  IF $1 = 3 THEN RETURN pg_temp.lightcone_check_3($2, $3, $4, $5); END IF;
  IF $1 = 4 THEN RETURN pg_temp.lightcone_check_4($2, $3, $4, $5); END IF;
END $$;

-- The saved transactions. A change is: group, table, the new row, and the row that it replaces, with its xmin and, without a key, its ctid.
-- Table 1: public.notes (id)
-- Table 2: public.orders (id, customer)
-- Table 3: public.payments (order_id, payer)
-- Table 4: public.tickets (holder, number)

-- Group 1 of postgres: transaction 726, committed 2026-12-30 15:14:49 UTC.
INSERT INTO lightcone_groups VALUES (1, 1, 1, '{}');
INSERT INTO lightcone_changes VALUES
  (1, 1, ARRAY['500']::text[], NULL, NULL, NULL);

-- Group 2 of postgres: transaction 727, committed 2026-12-30 15:14:49 UTC. It is left out: public.orders: both sides inserted this key.

-- Group 3 of postgres: transaction 728, committed 2026-12-30 15:14:49 UTC. It is left out: public.payments: a row contains a number that both sides gave out.

-- Group 4 of postgres: transaction 729, committed 2026-12-30 15:14:49 UTC.
INSERT INTO lightcone_groups VALUES (4, 4, 1, '{}');
INSERT INTO lightcone_changes VALUES
  (4, 2, ARRAY['12', 'a']::text[], NULL, NULL, NULL);

-- Group 5 of postgres: transaction 730, committed 2026-12-30 15:14:49 UTC.
INSERT INTO lightcone_groups VALUES (5, 4, 1, '{4}');
INSERT INTO lightcone_changes VALUES
  (5, 3, ARRAY['12', 'a']::text[], NULL, NULL, NULL);

-- Group 6 of postgres: transaction 731, committed 2026-12-30 15:14:49 UTC. It is left out: public.tickets: a row contains a number that both sides gave out.

DO $body$DECLARE wanted numeric := '12'; own record; behind numeric; BEGIN
  SELECT seqrelid::regclass AS name, seqincrement AS step INTO own FROM pg_sequence
    WHERE seqrelid = '16402' AND NOT seqcycle AND (seqincrement < 0) = false AND wanted BETWEEN seqmin AND seqmax
      AND wanted <> CASE WHEN seqincrement > 0 THEN seqmax ELSE seqmin END;
  IF NOT FOUND THEN RETURN; END IF;
  EXECUTE format('SELECT ceil(($1 - last_value) / $2) + (NOT is_called)::int FROM %s', own.name) INTO behind USING wanted, own.step;
  IF behind > 20000 THEN PERFORM setval(own.name, wanted::bigint);
  ELSE PERFORM nextval(own.name) FROM generate_series(1, behind);
  END IF;
END$body$;
DO $body$DECLARE wanted numeric := '7001'; own record; behind numeric; BEGIN
  SELECT seqrelid::regclass AS name, seqincrement AS step INTO own FROM pg_sequence
    WHERE seqrelid = '16405' AND NOT seqcycle AND (seqincrement < 0) = false AND wanted BETWEEN seqmin AND seqmax
      AND wanted <> CASE WHEN seqincrement > 0 THEN seqmax ELSE seqmin END;
  IF NOT FOUND THEN RETURN; END IF;
  EXECUTE format('SELECT ceil(($1 - last_value) / $2) + (NOT is_called)::int FROM %s', own.name) INTO behind USING wanted, own.step;
  IF behind > 20000 THEN PERFORM setval(own.name, wanted::bigint);
  ELSE PERFORM nextval(own.name) FROM generate_series(1, behind);
  END IF;
END$body$;
ANALYZE lightcone_groups, lightcone_changes;
CALL pg_temp.lightcone_reapply('9a0bcb7a-903a-43f4-b8eb-a04dd7fea8a5', false);
DO $$ DECLARE one record; BEGIN
  FOR one IN SELECT * FROM pg_temp.lightcone_groups WHERE reason IS NOT NULL ORDER BY id LOOP
    RAISE WARNING 'group % was not put back: %', one.id, one.reason;
  END LOOP;
END $$;
SELECT state, count(*) AS groups FROM lightcone_groups GROUP BY state ORDER BY state;
DISCARD TEMP;
