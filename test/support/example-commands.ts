/** For tests: the commands that the README of an example shows with their output. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../tools/modules.ts';

/** What `node tools/run.js examples/...` prints in a folder. */
export function runExample(folder: string, typed: string, env: { readonly [name: string]: string } = {}): string {
  const [script = '', ...words] = typed.split(' ');
  const { stdout, stderr } = spawnSync(process.execPath, [join(root, 'tools', 'run.js'), join(root, script), ...words], {
    cwd: folder,
    encoding: 'utf8',
    env: { ...process.env, ...env },
  });
  return stdout + stderr;
}

const withoutTimes = (text: string): string => text.replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, 'TIME');

/** Types the commands one after the other. Times differ, and are left out. */
export function transcriptOf(example: string, folder: string): { readonly shown: string; readonly printed: string } {
  const readme = readFileSync(join(root, 'examples', example, 'README.md'), 'utf8');
  const shown = [...readme.matchAll(/```console\n([\s\S]*?)```/g)].map(([, block]) => block).join('');
  const typed = [...shown.matchAll(/^\$ node tools\/run\.js (.*)$/gm)].map(([, words = '']) => words);
  const printed = typed.map((words) => `$ node tools/run.js ${words}\n${runExample(folder, words)}`).join('');
  return { shown: withoutTimes(shown), printed: withoutTimes(printed) };
}
