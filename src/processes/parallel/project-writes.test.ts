import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ProjectWrites } from './project-writes.ts';

function createFiles(...names: readonly string[]): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'lc-writes-')));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const name of ['app/server.log', ...names]) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), '');
  }
  return folder;
}

function watchApp(folder: string, sinceMs: number): ProjectWrites {
  const writes = new ProjectWrites([join(folder, 'app')], sinceMs);
  onTestFinished(() => writes.close());
  return writes;
}

it.each(['app/pids/server.pid', 'app/vendor/autoload.php', 'node_modules/.prisma/client.js'])('an earlier write to %s is found', (name) =>
  expect(watchApp(createFiles('app/__pycache__/views.pyc', name), 0).obstacle).toContain(`${name} was written`),
);

it('a lock file in a linked folder is noticed although it is gone again, and a log is not', async () => {
  const folder = createFiles('storage/old');
  symlinkSync('../storage', join(folder, 'app/storage'));
  const writes = watchApp(folder, Number.POSITIVE_INFINITY);
  expect(writes.obstacle).toBeNull();
  writeFileSync(join(folder, 'app/server.log'), 'a line');
  writeFileSync(join(folder, 'storage/lock'), '');
  rmSync(join(folder, 'storage/lock'));
  await expect.poll(() => writes.obstacle ?? '', { timeout: 30_000 }).toContain('storage/lock was written');
});
