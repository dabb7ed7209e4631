/** The fence of `lightcone recover` on PostgreSQL: its undo, and a user who may not set it. */
import { readFileSync, statSync, truncateSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { missingPrograms } from '../../tools/drills/table/postgres-servers.ts';
import { allText, obey, SECRET } from '../support/postgres-operator.ts';
import { splitPostgres } from '../support/split-postgres.ts';

const USERS = 'CREATE TABLE users (id serial PRIMARY KEY, name text UNIQUE)';

async function withAlice(...more: readonly string[]) {
  const split = await splitPostgres([USERS, ...more]);
  for (const server of [split.loser, split.winner]) await server.sql("INSERT INTO users (name) VALUES ('alice')");
  return split;
}

describe.skipIf(missingPrograms().length > 0)('recover on PostgreSQL (needs PostgreSQL and PgBouncer)', { timeout: 600_000 }, () => {
  it('a fence survives a restart, keeps a second recovery away, and is taken back exactly, also from a file that was cut short', async () => {
    const { stage, loser, winner, lightcone, started, addresses, applying } = await withAlice("ALTER SYSTEM SET autovacuum = 'on'");
    const files = () =>
      [loser, winner].flatMap(({ data }) =>
        ['pg_hba.conf', 'postgresql.auto.conf'].map((name) => readFileSync(`${data}/${name}`, 'utf8').split('\n').filter(Boolean).sort()),
      );
    const before = files();
    const first = started(applying);
    await stage.until('it waits for the stop', () => first.out().includes('/pg_ctl stop'));
    expect((await lightcone(applying)).err).toContain('another recovery is running');
    expect((await lightcone(`recover ${addresses} --apply --keep ${loser.node} --folder other`)).err).toContain(
      'another recovery, from 127.0.0.1',
    );
    first.child.kill('SIGINT');
    expect((await first.ended).code).toBe(130);
    expect((await lightcone(`recover ${addresses} --apply --keep ${loser.node} --folder other`)).err).toContain(
      'is fenced by a recovery that keeps another',
    );
    expect((await lightcone(`recover ${addresses} --apply --keep ${loser.node}`)).err).toContain(
      `unfinished recovery that keeps ${winner.node}`,
    );
    await loser.stop();
    await loser.spawn();
    await stage.until('watch names the fence', async () =>
      (await lightcone(`watch --once ${addresses}`)).out.includes('is fenced by `lightcone recover`'),
    );
    await expect(loser.sql('SELECT 1')).rejects.toThrow('SQL_28000');
    // As a full disk leaves it.
    const rules = `${loser.data}/pg_hba.conf`;
    truncateSync(rules, readFileSync(rules, 'utf8').indexOf('scram-sha-256\n# lightcone recover: last'));
    expect(await lightcone(`recover ${addresses} --undo`)).toMatchObject({ code: 0 });
    await loser.until("to_regrole('lightcone_recover') IS NULL");
    await loser.sql("INSERT INTO users (name) VALUES ('bob')");
    expect(files()).toEqual(before);
    expect(statSync(`${loser.data}/pg_hba.conf.lightcone`).mode & 0o777).toBe(0o600);
  });

  it('a user who is no superuser is asked to run the fence, and no password is printed or stored', async () => {
    const split = await withAlice(
      `SET password_encryption = 'scram-sha-256'; CREATE ROLE reader LOGIN PASSWORD '${SECRET}' IN ROLE pg_monitor`,
      // PostgreSQL 13 lacks this role.
      `DO $$ BEGIN GRANT pg_read_all_data TO reader;
        EXCEPTION WHEN undefined_object THEN GRANT SELECT ON ALL TABLES IN SCHEMA public TO reader; GRANT SELECT ON ALL SEQUENCES IN SCHEMA public TO reader; END $$`,
      'CREATE ROLE app LOGIN',
    );
    const { loser, winner, started, folder } = split;
    const addresses = [loser, winner].map((server) => server.address(`reader:${SECRET}`)).join(' ');
    const plan = await started(`recover ${addresses}`).ended;
    expect(plan.out).toContain(`recover postgres://reader@${loser.node}`);
    const recovery = started(`recover ${addresses} --apply --keep ${winner.node} --hosts hosts.json`);
    const { code, out, err } = await obey(recovery);
    expect(code, out + err).toBe(0);
    expect(out).toMatch(/no superuser[\s\S]+\$ psql .*fence\.sql\n +Fenced: [\s\S]+The full copy is in/);
    expect(plan.out + out + err + allText(folder)).not.toContain(SECRET);
  });
});
