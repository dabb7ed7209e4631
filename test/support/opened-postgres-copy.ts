/** `lightcone recover open` on the copy of a PostgreSQL server, and queries by the command that it prints. */
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, readdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect } from 'vitest';
import { commandIn } from '../../src/cli/testing.ts';
import { postgresTool } from '../../tools/drills/recover/postgres-scenes.ts';
import type { Stage } from '../../tools/drills/table/stage.ts';

export async function openedCopy(stage: Stage) {
  const scratch = stage.path('scratch');
  mkdirSync(scratch, { recursive: true });
  chmodSync(scratch, 0o755);
  const PATH = `${dirname(postgresTool('psql'))}:${process.env.PATH}`;
  const { child, out, ended } = commandIn(stage.folder).started('recover open lightcone-recovery', { PATH, TMPDIR: scratch });
  stage.atEnd(() => child.kill('SIGINT') && ended);
  await stage.until('the copy is open', () => out().includes('psql ') || child.exitCode !== null);
  if (child.exitCode !== null) throw new Error((await ended).err);
  const command = /PGPASSFILE=.*/.exec(out())?.[0] as string;
  return {
    out,
    port: Number(/:(\d+)\/postgres$/.exec(command)?.[1]),
    /** Returns the output, errors included. */
    sql(text: string, database = 'postgres') {
      const line = `${command.replace(/postgres$/, database)} -XAtqw 2>&1`;
      return spawnSync('sh', ['-c', line], { env: { PATH, PGCLIENTENCODING: 'UTF8' }, input: text, encoding: 'utf8' }).stdout.trim();
    },
    /** Ctrl-C, after which nothing may be left. */
    async close() {
      child.kill('SIGINT');
      const { code, err } = await ended;
      expect(code, err).toBe(0);
      expect(readdirSync(scratch).filter((name) => name.startsWith('lightcone-copy'))).toEqual([]);
      expect(commandIn(scratch).alive()).toEqual([]);
    },
  };
}
