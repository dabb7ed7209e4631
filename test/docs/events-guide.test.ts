/** docs/guides/events.md: its first program, run as it stands there. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';

it('the first program of the guide to events has 20 lines of code and prints what stands below it', () => {
  const [, program = '', said = ''] =
    /```ts\n([\s\S]*?)```\n\nThis prints (.*)\.\n/.exec(readFileSync(join(root, 'docs/guides/events.md'), 'utf8')) ?? [];
  expect(program.split('\n').filter((line) => line !== '').length).toBeLessThanOrEqual(20);
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-guide-'));
  try {
    writeFileSync(
      join(folder, 'counter.ts'),
      program.replace("'lightcone/events'", JSON.stringify(join(root, 'src/libraries/event-store/index.ts'))),
    );
    const { stdout, stderr } = spawnSync(process.execPath, ['counter.ts'], { cwd: folder, encoding: 'utf8' });
    expect([stdout, stderr]).toEqual([`${said.replaceAll('`', '').split(' and ').join('\n')}\n`, '']);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
