/** What a person should know of the servers before `--apply`, and what would make it fail. It only reads. */
import { FENCE_DATABASE } from '../../watch/index.ts';
import { installationOf } from './installation.ts';
import type { Patroni } from './patroni.ts';
import { IS_SUPERUSER, type Server } from './server.ts';
import { isRefusal, withSession } from './session.ts';

export interface Findings {
  readonly obstacles: string[];
  readonly notes: string[];
  /** False: its version or this user's rights allow no further inspection. */
  readonly isReadable: boolean;
}

interface Facts {
  readonly version: number;
  readonly isSuperuser: boolean;
  readonly seesSessions: boolean;
  readonly hasPatroni: boolean;
  readonly mayAlterSystem: boolean;
  readonly slots: string | null;
  readonly blockingPrepared: string | null;
}

const FACTS = `SELECT current_setting('server_version_num')::int AS version, ${IS_SUPERUSER} AS "isSuperuser",
  pg_has_role('pg_monitor', 'USAGE') AS "seesSessions", EXISTS (SELECT FROM pg_stat_activity WHERE application_name LIKE 'Patroni%') AS "hasPatroni",
  coalesce(current_setting('allow_alter_system', true), 'on') = 'on' AS "mayAlterSystem",
  (SELECT string_agg(slot_name || ' (' || slot_type || ')', ', ') FROM pg_replication_slots) AS slots,
  (SELECT string_agg(format('%L in %I', gid, database), ', ') FROM pg_prepared_xacts WHERE EXISTS (SELECT FROM pg_locks own, pg_locks other
    WHERE own.transactionid = transaction AND other.virtualtransaction = own.virtualtransaction AND own.granted
      AND other.locktype = 'relation' AND other.mode = 'AccessExclusiveLock')) AS "blockingPrepared"`;

async function inspectLogin(server: Server, { isSuperuser, seesSessions }: Facts, { obstacles, notes }: Findings): Promise<void> {
  const { node } = server;
  if (!seesSessions)
    obstacles.push(`this user cannot see the sessions of ${node}: use a superuser, or grant it pg_monitor and pg_read_all_data`);
  else if (!isSuperuser)
    notes.push(
      `this user is no superuser at ${node}, so you will be asked to run the fence, and without REPLICATION to take the full copy`,
    );
  if (seesSessions && !isSuperuser)
    notes.push(`if ${node} is kept, this user cannot hold its WAL by wal_keep_size, and advances only the sequences that it may use`);
  if (!isSuperuser) return;
  await withSession(server.open(FENCE_DATABASE), async () => null).catch((error: unknown) => {
    if (!isRefusal(error)) throw error;
    obstacles.push(
      `the fence leaves only ${FENCE_DATABASE} open, which this user cannot reach (${error.message}): allow that in pg_hba.conf`,
    );
  });
}

/** Throws LC_RECOVERY for a pooler, and ServerError. */
export async function inspect(server: Server, patroni: Patroni | null): Promise<Findings> {
  const { node } = server;
  const facts = (await server.use((session) => session.objects<Facts>(FACTS)))[0] as Facts;
  const unsupported = (text: string): Findings => ({ obstacles: [`${node} is ${text}`], notes: [], isReadable: false });
  if (facts.version < 130_000) return unsupported('older than PostgreSQL 13: recover it by hand');
  if (facts.version >= 190_000)
    return unsupported('newer than PostgreSQL 18, the last known version: update lightcone, or recover it by hand');
  const findings: Findings = { obstacles: [], notes: [], isReadable: facts.seesSessions };
  if (!facts.mayAlterSystem) findings.obstacles.push(`the fence needs ALTER SYSTEM: turn allow_alter_system on at ${node}`);
  if (facts.blockingPrepared !== null)
    findings.obstacles.push(`prepared transactions keep tables of ${node} from being read: commit or roll back ${facts.blockingPrepared}`);
  await inspectLogin(server, facts, findings);
  if (facts.hasPatroni && (await patroni?.memberOf(server)) === undefined)
    findings.obstacles.push(`Patroni manages ${node}, and would discard its writes: add the address of its API, as patroni://HOST:8008`);
  await patroni?.checkRights(server);
  if (!(await installationOf(server)).canRewind)
    findings.notes.push(`if ${node} loses, it is copied anew, because pg_rewind needs wal_log_hints or data checksums`);
  if (facts.slots !== null) findings.notes.push(`if ${node} loses, its replication slots are gone: ${facts.slots}`);
  return findings;
}
