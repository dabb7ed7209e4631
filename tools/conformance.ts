/**
 * `npm run conformance -- PATH/TO/node`: can programs be simulated on this Node.js? Without a path, it is the one that runs this.
 * It runs the tests of all that the simulated world replaces or refuses, and the frameworks, and names what differs.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { LightconeError } from '../src/base/core/index.ts';
import { root } from './modules.ts';
import { command } from './suite.ts';

interface Results {
  readonly testResults: readonly {
    readonly name: string;
    readonly message: string;
    readonly assertionResults: readonly {
      readonly status: string;
      readonly fullName: string;
      readonly failureMessages: readonly string[];
    }[];
  }[];
}

const NAMES = [
  'runtime/process/node-internals',
  'runtime/modules/modules',
  'runtime/modules/module-caches',
  'run/simulation',
  'runtime/process/process',
  'runtime/container/machine',
  'runtime/time/clock',
  'runtime/container/container',
  'runtime/children/children',
  'runtime/children/as-on-node',
  'runtime/threads/threads',
  'runtime/disk/sqlite/sqlite',
  'runtime/crypto/crypto',
  'runtime/modules/module-hooks',
  'run/supervisor',
  'run/start-command',
  'runtime/disk/files',
  'runtime/network/http-servers',
  'runtime/network/http2/http2',
  'runtime/process/thread-pool',
  'search/simulate-program',
  'search/check-program',
  'run/other-process',
  'faults/multiplexed-calls',
];
/** Filters for Vitest, which match the files of every level. */
const TESTS = [...NAMES.map((name) => `src/services/simulated-runner/${name}.`), 'test/examples/frameworks.'];
/** Each seed has to repeat, slowed down at random. */
const EXAMPLE = 'bin/lightcone.js simulate ./examples/notes-service/program.ts --faults none --seeds 10 --jitter'.split(' ');

/** One line for each test that fails, and for each file that cannot be loaded. */
function differences({ testResults }: Results): readonly string[] {
  const line = (what: string, message = ''): string => `  ${what}: ${stripVTControlCharacters(message).split('\n', 1)[0]}`;
  return testResults.flatMap(({ name, message, assertionResults }) => [
    ...(message === '' ? [] : [line(name.replace(/^.*[\\/]/, ''), message)]),
    ...assertionResults
      .filter(({ status }) => status === 'failed')
      .map(({ fullName, failureMessages }) => line(fullName, failureMessages[0])),
  ]);
}

function testsOn(node: string, env: NodeJS.ProcessEnv): Results {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-conformance-'));
  const file = join(folder, 'results.json');
  try {
    command(
      'vitest',
      ['run', '--config=vitest.campaign.config.ts', '--reporter=dot', '--reporter=json', `--outputFile=${file}`, ...TESTS],
      env,
      node,
    );
    return JSON.parse(readFileSync(file, 'utf8')) as Results;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function exampleOn(node: string, env: NodeJS.ProcessEnv): readonly string[] {
  const { status, stdout, stderr } = spawnSync(node, EXAMPLE, { cwd: root, encoding: 'utf8', env: { ...process.env, ...env } });
  return status === 0 ? [] : [`  the example: ${[...stdout.split('\n').slice(1), ...stderr.split('\n')].find(Boolean)}`];
}

function main(node: string): void {
  const asked = spawnSync(node, ['--version'], { encoding: 'utf8' });
  if (asked.status !== 0) throw new LightconeError('LC_USAGE', `${node} is no Node.js: give the path of one`);
  const started = performance.now();
  const version = asked.stdout.trim();
  const env = { LIGHTCONE_TRIED_NODE: version };
  const results = testsOn(node, env);
  const found = [...differences(results), ...exampleOn(node, env)];
  const tests = results.testResults.flatMap(({ assertionResults }) => assertionResults).length;
  const seconds = Math.round((performance.now() - started) / 1000);
  const end = found.length === 0 ? ['PASS', 'Nothing differs'] : ['FAIL', 'Something differs'];
  console.log(
    `\n${end[0]}  Node.js ${version}, ${seconds} s. ${end[1]} in ${tests} tests and the example${found.length === 0 ? '.' : ':'}`,
  );
  for (const difference of found) console.log(difference);
  process.exitCode = found.length === 0 ? 0 : 1;
}

try {
  main(process.argv[2] ?? process.execPath);
} catch (error) {
  if (!(error instanceof LightconeError)) throw error;
  console.error(`${error.code}: ${error.message}`);
  process.exitCode = error.exit;
}
