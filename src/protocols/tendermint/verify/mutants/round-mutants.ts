/** Mutants of Algorithm 1: quorums, locks, proposals, time-outs. */
import type { NodeId } from '../../../../base/core/index.ts';
import { hasHonest, type Statement, type Step, Tendermint, totalPower, type VoteType } from '../../index.ts';
import { mutant, type TendermintMutant } from './mutant.ts';

export const quorumMutants: readonly TendermintMutant[] = [
  mutant(
    'quorum-f-plus-1',
    'considers more than a third of the voting power a quorum',
    'decision-table, precommit-rule, certificate',
    class extends Tendermint {
      protected override hasQuorum(power: number): boolean {
        return hasHonest(power, totalPower(this.validators));
      }
    },
  ),
  mutant(
    'quorum-2f',
    'considers exactly two thirds of the voting power a quorum',
    'decision-table, precommit-rule, certificate',
    class extends Tendermint {
      protected override hasQuorum(power: number): boolean {
        return 3 * power >= 2 * totalPower(this.validators);
      }
    },
  ),
  mutant(
    'quorum-of-heads',
    'counts validators, not their power',
    'decision-table, precommit-rule, certificate',
    class extends Tendermint {
      protected override tally(votes: readonly Statement[]): number {
        const heads = new Set(votes.map(({ signer }) => signer)).size;
        return (heads * totalPower(this.validators)) / this.validators.members.length;
      }
    },
  ),
  mutant(
    'polka-of-f-plus-1',
    'locks on a value that f+1 have prevoted',
    'precommit-rule',
    class extends Tendermint {
      protected override hasPolka(round: number, value: string | null): boolean {
        return this.hasHonest(this.tally(this.votesFor(round, 'prevote', value)));
      }
    },
  ),
  mutant(
    'decides-across-rounds',
    'counts precommits of different rounds for one decision',
    'certificate',
    class extends Tendermint {
      protected override hasCommit(_round: number, value: string): boolean {
        return this.hasQuorum(this.tally(this.rounds().flatMap((round) => this.votesFor(round, 'precommit', value))));
      }
    },
  ),
  mutant(
    'decides-on-a-polka',
    'decides on 2f+1 prevotes',
    'certificate',
    class extends Tendermint {
      protected override hasCommit(round: number, value: string): boolean {
        return this.hasPolka(round, value);
      }
    },
  ),
  mutant(
    'counts-votes-twice',
    'counts two contradicting votes of a validator',
    'decision-table, precommit-rule',
    class extends Tendermint {
      protected override tally(votes: readonly Statement[]): number {
        return votes.reduce((sum, vote) => sum + super.tally([vote]), 0);
      }
    },
  ),
  mutant(
    'nil-quorum-of-any',
    'waits for no quorum of votes before it times out',
    'upon-rules, precommit-rule',
    class extends Tendermint {
      protected override hasVotes(round: number, type: VoteType): boolean {
        return this.hasHonest(super.tally(this.log(round)?.votes(type) ?? []));
      }
    },
  ),
];

export const lockMutants: readonly TendermintMutant[] = [
  mutant(
    'unlocks-without-a-polka',
    'believes the valid round of a proposal without its prevotes',
    'decision-table, prevote-rule',
    class extends Tendermint {
      protected override isJustified({ validRound }: Statement): boolean {
        return validRound < this.round;
      }
    },
  ),
  mutant(
    'prevotes-against-its-lock',
    'prevotes every proposal, although it is locked on another value',
    'decision-table, lock-rule',
    class extends Tendermint {
      protected override lockAllows(): boolean {
        return true;
      }
    },
  ),
  mutant(
    'unlocks-for-an-older-polka',
    'gives up its lock for a polka of an earlier round',
    'decision-table, lock-rule',
    class extends Tendermint {
      protected override lockAllows(statement: Statement): boolean {
        return super.lockAllows(statement) || statement.validRound >= 0;
      }
    },
  ),
  mutant(
    'never-locks',
    'precommits without a lock',
    'lock-kept',
    class extends Tendermint {
      protected override lock(): void {
        this.roundStep = 'precommit';
      }
    },
  ),
  mutant(
    'proposes-anew',
    'proposes a new block although there is a valid one',
    'decision-table, proposal-rule',
    class extends Tendermint {
      protected override reproposes(): boolean {
        return false;
      }
    },
  ),
  mutant(
    'no-round-skip',
    'stays in its round although f+1 are in a later one',
    'upon-rules',
    class extends Tendermint {
      protected override maySkipTo(): boolean {
        return false;
      }
    },
  ),
  mutant(
    'skips-for-anybody',
    'joins a later round because one validator is there',
    'round-rule',
    class extends Tendermint {
      protected override maySkipTo(): boolean {
        return true;
      }
    },
  ),
  mutant(
    'timeouts-stay',
    'waits no longer in later rounds',
    'timeouts-grow',
    class extends Tendermint {
      override timeoutUs(kind: Step): number {
        return super.timeoutUs(kind, 0);
      }
    },
  ),
  mutant(
    'prevotes-its-lock-on-timeout',
    'prevotes what it is locked on when no proposal comes, instead of nil',
    'decision-table, prevote-rule',
    class extends Tendermint {
      protected override prevoteOnTimeout(): string | null {
        return this.lockedValue;
      }
    },
  ),
  mutant(
    'precommits-valid-value-on-timeout',
    'precommits the value it holds for valid when prevotes do not agree',
    'decision-table, precommit-rule',
    class extends Tendermint {
      protected override precommitOnTimeout(): string | null {
        return this.validValue;
      }
    },
  ),
  mutant(
    'turns-by-id',
    'lets validators propose in turn, whatever their power',
    'proposer-rule',
    class extends Tendermint {
      override proposer(round: number): NodeId {
        const { members } = this.validators;
        return members[(this.height + round) % members.length]?.id ?? 0;
      }
    },
  ),
];
