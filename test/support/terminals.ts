/** For tests: the examples that run in two terminals, as somebody would start them. */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect } from 'vitest';
import { loopbackPorts } from '../../src/clusters/nemesis/index.ts';
import { root } from '../../tools/modules.ts';

/** Where they run, until the tests of this file are over. */
export const folder = mkdtempSync(join(tmpdir(), 'lightcone-terminals-'));
const running = new Set<ChildProcess>();
const ports = loopbackPorts();
afterAll(async () => {
  await ports.close();
  for (const child of running) child.kill('SIGKILL');
  rmSync(folder, { recursive: true, force: true });
});

/** Of nobody else, though nobody listens there yet. */
export const freePort = async (): Promise<string> => String(await ports.take());

/** `script` is a file in the folder of examples. */
export function terminal(script: string, ...words: readonly string[]) {
  const child = spawn(process.execPath, [join(root, 'tools', 'run.js'), join(root, 'examples', script), ...words], { cwd: folder });
  running.add(child);
  let [out, err] = ['', ''];
  child.stdout.on('data', (data) => {
    out += data;
  });
  child.stderr.on('data', (data) => {
    err += data;
  });
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
  return {
    type: (line: string) => child.stdin.write(`${line}\n`),
    out: () => out,
    shows: (text: string) => expect.poll(() => out, { timeout: 60_000 }).toContain(text),
    err: () => err,
    /** The exit code. */
    ended,
    end(signal: 'SIGKILL' | 'SIGINT') {
      running.delete(child);
      child.kill(signal);
      return ended;
    },
  };
}
