/** A program gets the same verdict in the simulator and on real processes. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import { commandIn } from '../testing.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const example = './examples/notes-service/program.ts';
const { lightcone } = commandIn(root);

it('passes with `lightcone simulate` and with `lightcone check`', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-right-'));
  const right = join(folder, 'right.mjs');
  const program = pathToFileURL(join(root, 'examples/my-program/program.mjs')).href;
  const env = "env: (self, all) => ({ ...program.env(self, all), READS: 'first' })";
  writeFileSync(right, `import program from '${program}'; export default { ...program, name: 'right', ${env} };`);
  const simulated = await lightcone(`simulate ${right} --seeds 15`);
  expect([simulated.code, simulated.out]).toEqual([0, expect.stringMatching(/^PASS {4}no violation in 15 seeds/m)]);
  const checked = await lightcone(`check ${right} --time 6s`);
  expect([checked.code, checked.out]).toEqual([0, expect.stringMatching(/^PASS: right kept what it promises \(linearizable\)/m)]);
  expect(checked.out).toMatch(/^ {2}partition from .* took effect/m);
  rmSync(folder, { recursive: true, force: true });
});

it('finds nothing where nothing happens to the nodes', async () => {
  const { code, out } = await lightcone(`simulate ${example} --faults none --seeds 3 --jitter`);
  expect([code, out]).toEqual([0, expect.stringMatching(/^PASS {4}no violation in 3 seeds/m)]);
});

it('agrees with `lightcone check` on real processes', async () => {
  // A stale read is a race of real processes: each run has another chance to meet it.
  let [code, out]: [number | null, string] = [0, ''];
  for (let seed = 1; seed <= 5 && code !== 1; seed++) ({ code, out } = await lightcone(`check ${example} --time 6s --seed ${seed}`));
  expect([code, out]).toEqual([1, expect.stringMatching(/^FAIL: notes-service did not keep its promise: linearizability/m)]);
  expect(out).toMatch(/^ {2}partition from .* took effect/m);
});
