/** A verdict needs a run that repeats. These functions run a seed again, and say why it differs. */
import { type Plan, type RunResult, type Subject, simulate } from '../../simulation/index.ts';
import { inTurn } from '../run/simulation.ts';

const KEEP_STATE = 'if `hosts`, `operations` or `check` keep data in variables of their module, move it into `state`';

const isSameRun = (a: RunResult, b: RunResult): boolean => a.hash === b.hash && a.violation?.invariant === b.violation?.invariant;

export const notRepeated = (seed: number, where = ''): string =>
  `seed ${seed} does not repeat${where}: something in the program leaves the simulation`;

/** Null if the seed repeats. `first` is an earlier run of it, if there is one. */
export async function whyNotRepeated(subject: Subject, seed: number, plan: () => Plan, first?: RunResult): Promise<string | null> {
  const repeats = await inTurn(() => isSameRun(first ?? simulate(subject, plan()), simulate(subject, plan())));
  return repeats ? null : notRepeated(seed);
}

/** Only the very first run cannot have seen what the definition's own code kept from another run. Null if `first` still repeats. */
export async function whyStateLeaks(subject: Subject, seed: number, plan: () => Plan, first: RunResult): Promise<string | null> {
  return (await inTurn(() => isSameRun(first, simulate(subject, plan())))) ? null : `seed ${seed} does not repeat: ${KEEP_STATE}`;
}
