/** What the package costs its users: the size of browser bundles, and the time to import an entry point. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { bundleForBrowser } from '../test/support/browser-bundle.ts';
import { root } from '../tools/modules.ts';
import { type Figure, median } from './measure.ts';

export const name = 'package';

const IMPORTS = 7;

/** The size of a page with program number `index` of the guide. */
async function raftPageKb(index: number): Promise<number> {
  const guide = readFileSync(join(root, 'docs/guides/in-a-browser.md'), 'utf8');
  const program = [...guide.matchAll(/```ts\n(.*?)```/gs)][index]?.[1] ?? '';
  mkdirSync(join(root, '.lightcone'), { recursive: true });
  const folder = mkdtempSync(join(root, '.lightcone', 'bundle-'));
  try {
    return (await bundleForBrowser(program, folder)).gzippedBytes / 1000;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

function importMs(entry: string): number {
  const program = `const start = performance.now(); await import('${entry}'); console.log(performance.now() - start);`;
  const once = (): number =>
    Number(execFileSync(process.execPath, ['--input-type=module', '-e', program], { cwd: root, encoding: 'utf8' }));
  return median(Array.from({ length: IMPORTS }, once));
}

export async function run(): Promise<Figure[]> {
  execFileSync(process.execPath, [join(root, 'tools', 'build.ts')]);
  const note = 'the programs of docs/guides/in-a-browser.md, built by Vite';
  return [
    { metric: 'a page that runs and explains a Raft scenario, gzipped', value: await raftPageKb(0), unit: 'kB', bar: '<= 150', note },
    { metric: 'a page that finds, shrinks and draws a bug of Raft, gzipped', value: await raftPageKb(1), unit: 'kB' },
    ...['lightcone', 'lightcone/crdt', 'lightcone/events', 'lightcone/programs', 'lightcone/simulator'].map((entry) => ({
      metric: `importing ${entry}`,
      value: importMs(entry),
      unit: 'ms',
      note: `a new process, median of ${IMPORTS}`,
    })),
  ];
}
