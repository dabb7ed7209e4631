/**
 * Recoveries that release 0343bf1b left interrupted. Each folder of `test/released/recovery-1` is what that release wrote until it was
 * killed. The test puts live servers into the recorded state, and replaces the recorded ports, ids and positions with theirs.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { type Side, savedRecoveryIn } from '../../src/production/recover/index.ts';
import { AS_OWNER, postgresTool } from '../../tools/drills/recover/postgres-scenes.ts';
import { savedFiles } from '../../tools/drills/recover/scene.ts';
import { missingPrograms } from '../../tools/drills/table/postgres-servers.ts';
import { byLevel } from '../support/level.ts';
import { splitPostgres } from '../support/split-postgres.ts';

type Split = Awaited<ReturnType<typeof splitPostgres>>;

const FENCE_RULES = `# lightcone recover: begin
host all lightcone_recover all scram-sha-256
local "postgres" all reject
host "postgres" all all reject
# lightcone recover: end
`;

/** Does what the recorded steps did to the servers. Returns the loser's snapshot. */
async function fenceAsReleased({ loser, winner }: Split) {
  await winner.set('wal_keep_size', '2049MB');
  const rules = `${loser.data}/pg_hba.conf`;
  const settings = ['default_transaction_read_only = on', 'synchronous_standby_names = lightcone_fence', 'autovacuum = off'];
  await loser.set('autovacuum', 'off');
  await loser.sql('CREATE ROLE lightcone_recover SUPERUSER LOGIN');
  writeFileSync(rules, FENCE_RULES + readFileSync(rules, 'utf8'));
  return (await loser.sql(
    ...[...settings, "wal_keep_size = '1000GB'"].map((setting) => `ALTER SYSTEM SET ${setting}`),
    'SELECT txid_current_snapshot() FROM pg_reload_conf()',
  )) as string;
}

/** The saved files keep their bytes, so that their recorded checksums hold. */
function installSample(name: string, { folder, loser }: Split, sides: readonly Side[], snapshot: string) {
  const sample = fileURLToPath(new URL(`../released/recovery-1/${name}`, import.meta.url));
  const journal = readFileSync(join(sample, 'journal.jsonl'), 'utf8');
  const recorded: readonly Side[] = JSON.parse(journal.split('\n')[0] as string).plan.sides;
  const numbersOf = ({ node, history, position, forks }: Side) =>
    [node.split(':')[1], history.split(' ')[0], position, Object.values(forks)[0]?.position].map(String);
  const live = sides.flatMap(numbersOf);
  const numbers = new Map(recorded.flatMap(numbersOf).map((number, i) => [number, live[i]]));
  const adapt = (text: string) =>
    text
      .replace(/\b\d+\b/g, (number) => numbers.get(number) ?? number)
      .replace(/"\d+:\d+:"/g, `"${snapshot}"`)
      .replace(/\/var\/lib\/sample\/[\w-]+\/postgres-\d+/g, loser.data);
  for (const entry of readdirSync(sample, { recursive: true, withFileTypes: true }).filter((one) => one.isFile())) {
    const source = join(entry.parentPath, entry.name);
    const target = join(folder, adapt(relative(sample, source)));
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, entry.name === 'journal.jsonl' ? adapt(journal) : readFileSync(source));
  }
}

function rewind({ loser, winner }: Split) {
  const source = `host=127.0.0.1 port=${winner.port} user=postgres`;
  const [program = '', ...args] = [...AS_OWNER, postgresTool('pg_rewind'), '-N', '-R', '-D', loser.data, '--source-server', source];
  execFileSync(program, args, { stdio: 'ignore', cwd: '/' });
}

const samples = byLevel({ test: ['after-stop'], all: ['after-save', 'after-stop', 'before-rewind', 'after-rewind'] });

describe.skipIf(missingPrograms().length > 0)('a recovery of release 0343bf1b (needs PostgreSQL and PgBouncer)', () => {
  it.each(samples)('resumes from the point %s', { timeout: 600_000 }, async (name) => {
    const split = await splitPostgres(['CREATE TABLE users (id int PRIMARY KEY, name text)']);
    const { loser, winner, lightcone, addresses, applying, folder } = split;
    await loser.sql("INSERT INTO users VALUES (1, 'only on the loser')");
    await winner.sql("INSERT INTO users VALUES (2, 'only on the winner')", 'CHECKPOINT');
    const { sides } = JSON.parse((await lightcone(`recover ${addresses} --json`)).out);
    installSample(name, split, sides, await fenceAsReleased(split));
    if (name !== 'after-save') await loser.stop();
    if (name === 'after-rewind') rewind(split);

    const { code, out, err } = await lightcone(`${applying} --hosts hosts.json`);
    expect(code, out + err).toBe(0);
    expect(out).toContain('Resuming the recovery');
    expect(await loser.sql("SELECT concat(pg_is_in_recovery(), ' ', string_agg(name, ', ')) FROM users")).toBe('t only on the winner');
    for (const path of savedFiles(folder, '.rows.jsonl')) expect(readFileSync(path, 'utf8')).toContain('only on the loser');
    const copies = savedFiles(folder, 'base.tar').map((path) => readFileSync(path).includes('only on the loser'));
    expect(copies).toEqual(name === 'after-rewind' ? [] : [true]);
    const { kept } = savedRecoveryIn(folder).journal;
    expect(kept.map(({ step }) => step)).toEqual([`save ${loser.node}`, ...copies.map(() => `copy ${loser.node}`)]);
  });
});
