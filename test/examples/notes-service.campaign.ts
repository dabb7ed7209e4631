import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';
import { hashOfRun } from './notes-service.ts';

const SEED = 100;
const PATIENCE = { timeout: 300_000 };

const inItsOwnProcess = async (...more: string[]): Promise<string> =>
  (await promisify(execFile)(process.execPath, [join(root, 'test', 'examples', 'notes-service.ts'), String(SEED), ...more])).stdout.trim();

it(
  'a seed gives the same bytes alone and after fifty others, in Vitest and in five processes, one of them slowed down',
  PATIENCE,
  async () => {
    const alone = await hashOfRun(SEED);
    const elsewhere = ['jitter', '', '', '', ''].map((how) => inItsOwnProcess(how));
    const others = new Set<string>();
    for (let seed = 1; seed <= 50; seed++) others.add(await hashOfRun(seed));
    expect([others.size, others.has(alone), await hashOfRun(SEED)]).toEqual([50, false, alone]);
    expect(await Promise.all(elsewhere)).toEqual(elsewhere.map(() => alone));
  },
);
