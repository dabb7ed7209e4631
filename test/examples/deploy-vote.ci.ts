/** The example in examples/deploy-vote, run as its README says; the output that stands there is what it says. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';

const folder = join(root, 'examples', 'deploy-vote');

it('four services decide on version 2.3 though one lies and one hangs, as the README shows', { timeout: 180_000 }, async () => {
  const { stdout } = await promisify(execFile)(process.execPath, [join(folder, 'main.ts')], {
    env: { ...process.env, TIMEOUT_MS: '20000' },
  });
  const shown = /```text\n([\s\S]*?)```/.exec(readFileSync(join(folder, 'README.md'), 'utf8'))?.[1];
  // Who heard both answers first depends on the moment; that somebody did does not.
  const stable = (text: string | undefined): string | undefined => text?.replace(/lies: .* shown/, 'lies: some shown');
  expect(stable(stdout)).toBe(stable(shown));
});
