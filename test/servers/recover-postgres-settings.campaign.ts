/** A resync replaces the data and keeps the server, whichever commands carry it out. */
import { globSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { AS_OWNER, commandsFor, postgresTool } from '../../tools/drills/recover/postgres-scenes.ts';
import { PASSWORD, type PostgresServer } from '../../tools/drills/table/postgres-servers.ts';
import { missingFor } from '../../tools/drills/table/programs.ts';
import { asOwner, drawPostgresSettings } from '../support/drawn-postgres-settings.ts';
import { allText, obey, SECRET } from '../support/postgres-operator.ts';
import { connect, splitPostgres } from '../support/split-postgres.ts';

type Split = Awaited<ReturnType<typeof splitPostgres>>;

/** A `configure` that does nothing stands for a remote host without that command. */
const WAYS = {
  rewind: {},
  replace: { rewind: undefined },
  printed: { stop: undefined, rewind: undefined, replace: undefined, start: undefined },
  'restored after the start': { configure: ['true'] },
  configure: { rewind: undefined, configure: [...AS_OWNER, 'sh', '{script}'] },
};

function writeHosts({ stage }: Split, servers: readonly PostgresServer[], changes: object) {
  const hosts = servers.map(({ node, port, data }) => [node, { ...Object.values(commandsFor(stage, port, data))[0], ...changes }]);
  stage.write('hosts.json', JSON.stringify({ recover: 1, hosts: Object.fromEntries(hosts) }));
}

async function recover({ started, applying, folder, stage }: Split, more = '') {
  const { code, out, err } = await obey(started(`${applying} --hosts hosts.json --wait 30s --timeout 20s ${more}`.trim()));
  const logs = globSync(`${stage.folder}/{*.restarted,*/start.log}`).map((path) => readFileSync(path, 'utf8').slice(-2000));
  expect(code, [out, err, ...logs].join('\n')).toBe(0);
  expect(out + err + allText(folder)).not.toContain(SECRET);
  return out;
}

async function planOf({ started, addresses, winner }: Split, more = '') {
  const { out } = await started(`recover ${addresses} --keep ${winner.node} --timeout 20s --json${more}`, { PGPASSWORD: PASSWORD }).ended;
  const { obstacles, notes } = JSON.parse(out) as { obstacles: string[]; notes: string[] };
  return { obstacles: obstacles.join('\n'), notes: notes.join('\n') };
}

describe.skipIf(missingFor('postgres').length > 0)(
  'the configuration of a resynced server (needs PostgreSQL)',
  { timeout: 240_000 },
  () => {
    const ways = Object.entries(WAYS);
    it.for(Array.from({ length: 20 }, (_, i) => [i + 1, ...(ways[i % ways.length] as [string, object])] as const))(
      'seed %i, %s: the losers keep their settings and roles',
      async ([seed, , changes]) => {
        const keepsOldPrimary = seed % 4 >= 2;
        const followers: PostgresServer[] = [];
        const addFollower = async (primary: PostgresServer) => {
          if (seed % 3 === 0) followers.push(await primary.standby());
        };
        const split = await splitPostgres([], keepsOldPrimary ? undefined : addFollower, keepsOldPrimary);
        // A follower that is made after the fork lacks the WAL for a rewind.
        if (keepsOldPrimary) await addFollower(split.loser);
        const faults = await drawPostgresSettings(seed, { ...split, followers });
        writeHosts(split, [split.loser, ...followers], changes);
        await recover(split, followers.map((follower) => follower.address('postgres')).join(' '));
        expect(await faults()).toEqual([]);
      },
    );

    it('layout: the printed copy keeps a tablespace and a WAL folder, and a host command that ignores the tablespace is refused', async () => {
      const split = await splitPostgres([
        'ALTER SYSTEM SET allow_in_place_tablespaces = on',
        'SET allow_in_place_tablespaces = on',
        "CREATE TABLESPACE fast LOCATION ''",
        'ALTER TABLE t SET TABLESPACE fast',
      ]);
      const { loser, winner } = split;
      for (const server of [loser, winner]) {
        await server.sql(`INSERT INTO t VALUES ('${server.port}')`, 'ALTER SYSTEM SET full_page_writes = off');
        await server.stop();
        asOwner(
          'cd "$1"; for path in pg_tblspc/* pg_wal; do to="$1 $(dirname $path)=x"; mv $path "$to"; ln -s "$to" $path; done',
          server.data,
        );
        await server.start();
      }
      expect((await split.lightcone(`${split.applying} --hosts hosts.json`)).err).toMatch(/nothing was changed.*ignores its tablespaces/s);
      writeHosts(split, [loser], WAYS.printed);
      await recover(split);
      expect(await loser.sql("SELECT pg_tablespace_location(oid) FROM pg_tablespace WHERE spcname = 'fast'")).toBe(
        `${loser.data} pg_tblspc=x`,
      );
      expect(readlinkSync(`${loser.data}/pg_wal`)).toBe(`${loser.data} .=x`);
      expect(await loser.sql('SELECT v FROM t')).toBe(`${winner.port}`);
    });

    it('role: a loser that follows under another name stays fenced', async () => {
      const split = await splitPostgres([], undefined, true);
      const { loser, winner } = split;
      await loser.set('primary_conninfo', `host=127.0.0.1 port=${winner.port} user=postgres application_name=db2`);
      await winner.set('synchronous_standby_names', 'db2');
      writeHosts(split, [loser], {
        configure: [...AS_OWNER, 'sh', '-c', `sh {script} && sed -i s/=db2/=other/ ${loser.data}/postgresql.auto.conf`],
      });
      expect((await split.lightcone(`${split.applying} --hosts hosts.json --wait 15s`)).err).toContain('has no synchronous standby db2');
      await expect(loser.sql('SELECT 1')).rejects.toThrow('SQL_28000');
      asOwner('sed -i s/=other/=db2/ "$1/postgresql.auto.conf"; "$2" reload -D "$1"', loser.data, postgresTool('pg_ctl'));
      await recover(split);
      expect(await winner.sql('SELECT sync_state FROM pg_stat_replication')).toBe('sync');
    });

    it('role: an outdated login is replaced, a slot in use is refused, and an undo leaves no kept folder', async () => {
      const split = await splitPostgres([]);
      const { stage, loser, winner, lightcone } = split;
      await loser.set('primary_conninfo', `host=127.0.0.1 port=${loser.port} user=dropped sslmode=allow application_name=db1`);
      await winner.sql('CREATE ROLE dropped LOGIN REPLICATION');
      expect((await lightcone(split.applying)).err).toContain('does not admit the role dropped');
      await winner.sql('DROP ROLE dropped');
      await loser.set('primary_slot_name', 'feed');
      await winner.sql("SELECT pg_create_logical_replication_slot('feed', 'pgoutput')");
      expect((await lightcone(split.applying)).err).toContain('would share the slot feed');
      await loser.set('primary_slot_name', '');
      const keptFolders = () => readdirSync(stage.folder).filter((name) => name.startsWith('lightcone-configuration'));
      expect((await lightcone(`${split.applying} --wait 3s`)).out).toContain('/pg_ctl stop');
      expect(keptFolders()).toHaveLength(1);
      expect((await lightcone(`recover ${split.addresses} --undo`)).code).toBe(0);
      expect(keptFolders()).toEqual([]);
      expect(await recover(split)).toContain('refuses the login');
      expect(await winner.sql("SELECT usename || ' ' || application_name FROM pg_stat_replication")).toBe('postgres db1');
      expect(await loser.sql('SHOW primary_conninfo')).toMatch(/sslmode=allow application_name=db1$/);
    });

    it('before the discard: a password file without the winner and an archive with the losing timeline are obstacles', async () => {
      const split = await splitPostgres([`CREATE ROLE copier LOGIN REPLICATION PASSWORD '${SECRET}'`], undefined, true);
      const { loser, winner, lightcone } = split;
      const addPassword = (node: string) =>
        asOwner('umask 077; echo "$2" >> "$1.pass"', loser.data, `${node}:replication:copier:${SECRET}`);
      addPassword(loser.node);
      asOwner('echo "host replication copier 127.0.0.1/32 md5" >> "$1/pg_hba.conf"', winner.data);
      await winner.sql('SELECT pg_reload_conf()');
      asOwner('mkdir "$1.archive"; cp "$1"/pg_wal/*.history "$1.archive"', loser.data);
      await loser.set('primary_conninfo', `host=127.0.0.1 port=${loser.port} user=copier passfile=${loser.data}.pass`);
      await loser.set('restore_command', `cp ${loser.data}.archive/%f %p`);
      const refusal = async () => (await lightcone(`${split.applying} --wait 1s`)).err;
      expect.soft(await refusal()).toMatch(/nothing was changed.*to its password file/s);
      addPassword(winner.node);
      expect(await refusal()).toMatch(/nothing was changed.*move 00000002.history out/s);
      asOwner('rm "$1".archive/*', loser.data);
      expect(await recover(split)).toContain(`instead of host=127.0.0.1 port=${loser.port}`);
      expect(await winner.sql('SELECT usename FROM pg_stat_replication')).toBe('copier');
    });

    it('plan: a replication login is admitted, refused, or named as not verified', async () => {
      const split = await splitPostgres([]);
      const { loser, winner } = split;
      expect(JSON.stringify(await planOf(split))).not.toContain(`login of ${loser.node}`);
      expect.soft((await planOf(split, ' --hosts hosts.json')).notes).toMatch(/not verified, because your commands/);
      const monitored = { ...split, addresses: `${loser.address()} ${winner.address()}` };
      expect.soft((await planOf(monitored)).notes).toMatch(/not verified, because this user is no superuser/);
      const patroni = await connect(loser);
      await patroni.query("SET application_name = 'Patroni'");
      expect.soft((await planOf(split)).notes).toMatch(/not verified, because Patroni/);
      await patroni.query('RESET application_name');
      asOwner('sed -i s/all,replication/all/ "$1/pg_hba.conf"', winner.data);
      await winner.sql('SELECT pg_reload_conf()');
      expect.soft((await planOf(split)).obstacles).toContain(`${loser.node} would replicate as postgres`);
      await loser.set('primary_conninfo', 'host=127.0.0.1 user=postgres sslmode=require');
      expect.soft((await planOf(split)).obstacles).toContain(`${loser.node} cannot log in`);
      await loser.set('primary_conninfo', 'host=127.0.0.1 user=postgres service=missing');
      expect((await planOf(split)).notes).toMatch(/not verified, because psql on its host/);
    });

    it('plan: a folder that the printed copy cannot move is an obstacle if no rewind will do', async () => {
      const split = await splitPostgres([]);
      const { loser } = split;
      const disk = `${loser.data}-disk`;
      asOwner('mkdir -p "$1/space"; chmod 500 "$1"', disk);
      onTestFinished(() => void asOwner('chmod 700 "$1"', disk));
      await loser.sql(`CREATE TABLESPACE fast LOCATION '${disk}/space'`);
      const fault = expect.stringContaining(`cannot move ${disk}/space away`);
      expect.soft(await planOf(split)).toEqual({ obstacles: '', notes: fault });
      asOwner('touch "$1/server.key" "$2/server.key"; chmod 400 "$1/server.key"', loser.data, split.winner.data);
      expect(await planOf(split)).toEqual({ obstacles: fault, notes: expect.stringContaining('cannot overwrite server.key') });
      asOwner('chmod 700 "$1"', disk);
      writeHosts(split, [loser], WAYS.printed);
      expect(await recover(split)).toContain('needs a new copy: pg_rewind cannot overwrite server.key');
    });

    it('before the discard: a kept folder that ends with the server stops host commands and printed commands', async () => {
      const split = await splitPostgres([]);
      const { stage, loser, lightcone } = split;
      const applying = `${split.applying} --hosts hosts.json --wait 5s`;
      const hide = '"$1" stop -m fast -D "$2"; mkdir "$2.gone"; mv "$2"/../lightcone-configuration-* "$2.gone"';
      writeHosts(split, [loser], { ...WAYS.configure, stop: [...AS_OWNER, 'sh', '-c', hide, 'sh', postgresTool('pg_ctl'), loser.data] });
      expect((await lightcone(applying)).err).toContain('cannot run a script in');
      writeHosts(split, [loser], WAYS.printed);
      const { out } = await lightcone(applying);
      const [rewind = '', start = '', copy = ''] = [...out.matchAll(/(?:in its place:|^ +\$) (.*)/gm)].map(([, line]) => line);
      const run = (line: string) => asOwner(line);
      for (const line of [copy, rewind]) expect(() => run(line)).toThrow('restore.sh');
      expect(readdirSync(loser.data)).not.toContain('backup_label');
      asOwner('mv "$1".gone/* "$2"', loser.data, stage.folder);
      expect(() => run(start)).toThrow('could not start server');
      for (const line of [copy, start]) run(line);
      expect(await lightcone(`${split.applying} --wait 30s`)).toMatchObject({ code: 0 });
    });
  },
);
