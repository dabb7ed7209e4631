import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';

it('npm installs the last commit from a git address, built', () => {
  const home = mkdtempSync(join(tmpdir(), 'lightcone-git-'));
  const environment = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !/^(npm_|INIT_CWD|VITEST|LIGHTCONE_|NODE_ENV)/.test(name)),
  );
  const run = (program: string, ...args: readonly string[]): readonly [number | null, string] => {
    const env = { ...environment, PATH: `${dirname(process.execPath)}:${environment.PATH ?? ''}` };
    const { status, stdout } = spawnSync(program, args, { cwd: home, encoding: 'utf8', env, stdio: ['ignore', 'pipe', 'inherit'] });
    return [status, stdout];
  };
  try {
    writeFileSync(join(home, 'package.json'), '{ "private": true }');
    expect(run('npm', 'install', '--no-audit', '--no-fund', `git+${pathToFileURL(root)}`)[0]).toBe(0);
    expect(run('npx', '--no', 'lightcone', 'validate', '--nodes', '3')).toEqual([0, expect.stringContaining('0 FAIL')]);
  } finally {
    rmSync(home, { recursive: true, force: true });
  }
});
