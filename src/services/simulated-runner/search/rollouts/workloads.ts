/**
 * The operations of a rollout, in waves. Each wave has a round that is new to the services, and first returns to an earlier round. So
 * each release meets what the other one has written under the same keys.
 */
import { Random } from '../../../../base/core/index.ts';

export interface Call {
  readonly name: string;
  readonly round: number;
}

export type Waves = readonly (readonly Call[])[];

/** Before, during and after the migrations; two with both releases; all new; two for the rollback. Also the most rounds of any seed. */
export const WAVES = 8;
/** A wave of a script has at most this many different operations, and each script begins `STRIDE` operations after the one before. */
const WINDOW = 5;
const STRIDE = 4;
const MOST_RETURNS = 3;
const FIRST_WAVES = [0, 0, 2, 4, 5, WAVES];

const callsOf = (names: readonly string[], round: number): readonly Call[] => names.map((name) => ({ name, round }));
const atLeastTwo = (names: readonly string[]): readonly string[] => (names.length === 1 ? [...names, ...names] : names);

/** Each operation after each other one has run, twice in the same round and once in another. */
export const surveyWaves = (operations: readonly string[]): Waves => [1, 1, 2].map((round) => callsOf(operations, round));

export const countScripts = (operations: readonly string[]): number => Math.max(2, Math.ceil(operations.length / STRIDE));

/** The same for each seed with this script, so that the results of each release alone are known. */
export function scriptWaves(operations: readonly string[], script: number): Waves {
  const random = new Random(script, 'waves');
  const first = operations.length <= WINDOW ? 0 : Math.min(script * STRIDE, operations.length - WINDOW);
  const own = operations.slice(first, first + WINDOW);
  return Array.from({ length: WAVES }, (_, wave) => {
    // A later operation may need what an earlier one creates.
    if (wave === 0) return callsOf(atLeastTwo(operations.slice(0, first + WINDOW)), 1);
    // In the order of the definition, a release would write before it reads, and so meet only its own data.
    const returns = random.shuffle([...own]).slice(0, MOST_RETURNS);
    const earlier = random.below(3) === 0 ? random.between(1, wave) : wave;
    return [...callsOf(returns, earlier), ...callsOf(atLeastTwo(own), wave + 1)];
  });
}

/**
 * An operation may work only once, or spoil the others, as a logout does. With `holdsSomeBack`, each operation therefore begins in a
 * drawn wave, or never.
 */
export function drawWaves(random: Random, operations: readonly string[], holdsSomeBack: boolean): Waves {
  const most = Math.max(5, Math.ceil(operations.length / 2));
  const leader = random.pick(operations);
  const firstWaves = operations.map((name) => (holdsSomeBack && name !== leader ? random.pick(FIRST_WAVES) : 0));
  return Array.from({ length: WAVES }, (_, wave) => {
    const beginning = operations.filter((_, i) => firstWaves[i] === wave);
    if (wave === 0) return callsOf(atLeastTwo(beginning), 1);
    const begun = operations.filter((_, i) => (firstWaves[i] as number) <= wave);
    const rounds = [wave + 1, wave + 1, wave, random.between(1, wave)];
    const drawn = Array.from({ length: random.between(3, most) }, () => ({ name: random.pick(begun), round: random.pick(rounds) }));
    return [...drawn, ...callsOf(beginning, wave)];
  });
}
