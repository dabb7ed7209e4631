/**
 * What it costs to start a large service again and again: `auth-service`, on better-auth. A start lasts until the first answer.
 * Starts in the simulator and under plain `node` take turns, so that both meet the same machine. Then the memory of 200 seeds in a test.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { simulateProgram } from '../src/services/simulated-runner/index.ts';
import { installLocked } from '../test/frameworks/install.ts';
import { type Figure, median } from './measure.ts';

export const name = 'service-starts';

const project = new URL('auth-service/', import.meta.url);
const entry = fileURLToPath(new URL('server.js', project));

const ROUNDS = 7;
const STARTS_OF_ROUND = 5;
const SEEDS = 200;
/** The unit of /proc/PID/stat. */
const TICK_MS = 10;

/** CPU time of all threads. `databaseUrl` leads nowhere: neither kind of start includes a database. */
async function coldStartMs(databaseUrl: string): Promise<number> {
  const env = { HOST: '127.0.0.1', PORT: '0', DATABASE_URL: databaseUrl };
  const child = spawn(process.execPath, [entry], { env, stdio: ['ignore', 'pipe', 'ignore'] });
  const exited = once(child, 'exit');
  try {
    for await (const line of createInterface(child.stdout)) {
      if (!/^\d+$/.test(line)) continue;
      await expectHealthy(`http://127.0.0.1:${line}`);
      const [user, system] = readFileSync(`/proc/${child.pid}/stat`, 'utf8').split(') ')[1]?.split(' ').slice(11, 13) ?? [];
      return TICK_MS * (Number(user) + Number(system));
    }
    throw new Error(`${entry} ended before it listened`);
  } finally {
    child.kill();
    await exited;
  }
}

async function expectHealthy(url: string): Promise<void> {
  const text = await (await fetch(`${url}/health`)).text();
  if (text !== 'ok') throw new Error(`${url}/health answered ${text}`);
}

/** Each start is a seed of its own, so it also pays for the simulator's run, for its client, and for collecting the earlier instances. */
async function warmStartMs(): Promise<number> {
  const options = { entry, nodes: 1, env: { DATABASE_URL: 'postgres://n1:1/none' }, seeds: STARTS_OF_ROUND, repeat: false };
  const before = process.cpuUsage();
  await simulateProgram(options, async (sim) => {
    await sim.sleep(10);
    await expectHealthy(sim.url('n1'));
  });
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000 / STARTS_OF_ROUND;
}

async function starts(emptyFolder: string): Promise<Figure> {
  const [cold, warm]: [number[], number[]] = [[], []];
  // This round compiles the modules.
  await warmStartMs();
  for (let round = 0; round < ROUNDS; round++) {
    cold.push(await coldStartMs(`postgres:///none?host=${encodeURIComponent(emptyFolder)}`));
    warm.push(await warmStartMs());
  }
  return {
    metric: 'a warm start of a better-auth service in the simulator',
    value: Math.round((100 * median(warm)) / median(cold)) / 100,
    unit: 'times the CPU time of a cold start under plain node',
    bar: '<= 0.4',
    note: `${Math.round(median(warm))} ms and ${Math.round(median(cold))} ms until the first answer, medians of ${ROUNDS} rounds`,
  };
}

function memoryOfTest(result: string): Figure {
  const env = { ...process.env, SEEDS: String(SEEDS), RESULT: result };
  execFileSync(process.execPath, ['--test', 'sign-ups.js'], { cwd: project, env, stdio: 'inherit' });
  const { runs, peakBytes, cpuMs } = JSON.parse(readFileSync(result, 'utf8')) as { runs: number; peakBytes: number; cpuMs: number };
  return {
    metric: `${runs} seeds of two such instances in a test, peak memory`,
    value: Math.round(peakBytes / 1e7) / 100,
    unit: 'GB',
    bar: '<= 1.5',
    note: `resident in the process of node:test, without PostgreSQL; ${Math.round(cpuMs / runs)} ms of CPU a seed, with password hashing`,
  };
}

export async function run(): Promise<Figure[]> {
  installLocked(project);
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-starts-'));
  try {
    return [await starts(folder), memoryOfTest(join(folder, 'result.json'))];
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
