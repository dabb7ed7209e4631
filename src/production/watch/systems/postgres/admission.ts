/**
 * Whether a PostgreSQL server admits anybody, or anybody but the watcher, asked in a session that is still open. The first
 * matching line of `pg_hba.conf` decides, so a line admits a role unless an earlier `reject` covers that line. A pattern or host name
 * that cannot be evaluated here counts as admitting.
 */
import { type PostgresQuery, readCommitted } from '../../../../clusters/adapters/index.ts';

const isLoopback = (address: string): string => `(${address} <<= '127.0.0.0/8' OR ${address} = '::1')`;

const namesRole = (rule: string): string => `EXISTS (SELECT FROM unnest(${rule}.user_name) name WHERE name IN ('all', login.rolname::text)
  OR left(name, 1) = '+' AND NOT login.rolsuper AND pg_has_role(login.oid, to_regrole(quote_ident(substr(name, 2)))::oid, 'MEMBER'))`;

/** Nearly every file keeps lines for the server's own host. These count only while a client is connected in that way. */
const IS_USABLE = `CASE WHEN allowing.type = 'local' THEN EXISTS (SELECT FROM clients WHERE client_port = -1 AND NOT rolsuper)
  WHEN ${isLoopback('allowing.ip')} THEN EXISTS (SELECT FROM clients WHERE ${isLoopback('client_addr')} AND family(client_addr) = family(allowing.ip))
  ELSE true END`;

const COVERS_ADDRESS = `CASE WHEN rejecting.type = 'local' OR rejecting.address = 'all' THEN true
  WHEN family(rejecting.ip) = family(allowing.ip)
    THEN rejecting.mask <= allowing.mask AND (allowing.ip & rejecting.mask) = (rejecting.ip & rejecting.mask)
  WHEN allowing.ip IS NULL AND family(rejecting.ip) = family(inet_client_addr()) THEN rejecting.mask IN ('0.0.0.0', '::')
  ELSE rejecting.address = allowing.address END`;

/** The server does not load a file with an invalid line, so such a file proves nothing. */
const admitsNone = (
  counts: string,
): string => `WITH rules AS (SELECT row_number() OVER () AS place, type, database, user_name, address, auth_method,
    CASE WHEN netmask IS NOT NULL THEN address::inet END AS ip, netmask::inet AS mask FROM pg_hba_file_rules()),
  clients AS (SELECT client_addr, client_port, rolsuper FROM pg_stat_activity JOIN pg_roles ON pg_roles.oid = usesysid
    WHERE backend_type = 'client backend')
SELECT NOT EXISTS (SELECT FROM rules WHERE type IS NULL) AND NOT EXISTS (
  SELECT FROM rules allowing, unnest(allowing.database) db, pg_roles login
  WHERE allowing.auth_method <> 'reject' AND db <> 'replication' AND login.rolcanlogin AND ${counts}
    AND (allowing.type <> 'hostssl' OR current_setting('ssl')::bool)
    AND (${namesRole('allowing')} OR EXISTS (SELECT FROM unnest(allowing.user_name) name WHERE left(name, 1) = '/'))
    AND NOT EXISTS (SELECT FROM rules rejecting WHERE rejecting.place < allowing.place AND rejecting.auth_method = 'reject'
      AND (rejecting.type = allowing.type OR allowing.type <> 'local'
        AND (rejecting.type = 'host' OR rejecting.type = 'hostnossl' AND NOT current_setting('ssl')::bool))
      AND rejecting.database && ARRAY['all', db] AND ${namesRole('rejecting')} AND ${COVERS_ADDRESS}))`;

/** The planner overestimates these queries, and compiling one would take longer than a poll. */
const NO_JIT = 'SET LOCAL jit = off;';

/** Whether applications may use the watcher's role. Of another database, only the fact that the role has tables or grants there is visible. */
const IS_APPLICATION_ROLE = `(EXISTS (SELECT FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
    WHERE relkind IN ('r', 'p', 'v') AND nspname !~ '^(pg_|lightcone$)' AND relname <> 'cluster_status'
      AND has_table_privilege(pg_class.oid, 'INSERT, UPDATE, DELETE'))
  OR EXISTS (SELECT FROM pg_shdepend JOIN pg_database ON pg_database.oid = dbid WHERE datname <> current_database()
    AND classid = 'pg_class'::regclass AND refclassid = 'pg_authid'::regclass AND pg_has_role(refobjid, 'MEMBER')))`;

/** No refusal backs this verdict, so a local line for an ordinary role counts even while no client uses it. */
export const ADMITS_ONLY_WATCHER = `${NO_JIT} ${admitsNone(`login.rolname <> current_user AND (NOT login.rolsuper OR ${IS_USABLE})`)}
  AND NOT ${IS_APPLICATION_ROLE}`;

const MAY_READ_RULES = "SELECT has_function_privilege('pg_hba_file_rules()', 'EXECUTE')";

/** `hidden`: the watcher may not read the rules. */
export type Admission = 'nobody' | 'somebody' | 'hidden';

/** Throws what `read` throws. */
export async function readAdmission(read: PostgresQuery): Promise<Admission> {
  const holds = async (query: string): Promise<boolean> => (await read(readCommitted(query)))[0]?.[0] === 't';
  if (!(await holds(MAY_READ_RULES))) return 'hidden';
  return (await holds(`${NO_JIT} ${admitsNone(IS_USABLE)}`)) ? 'nobody' : 'somebody';
}
