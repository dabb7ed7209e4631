-- Writes that only the losing side of a split brain had, and that conflicted with nothing when they were saved.
-- Review them, delete those that you do not want, and run this file once, as a superuser, on the primary:
--   psql -X -q -v ON_ERROR_STOP=1 -d DATABASE -f FILE
-- Triggers do not fire, because the rows that they wrote are here too. If an insert fails, nothing is applied.
-- A change marked PARTIAL is half of a transaction, such as one side of a transfer: decide on it first.
-- An update or deletion is skipped, with a warning, if its row has changed since it was saved.
BEGIN;
SET LOCAL client_encoding = 'UTF8';
SET LOCAL search_path = 'pg_catalog';
SET LOCAL DateStyle = 'ISO, YMD';
SET LOCAL IntervalStyle = 'postgres';
SET LOCAL TimeZone = 'UTC';
SET LOCAL extra_float_digits = '3';
SET LOCAL bytea_output = 'hex';
SET LOCAL lc_monetary = 'C';
SET LOCAL xmloption = 'content';
SET LOCAL array_nulls = 'on';
SET LOCAL quote_all_identifiers = 'off';
SET LOCAL standard_conforming_strings = 'on';
SET LOCAL row_security = 'off';
SET LOCAL session_replication_role = replica;
DO 'BEGIN IF current_database() <> ''postgres'' THEN RAISE EXCEPTION ''this file is for the database %'', ''postgres''; END IF; END';
CREATE TEMP TABLE skipped (change bigint) ON COMMIT DROP;


INSERT INTO "public"."users" ("id", "name") OVERRIDING SYSTEM VALUE VALUES ('1', 'only on the loser');

DO $$ BEGIN
  IF EXISTS (TABLE pg_temp.skipped) THEN
    RAISE WARNING 'skipped, because their rows have changed since: changes %', (SELECT string_agg(change::text, ', ') FROM pg_temp.skipped);
  END IF;
END $$;
COMMIT;
