/**
 * All mutants of Multi-Paxos, one for each decision that matters. All are tested with the same strategies and budget
 * (hunt.ts), without special settings.
 */

import { replicaMutants } from '../../../../base/ordering/verify/index.ts';
import { acceptorMutants } from './acceptor-mutants.ts';
import { groupMutants } from './group-mutants.ts';
import { type PaxosMutant, replicaMutant } from './mutant.ts';
import { proposerMutants } from './proposer-mutants.ts';

export const paxosMutants: readonly PaxosMutant[] = [
  ...acceptorMutants,
  ...proposerMutants,
  ...groupMutants,
  ...replicaMutants.map(({ id, about, expected, replica }) => replicaMutant(id, about, expected, replica)),
];

export const paxosMutantNamed = (id: string): PaxosMutant | null => paxosMutants.find((mutant) => mutant.id === id) ?? null;
