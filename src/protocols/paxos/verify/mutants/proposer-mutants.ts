/** Mutants of proposers and learners ("Paxos made simple", 2.2, 2.3, 3; Flexible Paxos, 3). */
import { type Entry, makeBallot, Paxos, type Progress, roundOf, type Snapshot } from '../../index.ts';
import { harmlessMutant, type PaxosMutant, paxosMutant } from './mutant.ts';

const phase1Mutants: readonly PaxosMutant[] = [
  paxosMutant(
    'picks-lowest-ballot',
    'proposes the value with the lowest ballot among the promises',
    'phase1-value',
    class extends Paxos {
      protected override selectValue(reported: readonly Entry[]): Entry {
        return reported.reduce((low, entry) => (entry.ballot < low.ballot ? entry : low));
      }
    },
  ),
  paxosMutant(
    'picks-last-heard',
    'proposes the value in the last promise',
    'phase1-value',
    class extends Paxos {
      protected override selectValue(reported: readonly Entry[]): Entry {
        return reported.at(-1) as Entry;
      }
    },
  ),
  paxosMutant(
    'picks-most-frequent',
    'proposes the most frequent value in the promises',
    'phase1-value',
    class extends Paxos {
      protected override selectValue(reported: readonly Entry[]): Entry {
        const times = ({ kind, session, id }: Entry): number =>
          reported.filter((entry) => entry.kind === kind && entry.session === session && entry.id === id).length;
        return reported.reduce((best, entry) => ((times(entry) - times(best) || entry.ballot - best.ballot) > 0 ? entry : best));
      }
    },
  ),
  paxosMutant(
    'ignores-promised-values',
    'proposes a new value instead of the ones in the promises',
    'phase1-value',
    class extends Paxos {
      protected override selectValue(reported: readonly Entry[]): Entry {
        return { ...super.selectValue(reported), kind: 1, session: 0, id: 0, op: null, size: 0 };
      }
    },
  ),
  harmlessMutant(
    'counts-promises-from-ahead',
    'counts the promise of an acceptor that knows more chosen slots',
    'the promise includes these slots, as entries or as a snapshot',
    class extends Paxos {
      protected override knowsAllChosen(): boolean {
        return true;
      }
    },
  ),
  paxosMutant(
    'phase1-quorum-off-by-one',
    'leads with one promise fewer than a quorum',
    'phase1-quorum',
    class extends Paxos {
      protected override phase1Quorum(): number {
        return Math.max(1, super.phase1Quorum() - 1);
      }
    },
  ),
  paxosMutant(
    'counts-promises-of-other-ballots',
    'takes promises and acceptances of its former ballots for those of this one',
    'phase1-quorum, chosen-by-quorum',
    class extends Paxos {
      protected override answersThisBallot(): boolean {
        return true;
      }
    },
  ),
  paxosMutant(
    'own-promise-before-persist',
    'counts its own promise before it is durable',
    'phase1-quorum',
    class extends Paxos {
      protected override awaitOwnPromise(ballot: number): void {
        super.awaitOwnPromise(ballot);
        this.ownPromiseDurable(ballot);
      }
    },
  ),
  paxosMutant(
    'asks-before-persist',
    'asks for promises before its own ballot is durable',
    'durable-promise, ballot-once',
    class extends Paxos {
      protected override asksDurably(): boolean {
        return false;
      }
    },
  ),
  paxosMutant(
    'ballot-not-raised',
    'stands for election again in the round that it is in',
    'promise-kept',
    class extends Paxos {
      protected override nextBallot(): number {
        return makeBallot(Math.max(1, roundOf(Math.max(this.promised, this.elected))), this.id);
      }
    },
  ),
  paxosMutant(
    'gaps-not-filled',
    'leaves the slots empty that no promise mentions',
    'liveness',
    class extends Paxos {
      protected override fillsGaps(): boolean {
        return false;
      }
    },
  ),
];

