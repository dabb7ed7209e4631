import { spawnSync } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { isContinuous } from '../../../../../tools/continuous.ts';
import { root } from '../../../../../tools/modules.ts';
import { clangFormat } from '../../../../../tools/servers.ts';
import { compile, PRELOADS, SHARED_LIBRARY } from '../../../../base/node/native-code.ts';
import { findBinary } from '../../../../clusters/adapters/index.ts';
import { compileNativeCode } from './native.ts';

const files = globSync('native/**/*.[ch]', { cwd: root });

it('every C file is built, without a warning under -Wall -Wextra', ({ skip }) => {
  if (process.platform !== 'linux' || process.arch !== 'x64') skip('the library for servers with threads needs Linux on x86-64');
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-native-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  let dependencies = '';
  const flags = ['-Wall', '-Wextra', '-Werror', '-MMD'];
  for (const name of PRELOADS) compile(`${name}.c`, join(folder, `${name}.so`), [...flags, ...SHARED_LIBRARY]);
  compile('skip-time.c', join(folder, 'skip-time'), flags);
  for (const hasThreads of [false, true]) {
    // With -MMD the compiler lists the files that it has read, in a file beside each program.
    compileNativeCode(folder, hasThreads, flags);
    for (const list of globSync('*.d', { cwd: folder })) dependencies += readFileSync(join(folder, list), 'utf8');
  }
  const built = new Set(dependencies.match(/native\/\S+\.[ch](?=\s)/g)?.map((path) => path.slice(path.lastIndexOf('native/'))));
  expect([...built].sort()).toEqual(files.toSorted());
});

it('every C file is formatted (`clang-format -i native/*.[ch]` does that)', ({ skip }) => {
  if (findBinary(clangFormat) === null && !isContinuous(process.env)) skip('clang-format is not installed');
  const args = ['--dry-run', '-Werror', ...files];
  const { error, status, stderr } = spawnSync(clangFormat.binary, args, { cwd: root, encoding: 'utf8' });
  expect({ error, status, stderr }).toEqual({ error: undefined, status: 0, stderr: '' });
});
