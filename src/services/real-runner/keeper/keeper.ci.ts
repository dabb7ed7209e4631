import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { Command } from '../program.ts';
import { startKeeper } from './keeper.ts';

const outside = mkdtempSync(join(tmpdir(), 'keeper-test-'));
afterAll(() => rmSync(outside, { recursive: true }));

const env = { PATH: '/usr/bin:/bin' };
const shell = (line: string): Command => ({ file: 'sh', args: ['-c', line], cwd: outside });

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

it('the keeper reports the output and the end of a process, also of a process that cannot start', async () => {
  const keeper = await startKeeper();
  const echo = keeper.spawn(shell('cat; echo "$WORD" >&2; exit 3'), { env: { ...env, WORD: 'two' }, input: 'one\n' });
  expect(await echo.ended).toBe(3);
  expect(echo.output().split('\n').sort()).toEqual(['', 'one', 'two']);
  expect(await keeper.spawn({ file: 'no-such-program', args: [], cwd: outside }, { env }).ended).toBe('ENOENT');
  const sleeper = keeper.spawn(shell('exec sleep 600'), { env, signal: 'SIGTERM' });
  await sleeper.stop();
  expect(await sleeper.ended).toBe('SIGTERM');
  await keeper.close();
});

it('close ends process groups, runs the commands that were not cancelled, and removes the folder without following links', async () => {
  const keeper = await startKeeper();
  expect(statSync(keeper.folder).mode & 0o777).toBe(0o711);
  writeFileSync(join(outside, 'kept'), '');
  symlinkSync(outside, join(keeper.folder, 'link'));
  const line = `cd ${keeper.folder}; mkdir -p a/b; touch a/b/c; chmod 0 a/b; chmod 500 a; sleep 600 & echo $!; wait`;
  const parent = keeper.spawn(shell(line), { env });
  await expect.poll(() => parent.output()).toMatch(/\d\n/);
  keeper.runAtEnd(shell('touch "$NAME"'), { ...env, NAME: 'ran' });
  keeper.runAtEnd(shell('touch cancelled'), env)();
  await keeper.close();
  expect(existsSync(keeper.folder)).toBe(false);
  expect(readdirSync(outside).sort()).toEqual(['kept', 'ran']);
  await expect.poll(() => isAlive(Number(parent.output()))).toBe(false);
});

const IN_WORKER = `import { Worker } from 'node:worker_threads';
new Worker(\`(async () => {
  const keeper = await (await import(${JSON.stringify(import.meta.resolve('./keeper.ts'))})).startKeeper();
  const kept = keeper.spawn({ file: 'sh', args: ['-c', 'echo $$; exec sleep 600'], cwd: '/' }, { env: { PATH: '/usr/bin:/bin' } });
  while (kept.output() === '') await new Promise((resolve) => setTimeout(resolve, 10));
  console.log(JSON.stringify({ folder: keeper.folder, pid: Number(kept.output()) }));
})()\`, { eval: true, execArgv: [] });`;

it.each(['SIGKILL', 'SIGINT'])('the keeper cleans up after %s to the whole process group of its parent', async (signal) => {
  const parent = spawn(process.execPath, ['--input-type=module', '-e', IN_WORKER], {
    detached: true,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const { folder, pid } = JSON.parse(String(await once(parent.stdout, 'data')));
  expect([existsSync(folder), isAlive(pid)]).toEqual([true, true]);
  process.kill(-(parent.pid as number), signal);
  await expect.poll(() => [existsSync(folder), isAlive(pid)]).toEqual([false, false]);
});
