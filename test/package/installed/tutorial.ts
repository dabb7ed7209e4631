import { execFileSync, type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { loopbackPorts } from '../../../src/clusters/nemesis/index.ts';
import { root } from '../../../tools/modules.ts';
import { canFollowTutorial, followTutorial, tutorial } from '../../support/tutorial.ts';
import { folder } from './installation.ts';

const FINDING = 'race:pay+pay:shop_card';

/** Starts a command in a process group, as a terminal does. */
function start(command: string, asReader: SpawnOptions) {
  const child = spawn('sh', ['-c', command], { ...asReader, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
  const run = { output: '', ended: once(child, 'close'), pressCtrlC: () => process.kill(-Number(child.pid), 'SIGINT') };
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', (text) => (run.output += text));
  return run;
}

async function outputOf(command: string, asReader: SpawnOptions, exit: number) {
  const run = start(command, asReader);
  expect((await run.ended)[0], run.output).toBe(exit);
  return run.output;
}

/** Puts the tutorial's bug back, and takes the README's commands from a click to the checked fix. */
async function followReadme(asReader: SpawnOptions) {
  const [record = '', search = '', checkFix = '', ...others] =
    readFileSync(join(root, 'README.md'), 'utf8').match(/^npx lightcone .*/gm) ?? [];
  expect(others).toEqual([]);
  const shell = (script: string) => execFileSync('sh', ['-ec', script], asReader);
  shell('mv shop/views.py fixed.txt; cp node_modules/lightcone/examples/gift-cards/shop/views.py shop; rm -r lightcone');

  // The shop's usual port may be taken by a server of the developer.
  const ports = loopbackPorts();
  onTestFinished(() => ports.close());
  const recorder = start(`${record.replace(/#.*/, '')} --port ${await ports.take()}`, asReader);
  try {
    await expect.poll(() => recorder.output, { timeout: 300_000 }).toMatch(/^Open http/m);
    const [, url] = /^Open (\S+)/m.exec(recorder.output) ?? [];
    await fetch(`${url}/pay`, { method: 'POST', body: new URLSearchParams({ amount: '40' }), redirect: 'manual' });
    await expect.poll(() => recorder.output).toContain('POST /pay');
  } finally {
    recorder.pressCtrlC();
    await recorder.ended;
  }
  expect(recorder.output).toContain(`The saved recording replays.\nNext: ${search.replace(/ *#.*/, '')}\n`);

  expect(await outputOf(search, asReader, 1)).toContain(`FINDING 1  ${FINDING}`);
  shell('mv fixed.txt shop/views.py');
  expect(await outputOf(checkFix.replace('NAME', FINDING), asReader, 0)).toContain(`${FINDING} is gone`);
}

it.skipIf(!canFollowTutorial())(
  'the tutorial and the README work as written, without root (needs Django, PostgreSQL and namespaces)',
  async () => {
    const [tarball = ''] = readdirSync(folder).filter((name) => name.endsWith('.tgz'));
    const asReader = followTutorial(tutorial, (checkout) => copyFileSync(join(folder, tarball), join(checkout, tarball)));
    const read = (path: string): string => readFileSync(join(asReader.cwd, path), 'utf8');
    expect(read('races.sh')).toContain(FINDING);
    expect(read('.github/workflows/lightcone-races.yml')).toContain('lightcone check ./lightcone/program.mjs --sarif');
    await followReadme(asReader);
  },
);
