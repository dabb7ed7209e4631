/** The repository's own workflows. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { condaBinary } from '../../tools/conda.ts';
import { root } from '../../tools/modules.ts';

const actionlint = condaBinary('actionlint');
const WORKFLOWS = ['ci', 'nightly'].map((name) => `.github/workflows/${name}.yml`);

it.skipIf(actionlint === null)('actionlint accepts the workflows (needs actionlint)', () => {
  expect(spawnSync(String(actionlint), WORKFLOWS, { cwd: root, encoding: 'utf8' })).toMatchObject({ status: 0, stdout: '' });
});

it('the jobs of CI cover `npm test` and every shard of `test:ci`', () => {
  const [first, ...shards] = parse(readFileSync(join(root, '.github/workflows/ci.yml'), 'utf8')).jobs.part.strategy.matrix.part;
  expect([first, ...shards]).toEqual(['test', ...shards.map((_: string, i: number) => `ci ${i + 1}/${shards.length}`)]);
});
