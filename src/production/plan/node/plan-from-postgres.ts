/** A primary of PostgreSQL, its standbys, and how far each is behind. */
import { LightconeError } from '../../../base/core/index.ts';
import type { PostgresSettings } from '../index.ts';
import { type Found, noAnswer, ownNames, PATIENCE_MS } from './plan-found.ts';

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

const SETTINGS = `SELECT pg_is_in_recovery() AS standby, current_setting('synchronous_standby_names') AS names,
  current_setting('synchronous_commit') AS commit`;

interface Settings {
  readonly standby: boolean;
  readonly names: string;
  readonly commit: string;
}

function lagOf({ state, ms, bytes }: Standby): string {
  if (state === null) return 'this user may not see its lag: ask as one with the role pg_monitor';
  if (bytes === null) return `${state}, no lag is known`;
  const time = ms === null ? '' : `; ${Number(ms).toFixed(1)} ms at its last report`;
  return `${state}, ${bytes} bytes of the log behind${time}`;
}

/** `synchronous_standby_names` is `ANY n (...)`, `FIRST n (...)`, `n (...)`, a list that means `FIRST 1`, or empty. */
export function postgresSettingsOf({ names, commit }: Pick<Settings, 'names' | 'commit'>): PostgresSettings {
  if (names.trim() === '' || commit === 'off' || commit === 'local') return { synchronousStandbys: 0 };
  const [, method = 'first', count = '1'] = /^\s*(?:(any|first)\s+)?(\d+)\s*\(/i.exec(names) ?? [];
  return { synchronousStandbys: Number(count), method: method.toLowerCase() === 'any' ? 'any' : 'first' };
}

/** The place of a standby in `synchronous_standby_names`, from 0. Infinite: it is not listed. Names match in any case. */
export function priorityOf(names: string, standby: string): number {
  const list = /\((.*)\)/s.exec(names)?.[1] ?? names;
  const entries = [...list.matchAll(/"((?:[^"]|"")*)"|[^\s,]+/g)].map(([word, quoted]) =>
    (quoted?.replaceAll('""', '"') ?? word).toLowerCase(),
  );
  const place = entries.findIndex((entry) => entry === '*' || entry === standby.toLowerCase());
  return place < 0 ? Number.POSITIVE_INFINITY : place;
}

async function readPrimary(url: string, host: string): Promise<{ readonly settings: Settings; readonly standbys: readonly Standby[] }> {
  const { default: pg } = await import('pg');
  const client = new pg.Client({ connectionString: url, connectionTimeoutMillis: PATIENCE_MS, query_timeout: PATIENCE_MS });
  client.on('error', () => undefined);
  try {
    await client.connect();
    const settings = (await client.query<Settings>(SETTINGS)).rows[0] as Settings;
    if (settings.standby)
      throw new LightconeError('LC_USAGE', `--from: PostgreSQL at ${host} is a standby, which does not know the others: name the primary`);
    return { settings, standbys: (await client.query<Standby>(STANDBYS)).rows };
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
  const { settings, standbys: connected } = await readPrimary(url, new URL(url).host);
  const priority = ({ name }: Standby): number => priorityOf(settings.names, name);
  const standbys = connected.toSorted((a, b) => Math.sign(priority(a) - priority(b)) || 0);
  const postgres = postgresSettingsOf(settings);
  const needed = postgres.synchronousStandbys ?? 0;
  const takesPart = (standby: Standby): boolean => needed === 0 || Number.isFinite(priority(standby));
  const missing = Math.max(0, needed - standbys.filter(takesPart).length);
  const names = ownNames(['primary', ...standbys.map(({ name }) => name), ...Array.from({ length: missing }, () => 'missing-standby')]);
  const nodes = names.map((name, i) => {
    const standby = standbys[i - 1];
    return { name, region: 'somewhere', ...(standby === undefined || takesPart(standby) ? {} : { weight: 0 }) };
  });
  return {
    plan: { plan: 1, name: 'postgres', postgres, leader: 'primary', nodes },
    seen: [
      ...standbys.map((standby, i) => `${names[i + 1]}: ${lagOf(standby)}`),
      ...(missing === 0
        ? []
        : [`Commits wait for ${needed} standbys, but only ${needed - missing} are connected: the plan adds the others.`]),
      'PostgreSQL does not know where its servers are: replace `somewhere` by cities.',
    ],
  };
}
