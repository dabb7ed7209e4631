/**
 * Mutants of three-phase commit. Each breaks a promise that holds for crashes alone. All are tested with the same
 * strategies and budget (hunt.ts).
 */
import { type SiteState, ThreePhaseCommit, type ThreePhaseRecord } from '../../index.ts';
import type { ThreePhaseClass } from '../three-phase.ts';
import { type CommitBug, commitBug, harmlessCommitBug } from './commit-bug.ts';

export type ThreePhaseMutant = CommitBug<ThreePhaseClass>;

export const threePhaseMutants: readonly ThreePhaseMutant[] = [
  commitBug(
    'phase-two-skipped',
    'the coordinator commits as soon as one participant has acknowledged phase two',
    'committable, agreement',
    class extends ThreePhaseCommit {
      override mayCommit(): boolean {
        return true;
      }
    },
  ),
  commitBug(
    'precommit-on-missing-vote',
    'the coordinator begins phase two once a majority has voted yes',
    'precommit-validity, validity',
    class extends ThreePhaseCommit {
      override mayPrecommit(...[coordinated, yes]: Parameters<ThreePhaseCommit['mayPrecommit']>): boolean {
        return yes.size * 2 > coordinated.sites.length;
      }
    },
  ),
  commitBug(
    'precommit-lazy',
    'a participant acknowledges phase two before that is durable',
    'ack-durable',
    class extends ThreePhaseCommit {
      override mustForce(record: ThreePhaseRecord): boolean {
        return record.type !== 'precommitted';
      }
    },
  ),
  commitBug(
    'vote-lazy',
    'a participant votes yes before the vote is durable',
    'vote-durable, validity',
    class extends ThreePhaseCommit {
      override mustForce(record: ThreePhaseRecord): boolean {
        return record.type !== 'prepared';
      }
    },
  ),
  commitBug(
    'decision-lazy',
    'a node announces its decision before it is durable',
    'decision-durable',
    class extends ThreePhaseCommit {
      override mustForce(record: ThreePhaseRecord): boolean {
        return record.type !== 'decided' && record.type !== 'finished';
      }
    },
  ),
  commitBug(
    'uncertain-means-commit',
    'participants that are all uncertain commit, because all reachable ones have voted yes',
    'committable, validity, agreement',
    class extends ThreePhaseCommit {
      override terminate(states: readonly SiteState[]): 'commit' | 'abort' | 'precommit' {
        return states.every((state) => state === 'uncertain') ? 'commit' : super.terminate(states);
      }
    },
  ),
  commitBug(
    'precommitted-means-nothing',
    'a new coordinator aborts although a participant is precommitted',
    'agreement',
    class extends ThreePhaseCommit {
      override terminate(states: readonly SiteState[]): 'commit' | 'abort' | 'precommit' {
        const outcome = super.terminate(states);
        return outcome === 'precommit' ? 'abort' : outcome;
      }
    },
  ),
  commitBug(
    'the-failed-decide-alone',
    'a participant that was down decides before all others are back',
    'committable, agreement',
    class extends ThreePhaseCommit {
      override resolvesTotalFailure(): boolean {
        return true;
      }
    },
  ),
  commitBug(
    'the-failed-only-wait',
    'participants that were down never decide, even when all are back',
    'liveness',
    class extends ThreePhaseCommit {
      override resolvesTotalFailure(): boolean {
        return false;
      }
    },
  ),
  harmlessCommitBug(
    'precommit-forgotten-on-restart',
    'a participant forgets at a restart that it was precommitted',
    'a restarted participant decides only together with all others, and an abort is correct if none has committed',
    class extends ThreePhaseCommit {
      override replays(record: ThreePhaseRecord): boolean {
        return record.type !== 'precommitted';
      }
    },
  ),
  harmlessCommitBug(
    'votes-without-looking',
    'a participant votes yes to every transaction, even for locked keys',
    'its log refuses a transaction with locked keys before the vote is sent',
    class extends ThreePhaseCommit {
      override votesYes(): boolean {
        return true;
      }
    },
  ),
];

export const threePhaseMutantNamed = (id: string): ThreePhaseMutant | null => threePhaseMutants.find((each) => each.id === id) ?? null;
