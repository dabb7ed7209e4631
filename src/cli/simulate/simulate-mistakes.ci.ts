/** Typical mistakes in a protocol of one's own, and protocols that promise less than linearizability. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { run } from '../shell/main.ts';
import { load, resolve } from '../shell/module-hooks.ts';
import { recordingIo } from '../testing.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-mistakes-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

let files = 0;
function saved(ending: string, text: string): string {
  const file = join(folder, `${++files}.${ending}`);
  writeFileSync(file, text);
  return file;
}

const guide = readFileSync(new URL('../../../docs/guides/your-own-protocol.md', import.meta.url), 'utf8');
const [, shown = ''] = /```ts\n([\s\S]*?)```/.exec(guide) ?? [];
/** Vitest loads the file here, and does not know `lightcone/...`. */
const copies = shown.replace(/'lightcone\/(\w+)'/g, (_, name) =>
  JSON.stringify(fileURLToPath(new URL(`../../api/${name}.ts`, import.meta.url))),
);

/** The exit code, and all output in one line. */
async function lightcone(...words: string[]): Promise<[number, string]> {
  const io = recordingIo();
  const code = await run(words, io);
  return [code, `${io.outText()} ${io.errText()}`.replace(/\s+/g, ' ').trim()];
}

it.each([
  ['export default', 'export const copies =', 2, 'needs `export default defineProtocol({ ... })`'],
  ['withoutCas', 'withoutCAS', 2, 'the field "withoutCAS" would be ignored: name it "withoutCas"'],
  ['withoutCas', 'mutants: {}, withoutCas', 2, '`mutants` must be a list'],
  ['=> new Copies', '=> void new Copies', 2, '`create` must return a node'],
  ['  step(', '  async step(', 2, '`step` must not be async'],
  ['out.reply(', 'void (', 3, 'UNKNOWN no request was acknowledged in any run'],
])('%s written as %s is explained', async (right, wrong, code, sentence) => {
  const file = saved('ts', copies.replace(right, wrong));
  expect(await lightcone('simulate', file, '--explore', '--nodes', '1')).toEqual([code, expect.stringContaining(sentence)]);
});

it('a predicate in place of Invariants is explained', async () => {
  const [, said] = await lightcone('simulate', saved('ts', copies.replace('withoutCas', 'invariants: () => true, withoutCas')));
  expect(said).toContain('`invariants` must return an instance of a class that extends Invariants');
  expect(said).not.toContain('ran differently');
});

it('a failure that its seed does not repeat is reported as such', async () => {
  const text = `let steps = 0;\n${copies.replace('const { values }', "if (++steps > 20) throw new Error('late');\nconst { values }")}`;
  expect(await lightcone('simulate', saved('ts', text))).toEqual([1, expect.stringContaining('Seed 1 ran differently the second time')]);
});

it('a syntax error has its file and line', () => {
  const { href } = pathToFileURL(saved('ts', '\nconst { a = ;'));
  expect(() => load(href, {}, () => null)).toThrow(/\d\.ts:2: Expression expected$/);
});

it('an import of the bare package resolves to the root entry', () => {
  expect(resolve('lightcone', {}, () => null)).toEqual({ url: expect.stringMatching(/\/src\/api\/\w+\.ts$/), shortCircuit: true });
});

it('a file that cannot be saved is refused before the search', async () => {
  const ended = await lightcone('simulate', 'abd', '--seeds', '1', '--save', join(folder, 'absent', 'run.json'));
  expect(ended).toEqual([2, expect.stringMatching(/^LC_FILE: /)]);
});

it('a Byzantine region breaks a promise of the causal store, not the code that checks it', async () => {
  const [code, said] = await lightcone('simulate', 'causal', '--liars', '1', '--seed', '1');
  expect([code, said]).toEqual([1, expect.not.stringContaining('TypeError')]);
});

const scenarioFor = (target: string): string =>
  saved(
    'json',
    JSON.stringify({
      scenario: 1,
      name: 'cut',
      target,
      nodes: 3,
      durationMs: 3000,
      seed: 1,
      checks: [],
      workload: { kind: 'register', clients: 3, operations: 300, ratePerSecond: 100 },
      faults: [{ fault: 'partition', shape: 'isolate', node: 'n2', atMs: 1000, forMs: 1000 }],
    }),
  );

it.each([
  ['quorum', 'one-less', 'VIOLATION invariants'],
  ['causal', 'ignores-tokens', 'VIOLATION promises'],
])('a scenario without checks holds %s to its own promises, which %s breaks', async (name, mutant, broken) => {
  const words = ['simulate', name, '--scenario', scenarioFor(name)];
  expect(await lightcone(...words)).toEqual([0, expect.not.stringContaining('linearizability')]);
  expect(await lightcone(...words, '--mutant', mutant)).toEqual([1, expect.stringContaining(broken)]);
});

it('a cycle that is an anomaly of two kinds is printed once', async () => {
  const values = ['[[:append :a 1]]', '[[:r :a [1]] [:append :b 2]]', '[[:r :b [2]] [:r :a nil]]'];
  const history = values.map((value, process) => `{:process ${process} :type :ok :f :txn :value ${value}}`).join('\n');
  const [, said] = await lightcone('check', saved('edn', history));
  expect(said.match(/would come before itself/g)).toHaveLength(1);
});
