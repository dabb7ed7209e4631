/** The seeds that a test asks for, and how its failure names the one that repeats it. */

import { LightconeError } from '../../core/index.ts';
import { plural } from '../../report/index.ts';
import { commandOfTest } from '../../runner/index.ts';
import type { Subject } from '../../simulation/index.ts';

export interface SeedsOfTest {
  /** The first seed. The default is 1. */
  readonly seed?: number | undefined;
  /** How many seeds are tried. */
  readonly seeds?: number | undefined;
}

/** Set by the line that repeats a failure: a test then tries this seed alone. */
const VARIABLE = 'LIGHTCONE_SEED';
const LAST_SEED = 4_294_967_295;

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
  return { firstSeed: checked('`seed`', seed, 0), seeds: checked('`seeds`', seeds ?? preset, 1) };
}

/** The last line of a failure. `frames`: where the test called, as `callersOf` gives it. */
export const againInWords = (seed: number, frames: string, { engines = {} }: Pick<Subject, 'engines'> = {}): string =>
  `Seed ${seed}, ${[`Node.js ${process.version}`, ...Object.values(engines)].join(', ')}; again: ${VARIABLE}=${seed} ${commandOfTest(frames)}`;

/** An error that points to the test, wherever it was made. */
export function errorAt(frames: string, message: string): Error {
  const error = new Error(message);
  error.stack = `${error.name}: ${message}\n${frames}`;
  return error;
}

const warned = new Set<string>();

/** A test shows no result, so what it could not test is a warning, once in a process. */
export function warnNotTested({ notTested = [] }: Pick<Subject, 'notTested'>): void {
  for (const what of notTested) {
    if (!warned.has(what)) process.emitWarning(`Not tested: ${what}.`, 'LightconeWarning');
    warned.add(what);
  }
}

/** A pass holds for certain databases, so it names them. Without any, a passing test prints nothing. */
export function printPass(seeds: number, { engines }: Pick<Subject, 'engines'>): void {
  if (engines !== undefined) console.info(`Lightcone: ${plural(seeds, 'seed')} passed on ${Object.values(engines).join(' and ')}`);
}
