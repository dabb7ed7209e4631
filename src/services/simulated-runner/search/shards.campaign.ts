/** The recipe of the guide that splits seeds over CI jobs, and the time limit of a test, as a user runs them. */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { parse } from 'yaml';
import { createFolder, folder, ownEnvironment, store } from '../testing.ts';

afterAll(createFolder());

const inRepository = (path: string): URL => new URL(`../../../../${path}`, import.meta.url);
const write = (name: string, text: string): void => writeFileSync(new URL(name, folder), text);

function node(args: readonly string[], env: object = {}): { readonly code: number | null; readonly text: string } {
  const { status, stdout, stderr } = spawnSync(process.execPath, args, {
    cwd: folder,
    encoding: 'utf8',
    env: { ...ownEnvironment, ...env },
  });
  return { code: status, text: stdout + stderr };
}

const lightcone = (args: string) => node([fileURLToPath(inRepository('bin/lightcone.js')), ...args.split(' ')]);

write('server.mjs', store());
write(
  'program.mjs',
  `import { clients } from '${inRepository('src/services/simulated-runner/testing.ts')}';
  export default { ...clients, entry: './server.mjs', nodes: 1, faults: [] };`,
);

interface Job {
  readonly strategy: { readonly matrix: { readonly shard: readonly number[] } };
  readonly steps: readonly { readonly run?: string; readonly env?: object }[];
}

/** The steps of each job of the guide's matrix, with GitHub's expressions filled in. */
function jobsOfGuide(): readonly Job['steps'][] {
  const [, yaml = ''] = /```yaml\n(.*?)```/s.exec(readFileSync(inRepository('docs/guides/services-in-tests.md'), 'utf8')) ?? [];
  const jobOf = (text: string): Job => (parse(text) as { jobs: { simulate: Job } }).jobs.simulate;
  const { shard: shards } = jobOf(yaml).strategy.matrix;
  const fill = (shard: number): string =>
    yaml.replace(/\$\{\{ matrix\.shard \}\}/g, String(shard)).replace(/\$\{\{ strategy\.job-total \}\}/g, String(shards.length));
  return shards.map((shard) => jobOf(fill(shard)).steps);
}

it("the jobs of the guide's matrix run each seed of the command exactly once", () => {
  const outputs = jobsOfGuide().map((steps) => {
    const command = steps.find(({ run }) => run?.startsWith('npx lightcone'))?.run ?? '';
    return lightcone(command.replace('npx lightcone ', '').replace(/--seeds \d+/, '--seeds 4')).text;
  });
  expect(outputs.map((text) => /^PASS +no violation in (.*)$/m.exec(text)?.[1] ?? text)).toEqual([
    '1 seed (from 1)',
    '1 seed (from 2)',
    '2 seeds (from 3)',
  ]);
  expect(outputs[2]).toMatch(/^Again: .* --seed 3 --seeds 2$/m);
});

it("the jobs of the guide's matrix run each seed of a test exactly once", () => {
  const environments = jobsOfGuide().map((steps) => steps.find(({ run }) => run === 'npm test')?.env);
  // One process plays all jobs. A seed is recognised by its first random number.
  write(
    'jobs.mjs',
    `import { simulateProgram } from '${inRepository('src/services/simulated-runner/index.ts')}';
    const drawn = [];
    const run = (seeds) => simulateProgram({ entry: './server.mjs', nodes: 1, seeds, repeat: false }, async (sim) => drawn.push(sim.random.u32()));
    await run(7);
    const whole = drawn.splice(0);
    for (const env of ${JSON.stringify(environments)}) { Object.assign(process.env, env); await run(7); }
    const sharded = drawn.splice(0);
    await run(2);
    console.log(JSON.stringify({ whole, sharded, tooFew: drawn }));`,
  );
  const { whole, sharded, tooFew } = JSON.parse(node(['jobs.mjs']).text) as { [name: string]: number[] };
  expect([new Set(whole).size, sharded, tooFew]).toEqual([7, whole, whole?.slice(0, 2)]);
});

it.each([
  ['--shard 1/2', 'LC_USAGE: --shard 1/2 splits the seeds of all jobs: add their number, such as --seeds 1000'],
  ['--shard 1/3 --seeds 2', 'LC_USAGE: --seeds 2 leave a job of --shard 1/3 without a seed: take at least 3'],
])('the command refuses %s', (options, sentence) => {
  expect(lightcone(`simulate ./program.mjs ${options}`)).toEqual({ code: 2, text: expect.stringContaining(sentence) });
});

it('under node:test, a search without `seeds` takes a third of --test-timeout', () => {
  write(
    'limit.test.mjs',
    `import { checkProgram } from '${inRepository('src/services/simulated-runner/index.ts')}';
    import program from './program.mjs';
    // The limit has passed whenever it is checked.
    let nowMs = 0;
    performance.now = () => (nowMs += 30_000);
    await checkProgram(program);`,
  );
  expect(node(['--test', '--test-timeout=90000', 'limit.test.mjs'])).toEqual({
    code: 1,
    text: expect.stringMatching(/Too little was tested: .* 24 of the 25 seeds.*The time limit is 30 s\. `seeds: 200` runs without it/s),
  });
});
