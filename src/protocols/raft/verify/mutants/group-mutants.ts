/** Mutants of membership changes and leadership transfer (thesis 3.10, 4). */
import type { NodeId, Value } from '../../../../base/core/index.ts';
import { Group, messageTypes, type Progress, Raft, type RaftEffects } from '../../index.ts';
import { hearing, type Mutant, mistaking, type RaftInput, Relay, raftMutant, saying } from './mutant.ts';

class GroupWithTrustedNewcomers extends Group {
  protected override newcomer(id: NodeId, next: number): Progress {
    const member = super.newcomer(id, next);
    member.update(next);
    return member;
  }
}

export const membershipMutants: readonly Mutant[] = [
  raftMutant(
    'single-majority-in-joint',
    'asks only the new voters while a joint configuration is in force',
    'committed-by-quorum, election-safety, leader-completeness',
    class extends Raft {
      protected override outgoingVoters(): readonly NodeId[] {
        return [];
      }
    },
  ),
  raftMutant(
    'two-changes-at-once',
    'starts a membership change while another is in progress',
    'one-change-at-a-time, election-safety, leader-completeness',
    class extends Raft {
      protected override refusesChange(): string | null {
        return null;
      }
    },
  ),
  raftMutant(
    'anyone-campaigns',
    'campaigns as a learner, as a witness, or with half a snapshot',
    'voters-lead, leader-completeness',
    class extends Raft {
      protected override mayCampaign(): boolean {
        return true;
      }
    },
  ),
  raftMutant(
    'removed-leader-stays',
    'keeps leading a group after its own removal',
    'removed-leader-leaves, liveness',
    class extends Raft {
      protected override leavesAfterRemoval(): boolean {
        return false;
      }
    },
  ),
  raftMutant(
    'never-leaves-joint',
    'stays in a joint configuration that it should leave by itself',
    'joint-is-left',
    class extends Raft {
      protected override refusesChange(leaves: boolean): string | null {
        return leaves ? 'it never leaves' : super.refusesChange(leaves);
      }
    },
  ),
  raftMutant(
    'newcomer-without-log',
    'assumes that a new member holds the whole log',
    'commit-bounds, leader-completeness',
    class extends Raft {
      override readonly group = new GroupWithTrustedNewcomers(this.id, this.config);
    },
  ),
  raftMutant(
    'campaigns-with-unapplied-change',
    'campaigns although a committed membership change is not applied',
    'campaign-in-force',
    class extends Raft {
      protected override hasUnappliedChange(): boolean {
        return false;
      }
    },
  ),
  raftMutant(
    'witness-gets-everything',
    'sends the operations of clients to witnesses, too',
    'witness-keeps-no-data',
    saying(({ group, log }, m, to) => {
      if (m.type !== messageTypes.app || m.entries.length === 0 || !group.isWitness(to)) return m;
      return { ...m, entries: log.between(m.index + 1, m.index + 1 + m.entries.length, Number.POSITIVE_INFINITY) };
    }),
  ),
];

/** Swallows the reply to the request that a mutant makes to itself. */
class WithoutReplies extends Relay {
  override reply(): void {}
}

export const transferMutants: readonly Mutant[] = [
  raftMutant(
    'transfers-before-caught-up',
    'orders the target of a transfer to campaign before the target holds the whole log',
    'transfer-caught-up',
    class extends Raft {
      protected override mayTakeOver(): boolean {
        return true;
      }
    },
  ),
  raftMutant(
    'ignores-the-order',
    'does not campaign when the leader orders it to',
    'order-obeyed',
    hearing((_node, m) => (m.type === messageTypes.timeoutNow ? null : m)),
  ),
  raftMutant(
    'proposes-while-handing-over',
    'accepts proposals during a leadership transfer',
    'no-proposals-in-transfer',
    class extends Raft {
      protected override mayPropose(): boolean {
        return this.group.member(this.id) !== null;
      }
    },
  ),
  raftMutant(
    'transfer-never-ends',
    'waits for ever for the target of a transfer, and refuses proposals meanwhile',
    'leads-with-quorum, liveness',
    mistaking((node, input) => (input.kind === 'timer' && node.role === 'leader' && node.transferee !== 0 ? null : input)),
  ),
  raftMutant(
    'campaigns-as-if-unasked',
    'treats the order to campaign like a timeout, so that leases and pre-vote stop it',
    'order-obeyed',
    class extends Raft {
      /** Not state: each step sets its effects. */
      readonly #relay = new WithoutReplies();
      override step(input: RaftInput, out: RaftEffects): void {
        if (input.kind !== 'message' || input.message.type !== messageTypes.timeoutNow) return super.step(input, out);
        const op: Value = { type: 'campaign' };
        this.#relay.out = out;
        super.step({ kind: 'request', now: input.now, from: 0, request: { id: 0, session: 0, mode: 'admin', op } }, this.#relay);
      }
    },
  ),
  raftMutant(
    'transfers-to-anyone',
    'transfers leadership to learners and witnesses',
    'transfer-to-voter, transfer-ends',
    class extends Raft {
      protected override mayLead(member: Progress): boolean {
        return member.id !== this.id || super.mayLead(member);
      }
    },
  ),
];
