/**
 * Gives the servers of a split brain a seeded configuration, and judges it after the recovery: every server has its own settings, files
 * and role, and after a restart of all servers there is one primary.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { Random } from '../../src/base/core/index.ts';
import { AS_OWNER, postgresTool } from '../../tools/drills/recover/postgres-scenes.ts';
import type { PostgresServer } from '../../tools/drills/table/postgres-servers.ts';
import { SECRET } from './postgres-operator.ts';

const PASSWORD = `${SECRET} it's\\ port=1`;
const FILES = [
  'postgresql.conf',
  'pg_hba.conf',
  'pg_ident.conf',
  'server.key',
  'certs/root.crt',
  'conf.d/a.conf',
  'conf.d/b.conf',
  'local.inc',
];

/** Runs a script as the owner of the servers' files. */
export function asOwner(script: string, ...args: readonly string[]) {
  const [program = '', ...words] = [...AS_OWNER, 'sh', '-ec', script, 'sh', ...args];
  execFileSync(program, words, { cwd: '/', stdio: 'pipe' });
}

const append = ({ data }: PostgresServer, file: string, line: string) =>
  asOwner('mkdir -p "$(dirname "$1")"; printf "%s\\n" "$2" >> "$1"', `${data}/${file}`, line);
const assignment = (name: string, value: string) => `${name} = '${value.replace(/['\\]/g, '$&$&')}'`;
const alter = (server: PostgresServer, name: string, value: string) => append(server, 'postgresql.auto.conf', assignment(name, value));

/** A host command may have started the server. */
async function stop(server: PostgresServer) {
  await server.stop();
  asOwner('if "$1" status -D "$2"; then "$1" stop -m fast -D "$2"; fi', postgresTool('pg_ctl'), server.data);
}

function drawFiles(random: Random, server: PostgresServer) {
  append(server, 'postgresql.conf', "include_dir 'conf.d'\ninclude_if_exists 'local.inc'");
  append(server, 'conf.d/a.conf', `# ${server.port}`);
  const settings = {
    port: `${server.port}`,
    cluster_name: `cluster${server.port}`,
    work_mem: `${4 + random.below(9)}MB`,
    shared_buffers: `${16 + random.below(9)}MB`,
    max_locks_per_transaction: `${64 + random.below(9)}`,
    archive_mode: 'on',
    archive_command: `true '${server.port}' ${SECRET} %p`,
    hot_standby_feedback: 'on',
    ssl_ca_file: 'certs/root.crt',
  };
  for (const [name, value] of Object.entries(settings)) {
    if (random.chance(0.4)) continue;
    append(server, random.pick(['postgresql.conf', 'postgresql.auto.conf', 'conf.d/b.conf', 'local.inc']), assignment(name, value));
    if (name === 'ssl_ca_file') append(server, value, `${server.port}`);
  }
  for (const file of ['pg_ident.conf', 'server.key']) append(server, file, `# ${server.port}`);
  append(server, 'pg_hba.conf', `host replication replicator 127.0.0.1/32 scram-sha-256 # ${server.port}`);
  if (random.chance(0.3)) asOwner('mv "$1/pg_wal" "$1-wal"; ln -s "$1-wal" "$1/pg_wal"', server.data);
}

/** What a point-in-time recovery leaves in the files of a primary. */
function drawTarget(random: Random, server: PostgresServer) {
  const targets = ["recovery_target = 'immediate'", "recovery_target_lsn = '0/1000000'", "recovery_target_timeline = 'current'"];
  if (random.chance(0.5))
    append(server, random.pick(['postgresql.conf', 'postgresql.auto.conf']), `${random.pick(targets)}\nrecovery_target_action = 'promote'`);
}

/** Returns the standby's name. */
function drawLogin(random: Random, server: PostgresServer, upstream: PostgresServer) {
  const name = `Standby ${server.port}`;
  const keywords = `host=127.0.0.1 port = ${upstream.port} user=replicator password='${PASSWORD.replace(/['\\]/g, '\\$&')}' application_name='${name}'`;
  const uri = `postgresql://replicator:${encodeURIComponent(PASSWORD)}@${upstream.node}?application_name=${encodeURIComponent(name)}`;
  alter(server, 'primary_conninfo', random.pick([keywords, keywords, uri]));
  if (random.chance(0.5)) alter(server, 'primary_slot_name', `slot${server.port}`);
  return name;
}

