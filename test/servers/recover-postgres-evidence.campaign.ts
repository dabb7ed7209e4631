/** The evidence that a save needs besides the rows: which commits were acknowledged, and WAL that only the archive has. */
import { describe, expect, it } from 'vitest';
import { commandsFor } from '../../tools/drills/recover/postgres-scenes.ts';
import { missingFor } from '../../tools/drills/table/programs.ts';
import { connect, splitPostgres } from '../support/split-postgres.ts';

async function recoverAndReapply({ lightcone, applying, winner }: Awaited<ReturnType<typeof splitPostgres>>, more = '') {
  const { code, out, err } = await lightcone(`${applying}${more} --hosts hosts.json`);
  expect(code, out + err).toBe(0);
  const { notPutBack } = JSON.parse((await lightcone('recover reapply lightcone-recovery --apply --json')).out);
  return [await winner.sql("SELECT string_agg(v, ',' ORDER BY v) FROM t"), notPutBack.transactions];
}

describe.skipIf(missingFor('postgres').length > 0)('the evidence of a save (needs PostgreSQL)', { timeout: 300_000 }, () => {
  it.for(['a standby connects', 'the setting is cleared'])('a commit whose session ended before %s is held back', async (remedy) => {
    const split = await splitPostgres([]);
    const { loser, stage } = split;
    await loser.set('synchronous_standby_names', '*');
    // The checkpointer is the process that turns waiting on.
    await loser.sql('CHECKPOINT');
    const waiting = expect((await connect(loser)).query("INSERT INTO t VALUES ('abandoned')")).rejects.toThrow(/terminat/);
    await loser.until("pg_terminate_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'");
    await waiting;
    const standby = remedy === 'a standby connects' ? await loser.standby() : null;
    if (standby === null) await loser.set('synchronous_standby_names', '');
    else {
      const hosts = { ...commandsFor(stage, loser.port, loser.data), ...commandsFor(stage, standby.port, standby.data) };
      stage.write('hosts.json', JSON.stringify({ recover: 1, hosts }));
    }
    await loser.sql("INSERT INTO t VALUES ('confirmed')");
    expect(await recoverAndReapply(split, standby === null ? '' : ` ${standby.address('postgres')}`)).toEqual([
      'confirmed',
      { unacknowledged: 1 },
    ]);
  });

  it('WAL that both sides have recycled is read from a compressed archive', async () => {
    const split = await splitPostgres(async (server) => {
      await server.sql(
        'ALTER SYSTEM SET archive_mode = on',
        `ALTER SYSTEM SET archive_command = 'mkdir -p "old wal" && gzip -1 <%p >"old wal/%f.gz"'`,
      );
      await server.stop();
      await server.start();
    });
    await split.loser.sql("INSERT INTO t VALUES ('lost')");
    await split.winner.sql("INSERT INTO t VALUES ('kept')");
    for (const server of [split.loser, split.winner]) {
      await server.set('wal_keep_size', '0');
      const segment = await server.sql('SELECT pg_walfile_name(pg_switch_wal())');
      await server.until(`last_archived_wal = '${segment}' FROM pg_stat_archiver`);
      expect(await server.sql('CHECKPOINT', `SELECT count(*) FROM pg_ls_waldir() WHERE name = '${segment}'`)).toBe('0');
    }
    expect(await recoverAndReapply(split)).toEqual(['kept,lost', {}]);
  });
});
