/**
 * All mutants of Tendermint, one for each decision that matters. All are tested with the same strategies and budget
 * (hunt.ts), without special settings.
 */
import { beliefMutants, chainMutants, diskMutants } from './chain-mutants.ts';
import type { TendermintMutant } from './mutant.ts';
import { lockMutants, quorumMutants } from './round-mutants.ts';

/** The mutants that take many seeds to find. */
export const lateMutants: readonly string[] = [
  'snapshot-unproved',
  'punishes-twice',
  'hoards-rounds',
  'decides-across-rounds',
  'round-forgotten-on-restart',
];

export const tendermintMutants: readonly TendermintMutant[] = [
  ...quorumMutants,
  ...lockMutants,
  ...diskMutants,
  ...beliefMutants,
  ...chainMutants,
].map((mutant) => (lateMutants.includes(mutant.id) ? { ...mutant, slow: true } : mutant));

export const tendermintMutantNamed = (id: string): TendermintMutant | null => tendermintMutants.find((each) => each.id === id) ?? null;
