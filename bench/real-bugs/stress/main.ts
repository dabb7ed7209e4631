/**
 * `main.ts BUG PROGRAM CPU_SECONDS`: the stress test of one installed program, which prints its `Outcome` as JSON. It starts the
 * program afresh, puts load on it and checks it, until it finds the bug or has used its CPU time. Some bugs need a start and others
 * need load, so each load phase gets as much CPU time as its start took.
 */
import { dirname } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Random } from '../../../src/base/core/index.ts';
import { familyCpuSeconds } from '../../command/cpu-time.ts';
import { type Bug, bugs } from '../catalog.ts';
import type { Outcome } from '../outcome.ts';
import { Deployment } from './deployment.ts';
import { Load } from './load.ts';
import { Machine } from './machine.ts';
import type { Program } from './program.ts';

const LEAST_LOAD_CPU_SECONDS = 2;
/** A service that mostly waits would need hours to use its CPU time. */
const LONGEST_LOAD_MS = 10_000;
const MEASURE_MS = 250;

const [name, file = '', budget] = process.argv.slice(2);
const { reason } = bugs.find((bug) => bug.name === name) as Bug;
const program = (await import(pathToFileURL(file).href)).default as Program;
const random = new Random(Date.now() % 2 ** 32, 'stress');
const machine = new Machine();

async function runLoad(load: Load, cpuSeconds: number): Promise<void> {
  const [endCpu, endMs] = [familyCpuSeconds() + cpuSeconds, performance.now() + LONGEST_LOAD_MS];
  let isOver = false;
  const meter = setInterval(() => {
    isOver = familyCpuSeconds() >= endCpu || performance.now() >= endMs;
  }, MEASURE_MS);
  await load.run(() => isOver).finally(() => clearInterval(meter));
}

async function startLoadAndCheck(): Promise<{ readonly violation: string | null; readonly acknowledged: number }> {
  const cpuBefore = familyCpuSeconds();
  const databases = await machine.freshDatabases();
  const deployment = new Deployment(machine, program);
  try {
    await deployment.start(dirname(file), databases, random);
    const load = new Load(program, deployment, databases, random);
    if (deployment.crash === null) await runLoad(load, Math.max(LEAST_LOAD_CPU_SECONDS, familyCpuSeconds() - cpuBefore));
    const failure = deployment.crash ?? (await load.check());
    return { violation: deployment.crash ?? failure, acknowledged: load.history.filter(({ ok }) => ok).length };
  } finally {
    await deployment.stop();
    await databases.close();
  }
}

/** A violation for another reason does not end the search. */
async function search(): Promise<Outcome> {
  await machine.start(program, dirname(file));
  const cpuBefore = familyCpuSeconds();
  let [count, cpuSeconds, message] = [0, 0, ''];
  while (cpuSeconds < Number(budget) && !reason.test(message)) {
    const { violation, acknowledged } = await startLoadAndCheck();
    count += acknowledged;
    message = violation ?? message;
    cpuSeconds = familyCpuSeconds() - cpuBefore;
  }
  if (message !== '') return { verdict: 'violation', message, count, cpuSeconds };
  return count > 0
    ? { verdict: 'pass', message, count, cpuSeconds }
    : { verdict: 'unknown', message: 'no operation was acknowledged', count, cpuSeconds };
}

console.log(JSON.stringify(await search().finally(() => machine.stop())));
