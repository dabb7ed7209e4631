import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { commandIn } from '../testing.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-program-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const root = fileURLToPath(new URL('../../../', import.meta.url));
const example = './examples/notes-service/program.ts';
const { lightcone } = commandIn(root);

describe('lightcone simulate FILE', () => {
  const saved = join(folder, 'saved.json');

  it('finds the stale read of the notes service in a partition, makes it small and tells it in HTTP requests', async () => {
    const { code, out } = await lightcone(`simulate ${example} --save ${saved}`);
    expect(code).toBe(1);
    expect(out).toMatch(/^VIOLATION {2}linearizability at seed \d+/m);
    expect(out).toMatch(/^ {2}again: npx lightcone simulate \S+ --seed \d+\n\nShrunk to/m);
    expect(out).toMatch(/^Shrunk to \d of 3 nodes, 1 of \d+ faults, [2-4] of \d+ operations/m);
    expect(out).toMatch(/^ {2}\d+\.\d ms {2}partition \{n\d\}/m);
    expect(out).toMatch(/● PUT \/notes\/\d \d+/);
    expect(out).toMatch(/● GET \/notes\/\d/);
    expect(out.slice(out.indexOf('VIOLATION'), out.indexOf('\nStep through')).split('\n').length).toBeLessThanOrEqual(40);
    expect(out).toMatch(/=> linearizability: n\d read \d=/);
    expect(out).toMatch(/again: npx lightcone simulate \.\/examples\/notes-service\/program\.ts --seed \d+$/m);
  });

  it('repeats what was saved in another process, to the byte', async () => {
    const { code, out } = await lightcone(`simulate ${example} --scenario ${saved}`);
    expect([code, out]).toEqual([1, expect.stringMatching(/^The run is the one that was saved, to the byte\.$/m)]);
  });

  it('saves the version of Node.js, and names another major version if the run differs', async () => {
    const run = JSON.parse(readFileSync(saved, 'utf8'));
    expect(run.node).toBe(process.version);
    writeFileSync(saved, JSON.stringify({ ...run, node: 'v23.1.0', hash: '0' }));
    const { out } = await lightcone(`simulate ${example} --scenario ${saved}`);
    expect(out).toContain(`It was saved on Node.js v23.1.0, and this is ${process.version}: repeat it on Node.js 23.`);
  });

  it('--faults all gives the kinds that apply, although the definition names none', async () => {
    writeFileSync(
      join(folder, 'ok.mjs'),
      "(await import('node:http')).createServer((_, answer) => answer.end()).listen(process.env.PORT);",
    );
    const definition = "export default { entry: './ok.mjs', faults: [], operations: { get: ({ url }) => fetch(url) }, check() {} };";
    writeFileSync(join(folder, 'calm-program.mjs'), definition);
    const { out } = await lightcone(`simulate ${join(folder, 'calm-program.mjs')} --faults all --seed 1`);
    expect(['deploy', 'disk-full', 'clock-skew', 'database-crash', 'failover'].filter((kind) => out.includes(kind))).toEqual([
      'deploy',
      'disk-full',
      'clock-skew',
    ]);
  });

  it('a service that nobody reaches has passed nothing', async () => {
    writeFileSync(join(folder, 'silent.mjs'), '');
    const definition = "export default { entry: './silent.mjs', model: 'kv', write: (url) => fetch(url), read: (url) => fetch(url) };";
    writeFileSync(join(folder, 'silent-program.mjs'), definition);
    const { code, out } = await lightcone(`simulate ${join(folder, 'silent-program.mjs')}`);
    const why = 'UNKNOWN no write was acknowledged, but ended with ECONNREFUSED: does the service listen on process.env.PORT?';
    expect([code, out.replace(/\s+/g, ' ')]).toEqual([3, expect.stringContaining(why)]);
  });

  const mistakes = [
    [`${example} --mutant list`, `--mutant is for protocols, not for ${example}: leave it out`],
    [`${example} --faults clock-jump`, '--faults clock-jump cannot be done to a program; there are: partition, loss'],
    [`${example} --scenario package.json`, 'package.json'],
    ['./package.json', './package.json is not a module'],
  ] as const;

  it.each(mistakes.slice(0, byLevel({ test: 2, all: mistakes.length })))('simulate %s: one sentence, exit 2', async (line, sentence) => {
    const { code, out, err } = await lightcone(`simulate ${line}`);
    expect([code, out, err.split('\n').length]).toEqual([2, '', 2]);
    expect(err).toContain(sentence);
  });
});
