/** The seeds that a test asks for, and how its failure names the one that repeats it. */

import { LightconeError, type OptionFields } from '../../../base/core/index.ts';
import { commandOfTest } from '../../../clusters/suites/index.ts';
import type { Subject } from '../../../simulator/index.ts';
import { plural, shellWord } from '../../../verdicts/report/index.ts';
import type { Redactor } from '../../definition/index.ts';
import { replicaLines } from '../databases/replicas/coverage.ts';
import { effectLines, type FaultCoverage } from '../faults/fault-coverage.ts';
import { parseShard, seedsOfShard } from './shards.ts';
import { vitestTimeoutMs } from './time-in-vitest.ts';

export interface SeedsOfTest {
  /** The first seed. The default is 1. */
  readonly seed?: number | undefined;
  /** How many seeds are tried. `LIGHTCONE_SHARD=2/4` runs the second quarter of them. */
  readonly seeds?: number | undefined;
}

export const SEED_FIELDS: OptionFields<SeedsOfTest> = { seed: 'refuse', seeds: 'refuse' };

/** Set by the line that repeats a failure: a test then tries this seed alone. */
const VARIABLE = 'LIGHTCONE_SEED';
/** The same for a finding of the serial comparison: a test then compares only its operations. */
const ONLY_VARIABLE = 'LIGHTCONE_ONLY';
/** Set by a job of CI: a test then tries its share of the seeds. */
const SHARD_VARIABLE = 'LIGHTCONE_SHARD';
const TIME_LIMIT_MS = 60_000;
export const LAST_SEED = 4_294_967_295;

function checked(name: string, value: unknown, least: number): number {
  if (Number.isInteger(value) && (value as number) >= least && (value as number) <= LAST_SEED) return value as number;
  throw new LightconeError('LC_USAGE', `${name} must be a whole number from ${least} to ${LAST_SEED}, not ${JSON.stringify(value)}`, {
    value,
  });
}

/** Throws LC_USAGE. */
export function seedsOfTest({ seed = 1, seeds }: SeedsOfTest, preset: number): { readonly firstSeed: number; readonly seeds: number } {
  const only = process.env[VARIABLE];
  if (only !== undefined && only !== '') return { firstSeed: checked(VARIABLE, Number(only), 0), seeds: 1 };
  const all = { firstSeed: checked('`seed`', seed, 0), seeds: checked('`seeds`', seeds ?? preset, 1) };
  const text = process.env[SHARD_VARIABLE];
  if (text === undefined || text === '') return all;
  const shard = parseShard(text, SHARD_VARIABLE);
  // A job without any seed would pass a test that it has not run.
  return all.seeds < shard.count ? all : seedsOfShard(all, shard);
}

/** The finding of the serial comparison that a test is to repeat. */
export const repeatedFinding = (): string | undefined => process.env[ONLY_VARIABLE] || undefined;

export const repeatsSeed = (): boolean => Boolean(process.env[VARIABLE]);

/** Also true without shards. */
export function isFirstShard(): boolean {
  const text = process.env[SHARD_VARIABLE];
  return text === undefined || text === '' || parseShard(text, SHARD_VARIABLE).index === 1;
}

/** The timeout of `node --test --test-timeout=MS`, which it hands on to the process of each file. */
function nodeTestTimeoutMs(): number | undefined {
  const [, ms] = /--test-timeout[= ](\d+)/.exec(process.execArgv.join(' ')) ?? [];
  return ms === undefined ? undefined : Number(ms);
}

/** When a search without `seeds` begins no further seed. The rest of the runner's timeout is for repeating and shrinking. */
export function timeLimitMs(): number {
  // Both runners take 0 for no timeout.
  const timeoutMs = vitestTimeoutMs() || nodeTestTimeoutMs() || Number.POSITIVE_INFINITY;
  return Math.min(TIME_LIMIT_MS, timeoutMs / 3);
}

/** The last line of a failure. `frames`: where the test called, as `callersOf` gives it. */
export const againInWords = (seed: number, frames: string, { engines = {} }: Pick<Subject, 'engines'> = {}): string =>
  `Seed ${seed}, ${[`Node.js ${process.version}`, ...Object.values(engines)].join(', ')}; again: ${VARIABLE}=${seed} ${commandOfTest(frames)}`;

/** The same for a finding of the serial comparison. */
export const compareAgainInWords = (name: string, frames: string): string =>
  `Again: ${ONLY_VARIABLE}=${shellWord(name)} ${commandOfTest(frames)}`;

/** An error that points to the test, wherever it was made. */
export function errorAt(frames: string, message: string): Error {
  const error = new Error(message);
  error.stack = `${error.name}: ${message}\n${frames}`;
  return error;
}

const warned = new Set<string>();

/** A test shows no result, so what it could not test is a warning, once in a process. */
export function warnNotTested({ notTested = [] }: Pick<Subject, 'notTested'>, redact: Redactor): void {
  for (const what of notTested.map(redact)) {
    if (!warned.has(what)) process.emitWarning(`Not tested: ${what}.`, 'LightconeWarning');
    warned.add(what);
  }
}

const onEngines = ({ engines }: Pick<Subject, 'engines'>): string =>
  engines === undefined ? '' : ` on ${Object.values(engines).join(' and ')}`;

/** A pass holds for certain databases, so it names them. Without any, a passing test prints nothing. */
export function printPass(seeds: number, subject: Pick<Subject, 'engines'>): void {
  if (subject.engines !== undefined) console.info(`Lightcone: ${plural(seeds, 'seed')} passed${onEngines(subject)}`);
}

/** The test does not say how many seeds it runs, so its output does. */
export function printCovered(covered: number, most: number, limitMs: number, subject: Pick<Subject, 'engines'>): void {
  const stopped = `; the time limit of ${Number((limitMs / 1000).toPrecision(3))} s ended the search. \`seeds: ${most}\` runs them all`;
  const seeds = covered < most ? `${covered} of ${most} seeds` : plural(covered, 'seed');
  console.info(`Lightcone: ${seeds} passed${onEngines(subject)}${covered < most ? stopped : ''}`);
}

/** Where faults took effect, and in how many runs. */
export function printFaults(coverage: FaultCoverage | undefined, redact: Redactor): void {
  const lines = coverage === undefined ? [] : effectLines(coverage).map(redact);
  if (lines.length > 0) console.info(['Lightcone: faults that took effect, in how many runs:', ...lines].join('\n  '));
}

/** Whether reads were really stale, and writes really lost. */
export function printReplicas(coverage: FaultCoverage | undefined): void {
  for (const line of replicaLines(coverage?.replicas)) console.info(`Lightcone: ${line}`);
}
