/** How soon `lightcone recover` fences, and how fast it compares a table of a million rows, beside two dumps and a diff. */
import { execFileSync, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ended } from '../src/cli/testing.ts';
import { commandsFor, postgresTool, rewindablePrimary } from '../tools/drills/recover/postgres-scenes.ts';
import { recoveryDrills } from '../tools/drills/recover/recovery-drills.ts';
import { runScene } from '../tools/drills/recover/run-scene.ts';
import { savedLines } from '../tools/drills/recover/scene.ts';
import { Stage } from '../tools/drills/table/stage.ts';
import { root } from '../tools/modules.ts';
import { type Figure, NO_SLOWER, type Timing, wallMs } from './measure.ts';

export const name = 'recover';
export const needsBuild = true;
export const rounds = 1;

const COMMAND = join(root, 'bench/built-command.js');
const ROWS = 1_000_000;
const FENCED = ['recover-postgres', 'recover-postgres-patroni', 'recover-redis-sentinel', 'recover-etcd'];
const TABLE = `CREATE TABLE users (id serial PRIMARY KEY, name text UNIQUE, note text, at timestamptz DEFAULT now());
  INSERT INTO users (name, note) SELECT 'user' || g, md5(g::text) FROM generate_series(1, ${ROWS}) g`;

/** Runs the recovery, and samples the peak of its resident memory. */
async function recover(stage: Stage, args: readonly string[]): Promise<number> {
  const child = spawn(process.execPath, [COMMAND, 'recover', ...args], { cwd: stage.folder });
  let peakMb = 0;
  child.stdout.on('data', () => {
    const status = child.exitCode === null ? readFileSync(`/proc/${child.pid}/status`, 'utf8') : '';
    peakMb = Math.max(peakMb, Number(/VmHWM:\s*(\d+)/.exec(status)?.[1] ?? 0) / 1024);
  });
  const { code, out, err } = await ended(child);
  if (code !== 0) throw new Error(out + err);
  return peakMb;
}

async function million(changed: number, bar: string): Promise<readonly Figure[]> {
  const stage = new Stage(new AbortController().signal);
  try {
    const loser = await rewindablePrimary(stage, "wal_keep_size = '4GB'");
    await loser.sql(TABLE);
    const winner = await loser.standby();
    await winner.promote();
    await loser.sql(`UPDATE users SET note = 'loser' WHERE id <= ${changed}`);
    await winner.sql("UPDATE users SET note = 'winner' WHERE id % 1000 = 0");
    const dump = (port: number): string => `<(${postgresTool('pg_dump')} -h 127.0.0.1 -p ${port} -U postgres -a -t users | LC_ALL=C sort)`;
    const peerMs = wallMs(() => execFileSync('bash', ['-c', `LC_ALL=C comm -3 ${dump(loser.port)} ${dump(winner.port)} >/dev/null`]));
    const backup = ['-h', '127.0.0.1', '-p', `${loser.port}`, '-U', 'postgres', '-c', 'fast', '-F', 'tar', '-D', stage.path('backup')];
    const backupMs = wallMs(() => execFileSync(postgresTool('pg_basebackup'), backup));
    const hosts = stage.write('hosts.json', JSON.stringify({ recover: 1, hosts: commandsFor(stage, loser.port, loser.data) }));
    const peakMb = await recover(stage, [
      loser.address('postgres'),
      winner.address('postgres'),
      '--apply',
      '--keep',
      winner.node,
      '--hosts',
      hosts,
    ]);
    const folder = stage.path('lightcone-recovery/1');
    if (savedLines(folder, '.rows.jsonl').length !== changed) throw new Error('the saved rows are not the changed ones');
    const journal = readFileSync(join(folder, 'journal.jsonl'), 'utf8').trim().split('\n');
    const msOf = (verb: string): number => {
      const times = journal
        .map((line) => JSON.parse(line))
        .flatMap(({ step, at }) => (step === `${verb} ${loser.node}` ? [Date.parse(at)] : []));
      return Math.max(...times) - Math.min(...times);
    };
    const [ms, copyMs] = [msOf('save'), msOf('copy')];
    const what = `a million rows, ${changed.toLocaleString('en')} changed`;
    return [
      { metric: `${what}: save`, value: ms / 1000, unit: 's', note: 'one run; both servers on the same machine' },
      {
        metric: `${what}: copy`,
        value: copyMs / 1000,
        unit: 's',
        note: 'taken, verified against its manifest, and its checksums recorded',
      },
      { metric: `${what}: copy beside pg_basebackup`, value: copyMs / backupMs, unit: 'x', note: 'which does not read its copy again' },
      { metric: `${what}: memory`, value: peakMb, unit: 'MB', bar: '<= 300', note: 'peak of the whole command' },
      {
        metric: `${what}: save beside pg_dump`,
        value: ms / peerMs,
        unit: 'x',
        bar,
        note: 'two sorted dumps and comm, which show neither who changed a row nor conflicts',
      },
    ];
  } finally {
    await stage.end();
  }
}

export async function timings(): Promise<Timing[]> {
  const figures: Timing[] = [];
  for (const drill of recoveryDrills.filter((one) => FENCED.includes(one.name))) {
    const { failures, fencedAfterMs } = await runScene(drill, 'undisturbed', new AbortController().signal, COMMAND);
    if (failures.length > 0 || fencedAfterMs === null) throw new Error(`${drill.name}: ${failures.join('; ')}`);
    figures.push({
      metric: `fenced, ${drill.name}`,
      value: fencedAfterMs / 1000,
      unit: 's',
      bar: NO_SLOWER,
      resolution: 0.5,
      note: 'one run, from the start of the command',
    });
  }
  return figures;
}

export const run = async (): Promise<Figure[]> => [...(await million(1000, '<= 26')), ...(await million(ROWS, '<= 30'))];
