/**
 * `npm start`: finds the race of `examples/voucher`, and meanwhile validates a simulated Raft cluster. Both run in the simulator, so they
 * need no database server and no root. The exit code is 0 if the race got a working remedy and the cluster passed.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { bundledNode } from '../bin/runtime.js';
import { exitCodes } from '../src/base/core/index.ts';
import { rerunCommand, summaryInWords, wrapped } from '../src/cli/index.ts';
import { root } from './modules.ts';

const SEARCH = ['simulate', 'examples/voucher/program.mjs', '--quick', '--seeds', '1'];
const WORKING_REMEDY = 'Remedy (tried, works)';
const WIDTH = 80;

interface Ended {
  readonly exit: number;
  readonly output: string;
}

/** Some versions of Node.js can run the sources, but cannot simulate a service. */
const node = bundledNode(root) ?? process.execPath;

async function lightcone(words: readonly string[], onOutput?: (text: string) => void): Promise<Ended> {
  const child = spawn(node, [join(root, 'bin', 'lightcone.js'), ...words], {
    cwd: root,
    stdio: ['ignore', 'pipe', onOutput === undefined ? 'ignore' : 'inherit'],
    env: {
      ...process.env,
      COLUMNS: String(process.stdout.columns ?? process.env.COLUMNS ?? WIDTH),
      LIGHTCONE_PARENT: String(process.pid),
      GITHUB_ACTIONS: undefined,
      GITHUB_STEP_SUMMARY: undefined,
    },
  });
  let output = '';
  child.stdout?.setEncoding('utf8').on('data', (text: string) => {
    output += text;
    onOutput?.(text);
  });
  const [code] = await once(child, 'close');
  return { exit: code ?? exitCodes.interrupted, output };
}

const say = (text: string): void => console.log(wrapped(text, '', WIDTH));

function fail(words: readonly string[], expected: string, { exit }: Ended): void {
  console.error(`\n\`${rerunCommand(words, {})}\` was expected to ${expected}. It ended with ${exit}: run it to see why.`);
  process.exitCode = exit || exitCodes.unknown;
}

const validating = lightcone(['validate', '--json']);
say('1. A shop lets each customer redeem one voucher. Lightcone gets no assertion.');
console.log(`$ ${rerunCommand(SEARCH, {})}`);
const search = await lightcone(SEARCH, (text) => process.stdout.write(text));

console.log();
say(`2. \`${rerunCommand(['validate'], {})}\` partitions and crashes five simulated Raft nodes.`);
const validation = await validating;
if (validation.exit === exitCodes.pass) say(summaryInWords('raft', JSON.parse(validation.output).results));
else fail(['validate'], 'pass', validation);

if (search.exit !== exitCodes.violation || !search.output.includes(WORKING_REMEDY)) fail(SEARCH, 'find a race and its remedy', search);
if (process.exitCode === undefined) {
  console.log();
  say('Next, install Lightcone in your own backend (docs/tutorial.md), and run:');
  console.log(`  ${rerunCommand(['record'], {})}`);
}
