/**
 * `npm run soak -- PROTOCOL [options]`: seeds that nobody has seen, from a start drawn anew, for ten minutes unless
 * `--until` says otherwise. All options of `lightcone simulate` work here, too; what fails is printed with the command that repeats it.
 * `npm run soak -- events [--until 60s]`: the event store on a real PostgreSQL.
 * `npm run soak -- watch [--until 1h] [--busy 2]`: `lightcone watch` on healthy servers, next to so many busy threads.
 * `npm run soak -- gossip [--until 10m]`: a hundred members that lose messages, one of which stands still again and again.
 * `npm run soak -- proofs`: the tests that take too long for CI (`*.soak.ts`).
 * `npm run soak -- examples [PATH]`: the campaigns that repeat fixed examples, with 200 seeds in place of 25.
 */
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { exitCodes, LightconeError } from '../src/base/core/index.ts';
import { main, parseTime } from '../src/cli/index.ts';

/** Beyond those of the tests, and far enough from the last one. */
const [FIRST, LAST] = [1_000_000, 4_000_000_000];

const words = process.argv.slice(2);
const isGiven = (name: string): boolean => words.some((word) => word === `--${name}` || word.startsWith(`--${name}=`));
const start = isGiven('seed') ? [] : ['--seed', String(randomInt(FIRST, LAST))];
const limit = isGiven('until') || isGiven('seeds') ? [] : ['--until', '10m'];

const time = (preset: string) => ({ type: 'string', default: preset }) as const;

/** Parts of the paths of the campaigns that use `EXAMPLE_SEEDS`. */
const EXAMPLE_CAMPAIGNS = [
  'examples/galleries/',
  'examples/upgrades.campaign',
  'repetition.campaign',
  'replicas/ledger.campaign',
  'children/packages.campaign',
];

const soaks: { readonly [name: string]: () => Promise<number> } = {
  async proofs() {
    const { command } = await import('./suite.ts');
    return command('vitest', ['run', '--config', 'vitest.soak.config.ts', ...words.slice(1)]).status ?? 1;
  },
  async examples() {
    const { command } = await import('./suite.ts');
    // Naming a reporter keeps these runs out of the table of long tests.
    const args = ['run', '--config', 'vitest.campaign.config.ts', '--reporter', 'verbose'];
    if (command('build', []).status !== 0) return 1;
    return command('vitest', [...args, ...(words.length > 1 ? words.slice(1) : EXAMPLE_CAMPAIGNS)], { LIGHTCONE_SOAK: '1' }).status ?? 1;
  },
  async events() {
    const { values } = parseArgs({ args: words.slice(1), options: { until: time('60s') } });
    return await (await import('./soaks/events.ts')).soakAndTell(parseTime('until', values.until));
  },
  async gossip() {
    const { values } = parseArgs({ args: words.slice(1), options: { until: time('10m') } });
    return await (await import('./soaks/gossip.ts')).soakGossip(parseTime('until', values.until));
  },
  async watch() {
    const { values } = parseArgs({ args: words.slice(1), options: { until: time('1h'), busy: { type: 'string', default: '2' } } });
    return await (await import('./soaks/watch.ts')).soakWatch(parseTime('until', values.until), Number(values.busy));
  },
};

const soak = Object.hasOwn(soaks, words[0] ?? '') ? soaks[words[0] ?? ''] : undefined;
if (soak !== undefined)
  process.exitCode = await soak().catch((error: Error) => {
    console.error(error instanceof LightconeError ? `${error.code}: ${error.message}` : error.message);
    return error instanceof LightconeError ? error.exit : exitCodes.badInput;
  });
else await main(['simulate', ...words, ...start, ...limit]);