async function stateOf(server: PostgresServer): Promise<Record<string, string>> {
  const query = "SELECT json_object_agg(name, reset_val) FROM pg_settings WHERE context <> 'internal' AND name !~ '^transaction_'";
  const files = FILES.filter((file) => existsSync(`${server.data}/${file}`));
  return {
    ...JSON.parse((await server.sql(query)) as string),
    ...Object.fromEntries(files.map((file) => [file, readFileSync(`${server.data}/${file}`, 'utf8')])),
    pg_wal: realpathSync(`${server.data}/pg_wal`),
    tablespaces: await server.sql("SELECT string_agg(pg_tablespace_location(oid), ' ' ORDER BY oid) FROM pg_tablespace"),
    leftovers: [
      ...(readFileSync(`${server.data}/postgresql.auto.conf`, 'utf8').match(/^lightcone.*/gm) ?? []),
      ...readdirSync(`${server.data}/..`).filter((name) => name.startsWith('lightcone-configuration')),
    ].join(),
  };
}

function asStandby(own: Record<string, string>, winner: Record<string, string>): Record<string, string> {
  const { primary_conninfo: _, ...others } = own;
  const locks = Math.max(Number(own.max_locks_per_transaction), Number(winner.max_locks_per_transaction));
  return {
    ...others,
    max_locks_per_transaction: `${locks}`,
    recovery_target: '',
    recovery_target_lsn: '',
    recovery_target_timeline: 'latest',
  };
}

interface Servers {
  readonly winner: PostgresServer;
  readonly loser: PostgresServer;
  /** Standbys of the loser. */
  readonly followers?: readonly PostgresServer[];
}

async function drawAll(random: Random, { winner, loser, followers = [] }: Servers) {
  const names: string[] = [];
  for (const server of [winner, loser])
    await server.sql("SET password_encryption = 'scram-sha-256'", `CREATE ROLE replicator REPLICATION LOGIN PASSWORD $$${PASSWORD}$$`);
  for (const server of [loser, ...followers, winner]) {
    await stop(server);
    drawFiles(random, server);
    if (followers.includes(server)) {
      await loser.sql(`SELECT pg_create_physical_replication_slot('slot${server.port}')`);
      alter(server, 'max_locks_per_transaction', (await loser.sql('SHOW max_locks_per_transaction')) as string);
      alter(server, 'synchronous_standby_names', `after_promotion_of_${server.port}`);
      names.push(drawLogin(random, server, loser));
    } else drawTarget(random, server);
    if (server === loser && random.chance(0.7)) names.push(drawLogin(random, server, random.pick([winner, loser])));
    if (server === loser && random.chance(0.3)) alter(server, 'recovery_min_apply_delay', '1h');
    if (server === winner && names.length > 0) {
      // Its commits must not wait for standbys that are on the other side.
      alter(server, 'synchronous_commit', 'local');
      alter(server, 'synchronous_standby_names', `${random.pick(['ANY', 'FIRST'])} 1 (${names.map((name) => `"${name}"`).join(', ')})`);
    }
    await server.start();
  }
  for (const follower of followers) await follower.catchUp(loser);
  return names;
}

/** Call it after the fork. It restarts every server, and so does the oracle that it returns, which lists the faults. */
export async function drawPostgresSettings(seed: number, servers: Servers): Promise<() => Promise<readonly string[]>> {
  const { winner, loser, followers = [] } = servers;
  const standbys = [loser, ...followers];
  const names = await drawAll(new Random(seed), servers);
  const winnerState = await stateOf(winner);
  const expected = new Map([[winner, winnerState]]);
  for (const server of standbys) expected.set(server, asStandby(await stateOf(server), winnerState));
  const faultsNow = async (when: string) => {
    const faults: string[] = [];
    for (const [server, state] of expected) {
      const found = await stateOf(server);
      for (const name of new Set([
        ...Object.keys(state),
        ...(state.ssl_ca_file ? FILES : FILES.filter((file) => !file.startsWith('certs'))),
      ]))
        if (found[name] !== state[name])
          faults.push(`${server.node} has ${name} = ${found[name]?.slice(-99)}, not ${state[name]?.slice(-99)}`);
      if (((await server.sql('SELECT pg_is_in_recovery()')) === 'f') !== (server === winner))
        faults.push(`${server.node} has the wrong role`);
    }
    const query = "SELECT json_agg(application_name) FROM pg_stat_replication WHERE usename = 'replicator' AND sync_state <> 'async'";
    const synchronous: string[] = JSON.parse((await winner.sql(query)) ?? '[]');
    faults.push(...names.filter((name) => !synchronous.includes(name)).map((name) => `${name} is not synchronous with its own login`));
    return faults.map((fault) => `seed ${seed}, ${when}: ${fault}`);
  };
  return async () => {
    const faults = await faultsNow('after the recovery');
    if (faults.length > 0) return faults;
    for (const server of expected.keys()) await stop(server);
    for (const server of expected.keys()) await server.start();
    await winner.until(`count(*) = ${standbys.length} FROM pg_stat_replication WHERE flush_lsn IS NOT NULL`);
    return await faultsNow('after a restart');
  };
}
