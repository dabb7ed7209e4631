/** A primary of PostgreSQL, its standbys, and how far each is behind. */
import { LightconeError } from '../../core/index.ts';
import { type Found, noAnswer, ownNames, PATIENCE_MS, planOf } from './plan-found.ts';

interface Standby {
  readonly name: string;
  /** Null: this user may not see it. */
  readonly state: string | null;
  /** Null while nothing is written. */
  readonly ms: string | null;
  readonly bytes: string | null;
}

/** A backup that is being taken is no standby. */
const STANDBYS = `SELECT coalesce(nullif(application_name, ''), pid::text) AS name, state,
  (1000 * extract(epoch FROM replay_lag))::text AS ms, pg_wal_lsn_diff(pg_current_wal_lsn(), replay_lsn)::text AS bytes
FROM pg_stat_replication WHERE state IS DISTINCT FROM 'backup' ORDER BY 1, pid`;

function lagOf({ state, ms, bytes }: Standby): string {
  if (state === null) return 'this user may not see its lag: ask as one with the role pg_monitor';
  if (bytes === null) return `${state}, no lag is known`;
  const time = ms === null ? '' : `; ${Number(ms).toFixed(1)} ms at its last report`;
  return `${state}, ${bytes} bytes of the log behind${time}`;
}

async function standbysAt(url: string, host: string): Promise<readonly Standby[]> {
  const { default: pg } = await import('pg');
  const client = new pg.Client({ connectionString: url, connectionTimeoutMillis: PATIENCE_MS, query_timeout: PATIENCE_MS });
  client.on('error', () => undefined);
  try {
    await client.connect();
    const { rows } = await client.query<{ readonly standby: boolean }>('SELECT pg_is_in_recovery() AS standby');
    if (rows[0]?.standby === true)
      throw new LightconeError('LC_USAGE', `--from: PostgreSQL at ${host} is a standby, which does not know the others: name the primary`);
    return (await client.query<Standby>(STANDBYS)).rows;
  } catch (error) {
    // The address without user and password.
    throw error instanceof LightconeError ? error : noAnswer(`PostgreSQL at ${host}`, error);
  } finally {
    await client.end().catch(() => undefined);
  }
}

export async function fromPostgres(url: string): Promise<Found> {
  if (!URL.canParse(url))
    throw new LightconeError('LC_USAGE', '--from: the address of PostgreSQL is invalid; write a / or @ in its password as %2F or %40');
  const standbys = await standbysAt(url, new URL(url).host);
  const names = ownNames(['primary', ...standbys.map(({ name }) => name)]);
  return {
    plan: planOf(
      'postgres',
      names.map((name) => ({ name, region: 'somewhere' })),
    ),
    seen: [
      ...standbys.map((standby, i) => `${names[i + 1]}: ${lagOf(standby)}`),
      'PostgreSQL does not know where its servers are: replace `somewhere` by cities.',
    ],
  };
}
