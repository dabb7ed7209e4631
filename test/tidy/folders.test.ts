/** The largest modules can be understood from their folder listings. */
import { globSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';

const MAX_SOURCE_FILES = 20;

describe.each(['services/simulated-runner', 'simulator', 'production/watch'])('the module %s', (module) => {
  const cwd = join(root, 'src', module);

  it(`has at most ${MAX_SOURCE_FILES} source files in a folder`, () => {
    const sources = globSync('**/*.ts', { cwd }).filter((path) => !/\.(test|ci|campaign|soak)\.ts$/.test(path));
    const folders = sources.map((path) => dirname(path));
    expect([...new Set(folders)].filter((folder) => folders.filter((other) => other === folder).length > MAX_SOURCE_FILES)).toEqual([]);
  });

  it('lists each of its folders in its README', () => {
    const listed = readFileSync(join(cwd, 'README.md'), 'utf8').match(/(?<=^\| `)[\w-]+(?=\/` \|)/gm) ?? [];
    const folders = readdirSync(cwd, { withFileTypes: true }).flatMap((entry) => (entry.isDirectory() ? [entry.name] : []));
    expect(listed.toSorted()).toEqual(folders.toSorted());
  });
});
