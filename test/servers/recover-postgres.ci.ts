/** `lightcone recover` on two PostgreSQL primaries: its plan, its refusals, its undo, and the steps that a person runs. */
import { existsSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { missingPrograms, PASSWORD, PostgresServer } from '../../tools/drills/table/postgres-servers.ts';
import { byLevel } from '../support/level.ts';
import { obey } from '../support/postgres-operator.ts';
import { splitPostgres } from '../support/split-postgres.ts';

const USERS = 'CREATE TABLE users (id serial PRIMARY KEY, name text UNIQUE)';

async function withAlice(...more: readonly string[]) {
  const split = await splitPostgres([USERS, ...more]);
  for (const server of [split.loser, split.winner]) await server.sql("INSERT INTO users (name) VALUES ('alice')");
  return split;
}

describe.skipIf(missingPrograms().length > 0)('recover on PostgreSQL (needs PostgreSQL and PgBouncer)', { timeout: 600_000 }, () => {
  it('the plan changes nothing, and unsafe requests are refused', async () => {
    const { stage, loser, winner, lightcone, started, addresses, applying } = await withAlice();
    await winner.sql("INSERT INTO users (name) SELECT 'user' || g FROM generate_series(1, 5000) g");
    const state = () =>
      Promise.all([loser, winner].map((one) => one.sql('SELECT concat(max(xmin::text), pg_conf_load_time()) FROM pg_authid')));
    const before = await state();
    const watch = await lightcone(`watch --once ${addresses}`);
    expect(watch.out).toContain(`npx lightcone recover postgres://${loser.node} postgres://${winner.node}`);
    const { code, out } = await lightcone(`recover ${addresses}`);
    expect(code).toBe(0);
    expect(out).toMatch(
      new RegExp(`${loser.node} +primary +1 +0/\\w+ +[\\d,]+ bytes[\\s\\S]+forked at LSN 0/\\w+[\\s\\S]+Proposal: keep ${winner.node}`),
    );
    expect(out.replace(/\s+/g, ' ')).toMatch(/has written the most log.* 1\. Fence .* IRREVERSIBLE.* --apply --keep \S+ --expect \w{8} $/);
    expect(out.replace(/\s+/g, ' ')).toContain(`add the line ${winner.node}:*:postgres:PASSWORD to ~/.pgpass`);
    expect(existsSync(stage.path('lightcone-recovery'))).toBe(false);

    const refusal = async (line: string) => {
      const result = await started(line, { PGPASSWORD: PASSWORD }).ended;
      expect(result.code, result.out).toBe(2);
      return result.err;
    };
    const standby = await winner.standby();
    expect(await refusal(`recover ${addresses} --apply`)).toContain('--apply needs --keep NODE');
    expect(await refusal(`recover ${winner.address()} ${standby.address()}`)).toContain('there is no split brain');
    if (byLevel({ test: false, all: true })) {
      const stranger = await PostgresServer.primary(stage);
      expect(await refusal(`recover ${addresses} --apply --keep x:1`)).toContain(`the choices are ${loser.node} and ${winner.node}`);
      expect(await refusal(`recover ${winner.address()} ${stranger.address()}`)).toContain('unrelated clusters');
      expect(await refusal(`recover ${winner.address()} ${await loser.pooler()}`)).toContain('is a connection pooler');
    }
    const expected = /--expect \w+/.exec(out)?.[0];
    await standby.promote();
    expect(await refusal(`recover ${addresses} ${standby.address('postgres')} --apply --keep ${winner.node} ${expected}`)).toContain(
      'have changed since',
    );
    await standby.stop();
    expect(await refusal(`${applying} ${standby.address('postgres')}`)).toContain('so its role is unknown');
    expect(await state()).toEqual(before);
  });

  it('the printed commands work, and a server that comes back as a primary is fenced and saved again', async () => {
    const { loser, started, applying, rows } = await withAlice();
    const { code, out, err } = await obey(started(`${applying} --wait 60s`), (line) =>
      line.includes('/pg_rewind ') ? line.replace(/ --write-recovery-conf.*/, '') : line.replace('/after-restore/', '/'),
    );
    expect(code, out + err).toBe(0);
    expect(out).toMatch(
      /\.pgpass[\s\S]+\$ \S+\/pg_rewind [\s\S]+Only if the rewind fails[\s\S]+has come back as a primary[\s\S]+Fenced: [\s\S]+\$ \S+\/pg_basebackup /,
    );
    expect(out.replace(/\s+/g, ' ')).toMatch(/What to do next.*has a superuser's password, in postgresql.auto.conf/);
    expect(rows()[0]).toMatchObject({ row: { name: 'alice' }, conflict: 'both sides inserted this key, with equal values' });
    expect(await loser.sql('SELECT pg_is_in_recovery()')).toBe('t');
  });
});
