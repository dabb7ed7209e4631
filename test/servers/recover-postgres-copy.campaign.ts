/** Copies of a PostgreSQL loser that a command takes, that fail, or that are interrupted, and standbys with WAL that is not replayed. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { commandIn } from '../../src/cli/testing.ts';
import { verifyBackup } from '../../src/production/recover/testing.ts';
import { commandsFor, postgresTool, rewindablePrimary } from '../../tools/drills/recover/postgres-scenes.ts';
import { savedFiles } from '../../tools/drills/recover/scene.ts';
import { missingPrograms, PostgresServer } from '../../tools/drills/table/postgres-servers.ts';
import { openedCopy } from '../support/opened-postgres-copy.ts';
import { splitPostgres, stageOfTest } from '../support/split-postgres.ts';

const SIZES = { pageBytes: 8192, segmentBytes: 16 << 20 };
const CACHE = "CREATE UNLOGGED TABLE cache AS SELECT 'unlogged' AS v; INSERT INTO t VALUES ('logged')";
const BOTH = 'SELECT v FROM t UNION ALL SELECT v FROM cache';

const backupOf = (port: number, folder: string, options: string) => [
  postgresTool('pg_basebackup'),
  ...`-N -c fast -h 127.0.0.1 -p ${port} -U postgres -D ${folder} ${options}`.split(' '),
];

/** A standby has stored a commit that the promoted one lacks, and its replay is paused and delayed. */
async function withStoredCommit() {
  const stage = stageOfTest();
  const old = await rewindablePrimary(stage);
  const [winner, loser] = [await old.standby(), await old.standby("recovery_min_apply_delay = '1h'")];
  await old.sql("INSERT INTO t VALUES ('shared')");
  await winner.catchUp(old);
  await loser.until("EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'RecoveryApplyDelay')");
  await loser.sql('SELECT pg_wal_replay_pause()');
  await winner.promote();
  // The commit is in a later WAL file than anything that reaches the standby's data files.
  await old.sql('SELECT pg_switch_wal()');
  const end = await old.sql("INSERT INTO t VALUES ('only stored')", 'SELECT pg_current_wal_flush_lsn()');
  await loser.until(`pg_last_wal_receive_lsn() >= '${end}'`);
  await old.kill();
  const recover = (more: string) =>
    commandIn(stage.folder).lightcone(`recover ${loser.address('postgres')} ${winner.address('postgres')} ${more}`);
  return { stage, winner, loser, recover };
}

