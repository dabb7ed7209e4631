/**
 * Statements that put a block of rules in front of a server's `pg_hba.conf`, or take it away. The server's own lines stay in the file
 * and never leave its host, because they may hold the password of an LDAP server. A copy without the block stays beside the file.
 */
import { FENCE_DATABASE } from '../../watch/index.ts';
import { RESCUER } from './server.ts';

const BEGIN = '# lightcone recover: begin';
const END = '# lightcone recover: end';
/** It follows the server's own lines, and shows that they are complete. */
const LAST = '# lightcone recover: last line';

/** In this format, a line is written as it is. An empty one must be NULL, or it would be quoted. */
const write = (text: string, path: string): string =>
  `EXECUTE format('COPY (SELECT nullif(line, '''') FROM unnest(string_to_array(%L, chr(10))) line) TO %L (FORMAT csv, DELIMITER %L, QUOTE %L)',
    ${text}, ${path}, chr(1), chr(2));`;

/** COPY makes a new file readable by everyone. A server without a shell, such as one on Windows, cannot change that. */
const KEEP_PRIVATE = `BEGIN
    EXECUTE format('COPY (SELECT WHERE false) TO PROGRAM %L', 'chmod 600 ' || chr(39) || replace(path, chr(39), concat(chr(39), chr(92), chr(39), chr(39))) || '.lightcone' || chr(39));
  EXCEPTION WHEN external_routine_exception THEN NULL; END;`;

/**
 * `lines` is a query for the rules. COPY cannot replace a file atomically, so the copy is written first, and a failed write is taken
 * back. If that fails too, the file lacks its last line and is a part of the copy, from which the next run restores it.
 */
export const withRules = (lines: string): readonly string[] => [
  `DO $rules$ DECLARE
  path text := current_setting('hba_file');
  whole text := replace(pg_read_file(path), chr(13), '');
  own text := rtrim(regexp_replace(regexp_replace(replace(whole, '${LAST}' || chr(10), ''), '${BEGIN}.*${END}.?', ''), '${BEGIN}.*', ''), chr(10));
  kept text := rtrim(pg_read_file(path || '.lightcone', 0, 1 << 26, true), chr(10));
  rules text := (SELECT string_agg(line, chr(10)) FROM (${lines}) rules(line));
  has_block boolean := strpos(whole, '${BEGIN}') > 0;
BEGIN
  IF (whole = '' OR has_block AND strpos(whole, '${LAST}') = 0) AND starts_with(kept || chr(10) || '${LAST}', own) THEN
    own := kept;
  END IF;
  IF own = '' THEN RAISE EXCEPTION '% is empty: restore it', path; END IF;
  IF rules IS NULL AND NOT has_block AND whole <> '' THEN RETURN; END IF;
  IF own IS DISTINCT FROM kept THEN ${write('own', "path || '.lightcone'")} END IF;
  ${KEEP_PRIVATE}
  BEGIN
    ${write(`coalesce('${BEGIN}' || chr(10) || rules || chr(10) || '${END}' || chr(10) || own || chr(10) || '${LAST}', own)`, 'path')}
  EXCEPTION WHEN disk_full THEN
    ${write('own', 'path')}
    RAISE;
  END;
END $rules$`,
  'SELECT pg_reload_conf()',
];

export const withoutRules: readonly string[] = withRules('SELECT NULL::text');

/** A name with a line break cannot be written in the file. The fence's settings still hold for it. */
const rejections = (names: string, rule: string): string =>
  `SELECT format(form, '"' || replace(name, '"', '""') || '"') FROM (${names}) names(name),
    (VALUES ('local ${rule} reject'), ('host ${rule} all reject')) forms(form) WHERE name !~ '[[:cntrl:]]'`;

/** No role, not even a superuser, reaches a database of the applications. Only the rescuer does. */
export const closedDatabases = `SELECT CASE WHEN ssl THEN 'hostssl' ELSE 'host' END || ' all ${RESCUER} all scram-sha-256'
    FROM pg_stat_ssl WHERE pid = pg_backend_pid()
  UNION ALL ${rejections(`SELECT datname::text FROM pg_database WHERE datallowconn AND datname <> '${FENCE_DATABASE}'`, '%s all')}`;

/** No role that meets the condition on `pg_roles` reaches any database. */
export const closedRoles = (condition: string): string =>
  rejections(`SELECT rolname::text FROM pg_roles WHERE rolcanlogin AND ${condition}`, 'all %s');
