/**
 * The test commands: `test.ts LEVEL [arguments of vitest]`, where LEVEL is `test`, `ci` or `all` (see CONTRIBUTING.md).
 * Without arguments, `ci` and `all` also check types and format, and so does `--shard=1/N`. Every step runs even if another fails,
 * and the last lines sum up. `all --oldest TIME` runs only the long tests whose last pass is oldest. `test` builds only if a selected
 * file may need `dist`.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { LightconeError } from '../src/base/core/index.ts';
import { removeStaleChunks } from './chunks/write.ts';
import { isContinuous } from './continuous.ts';
import { installFurtherServers } from './further-servers.ts';
import { type OldestRequest, parseOldest, runOldest } from './long-tests/oldest.ts';
import { readTable, TABLE } from './long-tests/table.ts';
import { root } from './modules.ts';
import { describeMissing, findMongod, mayInstall, prepareServers } from './servers.ts';
import { check, close, type Level, runSuite, type Step } from './suite.ts';
import { needsBuild, selectedFiles } from './test-build.ts';

/** Every development dependency is there in exactly the version that package.json names. */
function checkInstalled(): string[] {
  const { devDependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    devDependencies: { [name: string]: string };
  };
  const complaints: string[] = [];
  for (const [name, wanted] of Object.entries(devDependencies)) {
    const file = join(root, 'node_modules', name, 'package.json');
    const found = existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as { version: string }).version : 'missing';
    if (found !== wanted) complaints.push(`${name} is ${found}, package.json names ${wanted}`);
  }
  return complaints;
}

/** One step for each long test that ran. */
async function runOldestTests(request: OldestRequest): Promise<Step[]> {
  const steps: Step[] = [];
  const tooLong = await runOldest(readTable(root), request, {
    nowMs: () => performance.now(),
    async run(path, cancelAfterMs) {
      steps.push({ ...(await runSuite('all', [path], { LIGHTCONE_CANCEL_AFTER_MS: String(cancelAfterMs) })), name: path });
    },
  });
  for (const path of tooLong) console.log(`left out, because it takes longer than --oldest allows: ${path}`);
  console.log(`The results are in ${TABLE}.`);
  return steps;
}

/** Returns the step of the build, or no step if the selected tests run without it. */
async function buildFor(level: Level, args: readonly string[]): Promise<Step[]> {
  if (level === 'test' && args.length > 0 && !needsBuild(selectedFiles(args))) {
    // A test that unexpectedly uses `dist` must fail instead of passing on stale code.
    if (removeStaleChunks()) console.log('The code in `dist` was out of date, and has been removed. `npm run build` writes it again.');
    return [];
  }
  // The built command of CI does not build its pages on first use, as the sources do.
  const pages = level === 'ci' ? ['tools/build-web.ts', 'tools/build-lab.ts'] : [];
  return [await check('build', [['build'], ...pages.map((script) => ['run', script] as const)])];
}

async function main(level: Level, args: readonly string[]): Promise<void> {
  const oldest = await parseOldest(level, args);
  const missing = checkInstalled();
  if (missing.length > 0) throw new LightconeError('LC_ENVIRONMENT', `${missing.join('; ')}: run \`npm ci\``);
  const shard = /^--shard=(\d+)\/\d+$/.exec(args.join(' '))?.[1];
  const isWhole = args.length === 0 || shard !== undefined;
  // Some tests and the other type checks read `dist`, so it is built first, while missing servers are installed.
  const building = buildFor(level, args);
  const lacking = isWhole || level === 'all' ? await prepareServers(process.env) : [];
  if (level === 'all' && mayInstall(process.env))
    for (const failure of await installFurtherServers()) console.log(`LC_ENVIRONMENT: ${failure}`);
  // The MongoDB that the tests install is not on the PATH, where the long tests on real processes would look for it.
  const mongod = level === 'all' ? findMongod(process.env) : null;
  if (mongod !== null) process.env.LIGHTCONE_MONGODB = mongod;
  const steps: Step[] = await building;
  const checks = async (): Promise<Step[]> => [
    // The tests keep the cores busy, and several checkers would repeat each other's work.
    await check(
      'types',
      [
        ['tsc', '-p', 'tsconfig.tests.json', '--checkers', '1'],
        ['tsc', '-p', 'web/tsconfig.tests.json', '--checkers', '1'],
      ],
      'idle',
    ),
    await check('biome', [['biome', 'check', '.']], 'idle'),
  ];
  // In CI, `bin/lightcone.js` runs `dist`, as it does for users. The other levels and the documented commands run the sources.
  const environment = level === 'ci' ? { LIGHTCONE_BUILT_CHECKOUT: resolve(root) } : {};
  const tests = async (): Promise<Step[]> => (oldest === null ? [await runSuite(level, args, environment)] : runOldestTests(oldest));
  const [checked, tested] = await Promise.all([isWhole && level !== 'test' && (shard ?? '1') === '1' ? checks() : [], tests()]);
  steps.push(...checked, ...tested);
  if (isWhole && isContinuous(process.env)) {
    const failed = lacking.length === 0 ? 0 : 1;
    steps.push({ name: 'servers', seconds: 0, passed: 1 - failed, failed, skipped: 0, output: '' });
  }
  close(level, steps);
  if (lacking.length > 0) console.log(describeMissing(lacking));
}

const [level, ...args] = process.argv.slice(2);
if (level !== 'test' && level !== 'ci' && level !== 'all')
  throw new LightconeError('LC_USAGE', `the level is ${level}: use test, ci or all`);
await main(level, args);