const phase2Mutants: readonly PaxosMutant[] = [
  paxosMutant(
    'phase2-quorum-off-by-one',
    'chooses a value with one acceptance fewer than a quorum',
    'chosen-by-quorum',
    class extends Paxos {
      protected override phase2Quorum(): number {
        return Math.max(1, super.phase2Quorum() - 1);
      }
    },
  ),
  paxosMutant(
    'chooses-what-one-has',
    'considers a value chosen when one acceptor has it',
    'chosen-by-quorum',
    class extends Paxos {
      protected override quorumAccepted(): number {
        return Math.max(...this.members.map(({ match }) => match));
      }
    },
  ),
  paxosMutant(
    'own-accept-before-persist',
    'counts what it proposes as accepted before that is durable',
    'chosen-by-quorum',
    class extends Paxos {
      protected override awaitOwnAccept(slot: number): void {
        super.awaitOwnAccept(slot);
        this.ownAcceptDurable(this.ballot, slot);
      }
    },
  ),
  paxosMutant(
    'ignores-refusals',
    'goes on in its ballot when acceptors have promised a higher one',
    'refused-stops, liveness',
    class extends Paxos {
      protected override handleNack(): void {}
    },
  ),
  paxosMutant(
    'never-sends-again',
    'never repeats a message that was not answered',
    'liveness, convergence',
    class extends Paxos {
      protected override sendsAgain(_member: Progress): boolean {
        return false;
      }
    },
  ),
  paxosMutant(
    'unbounded-pipeline',
    'sends without a limit on unanswered messages',
    'flow-window',
    class extends Paxos {
      protected override hasRoom(_member: Progress): boolean {
        return true;
      }
    },
  ),
  paxosMutant(
    'unbounded-proposals',
    'accepts proposals without a limit on undecided slots',
    'uncommitted-bytes',
    class extends Paxos {
      protected override mayTakeOn(): boolean {
        return true;
      }
    },
  ),
  harmlessMutant(
    'sends-again-at-once',
    'repeats unanswered messages with every heartbeat, without backing off',
    'more messages, the same outcome',
    class extends Paxos {
      protected override sendsAgain(_member: Progress): boolean {
        return true;
      }
    },
  ),
];

const learnerMutants: readonly PaxosMutant[] = [
  paxosMutant(
    'takes-accepted-for-chosen',
    'considers its accepted value chosen, whatever its ballot',
    'chosen-first-hand, chosen-once',
    class extends Paxos {
      protected override isChosen(entry: Entry | null): boolean {
        return entry !== null;
      }
    },
  ),
  harmlessMutant(
    'takes-higher-ballots-for-chosen',
    'considers its accepted value chosen if its ballot is higher than the chosen one',
    'an acceptor that accepted in a higher ballot has promised it, so it refuses the lower leader first',
    class extends Paxos {
      protected override isChosen(entry: Entry | null, ballot: number): boolean {
        return entry !== null && entry.ballot >= ballot;
      }
    },
  ),
  paxosMutant(
    'never-asks-to-learn',
    'never asks for slots that were chosen without it',
    'liveness, convergence',
    class extends Paxos {
      protected override askToLearn(): void {}
    },
  ),
  paxosMutant(
    'installs-older-snapshots',
    'installs every snapshot, even one older than its state',
    'state-machine-safety, chosen-is-final',
    class extends Paxos {
      protected override mayInstall(): boolean {
        return true;
      }
    },
  ),
  paxosMutant(
    'snapshot-too-new',
    'labels its snapshot with the newest chosen slot',
    'equal-states, state-machine-safety',
    class extends Paxos {
      protected override latestSnapshot(): Snapshot | null {
        const snapshot = super.latestSnapshot();
        return snapshot === null ? null : { ...snapshot, index: this.slots.committed };
      }
    },
  ),
  paxosMutant(
    'trims-regardless',
    'trims everything in a snapshot, although other members still need it',
    'trim',
    class extends Paxos {
      protected override trimPoint(snapshot: Snapshot): number {
        return snapshot.index;
      }
    },
  ),
];

export const proposerMutants: readonly PaxosMutant[] = [...phase1Mutants, ...phase2Mutants, ...learnerMutants];
