import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { ended } from '../testing.ts';
import { ProgressLine } from './process-io.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-process-'));
afterAll(() => rmSync(folder, { recursive: true }));
const here = (file: string): string => JSON.stringify(new URL(file, import.meta.url).href);
const command = fileURLToPath(new URL('../../../bin/lightcone.js', import.meta.url));

/** A process whose only verb works for ever, a round every few milliseconds, and never gives the event loop a turn. */
function slowProcess(body: string, stdout: 'pipe' | number = 'pipe', flags: readonly string[] = []): ChildProcess {
  const name = String(process.hrtime.bigint());
  const entry = join(folder, `${name}.mjs`);
  writeFileSync(
    entry,
    `import { work } from ${here('./worker-io.ts')};
const verb = { name: 'slow', summary: '', positionals: [], options: [], examples: [], async run(args, io) {
  for (let i = 1; ; i++) {
    const end = performance.now() + 5;
    while (performance.now() < end);
    ${body}
  }
} };
await work([verb]);`,
  );
  const program = join(folder, `${name}-main.mjs`);
  const url = JSON.stringify(pathToFileURL(entry).href);
  writeFileSync(program, `import { main } from ${here('./process-io.ts')}; await main(['slow'], new URL(${url}));`);
  return spawn(process.execPath, [...flags, program], { stdio: ['ignore', stdout, 'pipe'] });
}

const breathes = "io.breathe(() => i + ' rounds done');";

describe('the process', () => {
  it('on Ctrl-C says what was done so far and exits with 130', async () => {
    const child = slowProcess(`if (i === 3) io.out('three'); ${breathes}`);
    child.stdout?.once('data', () => child.kill('SIGINT'));
    expect(await ended(child)).toEqual({ code: 130, out: 'three\n', err: expect.stringMatching(/^interrupted: \d+ rounds done\n$/) });
  });

  it('names the phase on standard error while the command blocks its thread', { timeout: 60_000 }, async () => {
    const child = slowProcess(`if (i === 1) io.phase('migrating'); ${breathes}`);
    child.stderr?.once('data', () => child.kill('SIGINT'));
    expect(await ended(child)).toMatchObject({ out: '', err: expect.stringMatching(/^migrating \(\d+ s\)\n/) });
  });

  it('ends at the second Ctrl-C whatever it is doing', async () => {
    const child = slowProcess("if (i === 3) io.out('three');");
    child.stdout?.once('data', () => {
      child.kill('SIGINT');
      setTimeout(() => child.kill('SIGINT'), 1200);
    });
    expect(await ended(child)).toEqual({ code: 130, out: 'three\n', err: '' });
  });

  it('waits after Ctrl-C for a run that advances slowly and prints nothing', async () => {
    const child = slowProcess(`const { beat, beginRun } = await import(${here('../../base/core/index.ts')});
      beginRun(1);
      io.out('running');
      while (!io.signal.aborted) beat();
      for (let step = 0; step < 4; step++, beat()) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1600);
      return 1;`);
    child.stdout?.once('data', () => child.kill('SIGINT'));
    expect(await ended(child)).toEqual({ code: 1, out: 'running\n', err: '' });
  });

  it('ends quietly when the reader of its output goes away', async () => {
    const child = slowProcess("io.out('line ' + i);");
    child.stdout?.once('data', () => child.stdout?.destroy());
    expect(await ended(child)).toMatchObject({ code: 141, err: '' });
  });

  it.skipIf(!existsSync('/dev/full'))('says in one sentence that its output cannot be written (needs /dev/full)', async () => {
    const child = slowProcess("io.out('line ' + i);", openSync('/dev/full', 'w'));
    expect(await ended(child)).toEqual({ code: 5, out: '', err: 'LC_DISK_FULL: the output cannot be written (ENOSPC)\n' });
  });

  it('memory that runs out is one sentence, exit 3', async () => {
    // V8 grows the young generation by the timing of its collections. The second flag forces the largest, which is the worst case.
    const child = slowProcess('(globalThis.kept ??= []).push(Array.from({ length: 100000 }, (_, at) => ({ at })));', 'pipe', [
      '--max-old-space-size=60',
      '--min-semi-space-size=64',
    ]);
    expect(await ended(child)).toMatchObject({ code: 3, out: '', err: expect.stringMatching(/^LC_MEMORY: memory ran out .*\n$/) });
  });

  it('does not outlive the process before it (an older Node.js that started this one), however that ended', async () => {
    const before = join(folder, 'before.mjs');
    const args = JSON.stringify([command, 'simulate', 'raft', '--until', 'violation']);
    writeFileSync(
      before,
      `import { spawn } from 'node:child_process';
const child = spawn(process.execPath, ${args}, { stdio: 'ignore', env: { ...process.env, LIGHTCONE_PARENT: String(process.pid) } });
console.log(child.pid);`,
    );
    const parent = spawn(process.execPath, [before], { stdio: ['ignore', 'pipe', 'pipe'] });
    const pid = Number(await new Promise((resolve) => parent.stdout.once('data', resolve)));
    await new Promise((resolve) => setTimeout(resolve, 1000));
    parent.kill('SIGKILL');
    const alive = (): boolean => {
      try {
        return process.kill(pid, 0);
      } catch {
        return false;
      }
    };
    expect(alive()).toBe(true);
    await expect.poll(alive).toBe(false);
  });

  it('an error that nobody expected is one sentence, without a stack', async () => {
    const child = slowProcess("setTimeout(() => { throw new TypeError('x is undefined'); }); await new Promise(() => {});");
    expect(await ended(child)).toMatchObject({ code: 5, out: '', err: expect.stringMatching(/^LC_BUG: x is undefined \(.*\)\n$/) });
  });
});

describe('progress', () => {
  function line(isTTY: boolean): { written: string[]; show: (ms: number, text: string) => void; clear: () => void } {
    const written: string[] = [];
    let nowMs = 0;
    const progress = new ProgressLine(
      { isTTY, columns: 40, write: (text: string | Uint8Array) => written.push(String(text)) > 0 },
      () => nowMs,
    );
    const show = (ms: number, text: string): void => {
      nowMs = ms;
      progress.show(text);
    };
    return { written, show, clear: () => progress.clear() };
  }

  it('is one line, redrawn, on a terminal; it vanishes before other output', () => {
    const { written, show, clear } = line(true);
    show(50, 'too soon');
    show(120, '1 of 9');
    show(150, 'too soon');
    show(240, 'x'.repeat(60));
    clear();
    clear();
    expect(written).toEqual(['\r1 of 9\u001b[K', `\r${'x'.repeat(39)}\u001b[K`, '\r\u001b[K']);
  });

  it('is a plain line every ten seconds elsewhere', () => {
    const { written, show, clear } = line(false);
    for (let ms = 0; ms <= 25_000; ms += 500) show(ms, `at ${ms}`);
    clear();
    expect(written).toEqual(['at 10000\n', 'at 20000\n']);
  });
});
