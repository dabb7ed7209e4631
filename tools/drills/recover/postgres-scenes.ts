/** Split brains of PostgreSQL, with and without Patroni. The clients are superusers who override the usual fences. */
import { spawnSync } from 'node:child_process';
import { dirname, join } from 'node:path';
import { withPostgres } from '../../../src/clusters/adapters/index.ts';
import { HOST, leader, member, missingForPatroni, request } from '../table/patroni-servers.ts';
import { PostgresServer } from '../table/postgres-servers.ts';
import { missingFor, programOf } from '../table/programs.ts';
import type { Stage } from '../table/stage.ts';
import { PADDING, type RecoveryDrill, type Scene, savedLines, Writers } from './scene.ts';

/** Each write is an insert, an update of a row of its own, and a deletion of another. */
const SCHEMA = `CREATE TABLE inserts (id bigserial PRIMARY KEY, name text UNIQUE, padding text);
  CREATE TABLE updates (name text PRIMARY KEY, done boolean); CREATE TABLE deletes (name text PRIMARY KEY);
  INSERT INTO deletes SELECT 'side' || side || '-' || n FROM generate_series(0, 1) side, generate_series(0, 9999) n;
  INSERT INTO updates SELECT name, false FROM deletes`;

export const postgresTool = (name: string): string => join(dirname(programOf('postgres', 'postgres')), name);
export const AS_OWNER: readonly string[] =
  process.getuid?.() === 0 ? ['setpriv', '--reuid=postgres', '--regid=postgres', '--init-groups'] : [];

async function sql(port: number, text: string): Promise<readonly string[]> {
  const result = await withPostgres({ host: HOST, port }, { user: 'postgres', database: 'postgres' }, 30_000, (query) => query(text));
  if ('code' in result) throw new Error(`${result.code} ${result.message}`);
  return result.value.map(([value]) => value ?? '');
}

const writeAt = (port: number) => (name: string) =>
  sql(
    port,
    `BEGIN READ WRITE; SET LOCAL synchronous_commit = local; INSERT INTO inserts (name, padding) VALUES ('${name}', '${PADDING}');
    UPDATE updates SET done = true WHERE name = '${name}'; DELETE FROM deletes WHERE name = '${name}'; COMMIT`,
  );

const copyCommand = (options: readonly string[]): readonly string[] => [
  postgresTool('pg_basebackup'),
  ...'-N -c fast -h {host} -p {port} -U postgres -D {copyFolder}'.split(' '),
  ...options,
];

/**
 * The host commands of a server on this machine. The server that they start is stopped at the end. With `copyOptions`, `pg_basebackup`
 * takes the full copy, and otherwise `recover` itself.
 */
export function commandsFor(stage: Stage, port: number, data: string, copyOptions?: readonly string[]): object {
  const owner = (name: string, ...args: readonly string[]): string[] => [...AS_OWNER, postgresTool(name), ...args];
  const source = 'host={keepHost} port={keepPort} user=postgres';
  stage.atEnd(() => {
    const [program = '', ...args] = owner('pg_ctl', 'stop', '-m', 'immediate', '-D', data);
    spawnSync(program, args);
  });
  const replace = `mv "$1" "$1.$$" && ${postgresTool('pg_basebackup')} -N -R -c fast -d "$2" -D "$1"`;
  return {
    [`${HOST}:${port}`]: {
      ...(copyOptions === undefined ? {} : { copy: copyCommand(copyOptions) }),
      stop: owner('pg_ctl', 'stop', '-m', 'fast', '-D', data),
      rewind: owner('pg_rewind', '-N', '-R', '-D', data, '--source-server', source),
      replace: [...AS_OWNER, 'sh', '-c', replace, 'sh', data, source],
      start: owner('pg_ctl', 'start', '-D', data, '-l', `${data}.restarted`, '-o', '-p {port}'),
    },
  };
}

interface SavedRow {
  readonly table: string;
  readonly change: string;
  readonly row: { readonly name: string } | null;
  readonly winner: { readonly name: string } | null;
}

