/** The examples that are built on events, under faults: they keep their promise, and with a mistake they are caught. */
import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import { runExample, transcriptOf } from '../support/example-commands.ts';

/** `seed`: one that shows the mistake. */
const examples = [
  { example: 'bank', seed: 2, right: /after each of \d+ events, and it was all there\.$/m, careless: /the total is \d+, not 400$/m },
  { example: 'user-names', seed: 1, right: /^Everybody has the name/m, careless: /^n\d-user\d was given a name and has none/m },
];

it.each(examples)('examples/$example', ({ example, seed, right, careless }) => {
  const run = (how: string): string => runExample(tmpdir(), `examples/${example}/simulate.ts${how}`, { LIGHTCONE_SEED: String(seed) });
  expect(run('')).toMatch(right);
  expect(run(' careless')).toMatch(careless);
});

it('examples/warehouse: only shops that trust their copies oversell, as its README shows', () => {
  const { shown, printed } = transcriptOf('warehouse', tmpdir());
  const oversoldIn = (text: string) =>
    [...text.matchAll(/^(\w+) +[\d.]+ +([\d.]+) .* ms$/gm)].map(([, way, count]) => [way, Number(count) > 0]);
  const once = [
    ['stale', true],
    ['strong', false],
    ['reserve', false],
    ['escrow', false],
  ];
  // The figures themselves are those of one version of the simulator.
  expect([oversoldIn(shown), oversoldIn(printed)]).toEqual([
    [...once, ...once],
    [...once, ...once],
  ]);
});