describe.skipIf(missingPrograms().length > 0)('copies of a PostgreSQL loser (needs PostgreSQL and PgBouncer)', { timeout: 300_000 }, () => {
  it('each format of pg_basebackup is verified, and damage to any of its parts is found', async () => {
    const stage = stageOfTest();
    const server = await PostgresServer.primary(stage);
    const take = (name: string, options: string) => {
      const [program = '', ...args] = backupOf(server.port, stage.path(name), options);
      execFileSync(program, args, { stdio: 'ignore' });
      return stage.path(name);
    };
    const verify = (folder: string) => verifyBackup(folder, SIZES, () => undefined);
    const cluster = await server.sql('SELECT system_identifier FROM pg_control_system()');
    const isNew = (await server.sql("SELECT current_setting('server_version_num')::int >= 150000")) === 't';
    const compressed = isNew ? ['-Ft -Z zstd', ...(spawnSync('lz4', ['-V']).status === 0 ? ['-Ft -Z lz4'] : [])] : [];
    for (const [i, options] of ['-Ft -R', '-Ft -z -X fetch', '-Fp --manifest-checksums=SHA512', ...compressed].entries())
      expect(await verify(take(`good-${i}`, options)), options).toMatchObject({ cluster, timeline: 1 });
    await expect(verify(take('no-wal', '-Ft -X none'))).rejects.toThrow(/the WAL file \w+ is missing/);
    await expect(verify(take('no-sums', '-Ft --manifest-checksums=NONE'))).rejects.toThrow('has no checksums');

    const plain = take('plain', '-Fp -R');
    const walFile = `pg_wal/${/file (\w+)/.exec(readFileSync(`${plain}/backup_label`, 'utf8'))?.[1]}`;
    const damaged = async (source: string, path: string, change: (bytes: Buffer) => Buffer | null) => {
      const folder = stage.path('damaged');
      rmSync(folder, { recursive: true, force: true });
      cpSync(source, folder, { recursive: true });
      const bytes = change(readFileSync(`${folder}/${path}`));
      if (bytes === null) rmSync(`${folder}/${path}`);
      else writeFileSync(`${folder}/${path}`, bytes);
      return await verify(folder).then(String, (error: Error) => error.message);
    };
    const flip = (at: number) => (bytes: Buffer) => bytes.fill(bytes.readUInt8(at) ^ 1, at, at + 1);
    expect(await damaged(plain, 'global/1260', flip(8000))).toBe('global/1260 does not match its checksum');
    expect(await damaged(plain, 'global/1260', () => null)).toBe('global/1260 is missing');
    expect(await damaged(plain, 'backup_manifest', flip(200))).toContain('does not match its own checksum');
    expect(await damaged(plain, walFile, flip(70))).toMatch(/the WAL file \w+ is damaged/);
    expect(await damaged(stage.path('good-0'), 'base.tar', (bytes) => bytes.subarray(0, 1000))).toBe('base.tar is cut short');
    expect(await damaged(stage.path('good-1'), 'base.tar.gz', (bytes) => bytes.subarray(0, 1000))).toContain('cannot be decompressed');
  });

  it('a command that fails, or that copies the winner, discards nothing and does not block the next attempt', async () => {
    const { stage, loser, winner, lightcone, applying, folder } = await splitPostgres([]);
    await loser.sql(CACHE);
    const run = (copy: readonly string[]) => {
      const commands = JSON.parse(readFileSync(stage.path('hosts.json'), 'utf8')).hosts[loser.node];
      stage.write('with-copy.json', JSON.stringify({ recover: 1, hosts: { [loser.node]: { ...commands, copy } } }));
      return lightcone(`${applying} --hosts with-copy.json`);
    };
    expect(await run(['sh', '-c', 'mkdir "$0" && touch "$0/base.tar" && false', '{copyFolder}'])).toMatchObject({ code: 5 });
    expect(await run(backupOf(winner.port, '{copyFolder}', '-Ft'))).toMatchObject({
      code: 2,
      err: expect.stringContaining(`it is no copy of ${loser.node} from after its fence`),
    });
    const { code, out, err } = await run(backupOf(loser.port, '{copyFolder}', '-Fp'));
    expect(code, out + err).toBe(0);
    // The new password of the rescuer is a commit, but no reason to save and copy again.
    expect(out).not.toContain('back to step');
    expect(savedFiles(folder, 'backup_manifest')).toHaveLength(1);
    const copy = await openedCopy(stage);
    expect(copy.sql(BOTH)).toBe('logged\nunlogged');
    await copy.close();
  });

  it('a recovery that is resumed without --have-copy takes a copy, and verifies it again when its resync is resumed', async () => {
    const { stage, loser, lightcone, applying, folder } = await splitPostgres([]);
    await loser.sql(CACHE);
    const { stop, start } = JSON.parse(readFileSync(stage.path('hosts.json'), 'utf8')).hosts[loser.node];
    stage.write('by-hand.json', JSON.stringify({ recover: 1, hosts: { [loser.node]: { stop, start } } }));
    expect((await lightcone(`${applying} --hosts by-hand.json --have-copy --wait 2s`)).out).toContain('/pg_rewind -D');
    expect(savedFiles(folder, 'base.tar')).toEqual([]);
    expect((await lightcone(`${applying} --hosts by-hand.json --wait 5s`)).out).toMatch(
      /started again[\s\S]+The full copy is in[\s\S]+\$ \S+pg_rewind/,
    );
    const [rows = ''] = savedFiles(folder, '.copy');
    writeFileSync(rows, 'changed\n');
    expect(await lightcone(`${applying} --hosts hosts.json`)).toMatchObject({
      code: 2,
      err: expect.stringContaining('.copy is missing or has'),
    });
    expect(existsSync(`${loser.data}/standby.signal`)).toBe(false);
    writeFileSync(rows, 'unlogged\n');
    expect(await lightcone(`${applying} --hosts hosts.json`)).toMatchObject({ code: 0 });
  });

  it('the undo pauses and delays a standby again, and its copy has the commits that are only in its WAL', async () => {
    const { stage, winner, loser, recover } = await withStoredCommit();
    const state = "SELECT concat(pg_is_wal_replay_paused(), ' ', current_setting('recovery_min_apply_delay'))";
    stage.write('no-stop.json', JSON.stringify({ recover: 1, hosts: { [loser.node]: { stop: ['false'] } } }));
    expect((await recover(`--apply --keep ${winner.node} --hosts no-stop.json`)).err).toContain('the command `stop`');
    expect(await loser.sql(state)).toBe('f 0');
    expect(await recover('--undo')).toMatchObject({ code: 0 });
    expect(await loser.sql(state)).toBe('t 1h');
    const copy = await openedCopy(stage);
    expect(copy.sql('SELECT v FROM t')).toBe('shared\nonly stored');
    await copy.close();
  });

  it('a restarted standby that does not know the end of its WAL is refused until it has replayed it', async () => {
    const { stage, winner, loser, recover } = await withStoredCommit();
    await loser.stop();
    await loser.start();
    expect(await recover('--json')).toMatchObject({ code: 2, err: expect.stringContaining('without recovery_min_apply_delay') });
    await loser.set('recovery_min_apply_delay', '0');
    await loser.until('count(*) = 2 FROM t');
    stage.write('hosts.json', JSON.stringify({ recover: 1, hosts: commandsFor(stage, loser.port, loser.data) }));
    const { code, out, err } = await recover(`--apply --keep ${winner.node} --hosts hosts.json`);
    expect(code, out + err).toBe(0);
  });
});
