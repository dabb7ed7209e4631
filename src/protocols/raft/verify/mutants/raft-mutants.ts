/**
 * All mutants of Raft, one for each decision that matters. All are tested with the same strategies and budget
 * (hunt.ts), without special settings. Each also breaks a claim of the paper in the tests of protocols/raft
 * (docs/reference/raft-paper.md).
 */

import { replicaMutants } from '../../../../base/ordering/verify/index.ts';
import { electionMutants } from './election-mutants.ts';
import { flowMutants } from './flow-mutants.ts';
import { membershipMutants, transferMutants } from './group-mutants.ts';
import { leaseMutants } from './lease-mutants.ts';
import { type Mutant, replicaMutant } from './mutant.ts';
import { readMutants } from './read-mutants.ts';
import { replicationMutants } from './replication-mutants.ts';
import { storageMutants } from './storage-mutants.ts';

export const raftMutants: readonly Mutant[] = [
  ...electionMutants,
  ...replicationMutants,
  ...storageMutants,
  ...flowMutants,
  ...membershipMutants,
  ...transferMutants,
  ...readMutants,
  ...replicaMutants.map(({ id, about, expected, replica }) => replicaMutant(id, about, expected, replica)),
  ...leaseMutants,
];

/** The same mutants by topic, for menus. */
export const raftMutantGroups = {
  Reads: readMutants,
  Elections: electionMutants,
  'Log replication': replicationMutants,
  Storage: storageMutants,
  'Flow control': flowMutants,
  Membership: membershipMutants,
  'Leadership transfer': transferMutants,
  'Sessions and the state machine': replicaMutants,
  Leases: leaseMutants,
} as const;

/** The Raft with a known bug that has this id, or null. `npx lightcone simulate raft --mutant list` names them. */
export const mutantNamed = (id: string): Mutant | null => raftMutants.find((mutant) => mutant.id === id) ?? null;
