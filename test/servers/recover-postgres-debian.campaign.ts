/** The printed commands of a resync, for a server whose configuration lies outside its data folder, as on Debian. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { postgresTool } from '../../tools/drills/recover/postgres-scenes.ts';
import { missingFor } from '../../tools/drills/table/programs.ts';
import { asOwner } from '../support/drawn-postgres-settings.ts';
import { allText, obey, SECRET } from '../support/postgres-operator.ts';
import { splitPostgres } from '../support/split-postgres.ts';

const SETTINGS = ['work_mem', 'synchronous_standby_names', 'cluster_name', 'archive_cleanup_command', 'hba_file'];

describe.skipIf(missingFor('postgres').length > 0)("a loser with Debian's folders (needs PostgreSQL)", { timeout: 900_000 }, () => {
  // After a crash, pg_rewind first starts the server, which then needs its configuration file.
  it.for([
    ['a clean stop', 'fast'],
    ['a crash', 'immediate'],
  ])('the printed pg_rewind works after %s, and the loser keeps its files and its command line', async ([, mode], { skip }) => {
    const { loser, winner, started, applying, folder } = await splitPostgres([]);
    const version = Number(await loser.sql('SHOW server_version_num'));
    skip(mode === 'immediate' && version < 150_000, 'pg_rewind has --config-file only from version 15');
    await loser.sql("INSERT INTO t VALUES ('lost')");
    await winner.sql("INSERT INTO t VALUES ('kept')");
    await winner.set('work_mem', '9MB');
    await loser.set('synchronous_standby_names', 'partner');
    await loser.stop();
    asOwner(
      `mkdir "$1-etc"; cd "$1"; mv postgresql.conf pg_hba.conf pg_ident.conf "$1-etc"; echo "data_directory = '$1'" >> "$1-etc/postgresql.conf"
      "$2" start -D "$1-etc" -l "$1.debian" -o "-p $3 -c cluster_name=15/main -c 'archive_cleanup_command=true ${SECRET}'"`,
      ...[loser.data, postgresTool('pg_ctl'), `${loser.port}`],
    );
    const state = async () => [
      readFileSync(`${loser.data}-etc/pg_hba.conf`, 'utf8'),
      ...(await Promise.all(SETTINGS.map((name) => loser.sql(`SHOW ${name}`)))),
    ];
    const before = await state();

    const { code, out, err } = await obey(started(`${applying} --wait 5m --timeout 60s`), (line) =>
      line.replace(' -m fast', ` -m ${mode}`),
    );
    expect(code, out + err).toBe(0);
    expect(out).toMatch(/\$ \S+\/pg_ctl stop .* -m fast\n[\s\S]+\$ \S+\/pg_rewind /);
    expect(out + err + allText(folder)).not.toContain(SECRET);
    expect(await state()).toEqual(before);
    expect(await loser.sql("SELECT concat(pg_is_in_recovery(), ' ', string_agg(v, '')) FROM t")).toBe('t kept');
  });
});