async function sceneOf(stage: Stage, [winner, loser]: readonly [number, number], others: readonly string[], hosts: object): Promise<Scene> {
  const servers = [winner, loser].map((port) => `postgres://postgres@${HOST}:${port}`);
  const writers = await Writers.start(stage, [writeAt(winner), writeAt(loser)]);
  return {
    addresses: [...servers, ...others],
    watched: { servers: [...servers, ...others.filter((address) => address.startsWith('postgres'))] },
    keep: `${HOST}:${winner}`,
    hosts,
    writers,
    async lost(acknowledged, folder) {
      const saved = new Set(
        savedLines<SavedRow>(folder, '.rows.jsonl').map((line) => `${line.table} ${line.change} ${(line.row ?? line.winner)?.name}`),
      );
      const kept = new Set(
        await sql(
          winner,
          "SELECT 'inserts inserted ' || name FROM inserts UNION SELECT 'updates updated ' || name FROM updates WHERE done",
        ),
      );
      const left = new Set(await sql(winner, "SELECT 'deletes deleted ' || name FROM deletes"));
      return [
        ...acknowledged.flatMap((name) => [`inserts inserted ${name}`, `updates updated ${name}`]).filter((write) => !kept.has(write)),
        ...acknowledged.map((name) => `deletes deleted ${name}`).filter((write) => left.has(write)),
      ].filter((write) => !saved.has(write));
    },
  };
}

/** A primary that `pg_rewind` can rewind. */
export async function rewindablePrimary(stage: Stage, ...settings: readonly string[]): Promise<PostgresServer> {
  const primary = await PostgresServer.primary(stage);
  await primary.sql(...['wal_log_hints = on', ...settings].map((setting) => `ALTER SYSTEM SET ${setting}`));
  await primary.stop();
  await primary.start();
  return primary;
}

async function oldPrimaryLoses(stage: Stage): Promise<Scene> {
  const old = await rewindablePrimary(stage);
  await old.sql(SCHEMA);
  const [promoted, follower] = [await old.standby(), await old.standby()];
  await promoted.catchUp(old);
  await promoted.promote();
  const hosts = { ...commandsFor(stage, old.port, old.data), ...commandsFor(stage, follower.port, follower.data) };
  return await sceneOf(stage, [promoted.port, old.port], [follower.address('postgres')], hosts);
}

async function sameTimeline(stage: Stage): Promise<Scene> {
  const old = await rewindablePrimary(stage);
  await old.sql(SCHEMA);
  const [first, second] = [await old.standby(), await old.standby()];
  await old.stop();
  await first.promote();
  await second.promote();
  return await sceneOf(stage, [first.port, second.port], [], commandsFor(stage, second.port, second.data, ['-F', 'tar']));
}

/** A change of the configuration wakes both members, so neither looks again for a whole `loop_wait`. */
async function underPatroni(stage: Stage, keepsLeader: boolean): Promise<Scene> {
  const [first, etcd] = await leader(stage, { postgresql: { use_pg_rewind: true } });
  await sql(first.port, SCHEMA);
  const second = await member(stage, etcd, '/replica');
  await stage.until(
    'the replica streams',
    async () => (await sql(second.port, 'SELECT status FROM pg_stat_wal_receiver'))[0] === 'streaming',
  );
  await request(first, '/config', { loop_wait: 30, ttl: 60 });
  await stage.until('the replica has the setting', async () => (await request(second, '/config')).includes('"ttl": 60'));
  await new Promise((resolve) => setTimeout(resolve, 2000));
  await sql(second.port, 'SELECT pg_promote()');
  const [winner, loser] = keepsLeader ? [first, second] : [second, first];
  const apis = [first, second].map(({ api }) => `patroni://${HOST}:${api}`);
  return await sceneOf(stage, [winner.port, loser.port], apis, commandsFor(stage, loser.port, stage.path(loser.name)));
}

const missing = (): readonly string[] => missingFor('postgres');

export const postgresScenes: readonly RecoveryDrill[] = [
  {
    name: 'recover-postgres',
    situation: 'a standby was promoted and is kept; the old primary has another standby',
    missing,
    build: oldPrimaryLoses,
  },
  { name: 'recover-postgres-same-timeline', situation: 'two standbys were promoted, both to timeline 2', missing, build: sameTimeline },
  {
    name: 'recover-postgres-patroni',
    situation: "a replica was promoted behind Patroni's back; the leader, on the lower timeline, is kept",
    missing: missingForPatroni,
    build: (stage) => underPatroni(stage, true),
  },
  {
    name: 'recover-postgres-patroni-switch',
    situation: 'the same, but the promoted replica is kept and must get the leader lock',
    missing: missingForPatroni,
    build: (stage) => underPatroni(stage, false),
  },
];
