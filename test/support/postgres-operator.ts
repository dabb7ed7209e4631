/** A person who runs the commands that `recover` prints, and reads what it has stored. */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Started } from '../../src/cli/testing.ts';
import { AS_OWNER } from '../../tools/drills/recover/postgres-scenes.ts';

export const SECRET = 'not-for-print';

/** Runs each command that the recovery prints, as its text says, until the recovery ends. */
export async function obey(recovery: Started, change = (line: string) => line) {
  const env = { ...process.env, PGPASSWORD: SECRET };
  let done = 0;
  const run = () => {
    const lines = [...recovery.out().matchAll(/^ +\$ (.*)\n/gm)].map(([, line = '']) => change(line));
    for (const line of lines.slice(done)) {
      const isOnHost = !/^psql|full-copy/.test(line);
      const [program = '', ...args] = [...(isOnHost ? AS_OWNER : []), 'sh', '-c', line];
      const { status, stderr } = spawnSync(program, args, { env, cwd: '/', stdio: ['ignore', 'ignore', 'pipe'] });
      expect(status, `${line}\n${stderr}`).toBe(0);
    }
    done = lines.length;
  };
  recovery.child.stdout?.on('data', run);
  return await recovery.ended;
}

export const allText = (folder: string) =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !entry.parentPath.includes('full-copy'))
    .map((entry) => readFileSync(join(entry.parentPath, entry.name), 'utf8'))
    .join();
