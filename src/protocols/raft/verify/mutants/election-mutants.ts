/** Mutants of elections, terms and votes (Raft 5.2, 5.4). */
import type { NodeId } from '../../../../base/core/index.ts';
import { messageTypes, Raft, RaftClock, type RaftEffects, RaftLog, type RaftMessage, type VoteResult } from '../../index.ts';
import { harmlessMutant, hearing, type Mutant, type RaftInput, Relay, raftMutant, recovering, saying, through } from './mutant.ts';

const fromLeader = (m: RaftMessage): boolean =>
  m.type === messageTypes.app || m.type === messageTypes.heartbeat || m.type === messageTypes.snap;

const isVoteAnswer = (m: RaftMessage): boolean => m.type === messageTypes.voteResp || m.type === messageTypes.preVoteResp;

/** The election time-out runs on when the leader is heard. */
class DeafClock extends RaftClock {
  override leaderHeard(): void {}
}

class Silence extends Relay {
  override send(to: NodeId, message: RaftMessage, after: number): void {
    if (message.type !== messageTypes.app) super.send(to, message, after);
  }
}

export const electionMutants: readonly Mutant[] = [
  raftMutant(
    'double-vote',
    'votes for every candidate in a term, not only for the first',
    'vote-once, election-safety',
    class extends Raft {
      protected override mayGrantVote(): boolean {
        return true;
      }
    },
  ),
  raftMutant(
    'vote-not-persisted',
    'does not write down for whom it voted',
    'durable-vote, election-safety',
    class extends Raft {
      protected override mustPersistVote(): boolean {
        return false;
      }
    },
  ),
  raftMutant(
    'vote-before-persist',
    'announces a vote before it is durable',
    'durable-vote, election-safety',
    class extends Raft {
      protected override mustWaitForStorage(m: RaftMessage): boolean {
        return !isVoteAnswer(m);
      }
    },
  ),
  raftMutant(
    'vote-forgotten-on-restart',
    'restarts without the vote that its disk kept',
    'restarts-as-written, election-safety',
    recovering((records) => records.map((record) => ({ ...record, vote: 0 }))),
  ),
  raftMutant(
    'term-forgotten-on-restart',
    'restarts in the term of its last entry, not in the one that its disk kept',
    'restarts-as-written, election-safety',
    recovering((records) => {
      const log = new RaftLog();
      log.recover(records);
      const term = log.lastTerm;
      return records.map((record) => (record.term === term ? record : { ...record, term, vote: 0 }));
    }),
  ),
  raftMutant(
    'no-up-to-date-check',
    'votes for candidates whose log is behind its own',
    'vote-up-to-date, leader-completeness',
    class extends Raft {
      protected override isUpToDate(): boolean {
        return true;
      }
    },
  ),
  raftMutant(
    'compares-log-length-only',
    'considers the longer log newer, whatever its last term',
    'vote-up-to-date, leader-completeness',
    class extends Raft {
      protected override isUpToDate(index: number): boolean {
        return index >= this.log.last;
      }
    },
  ),
  raftMutant(
    'compares-last-term-only',
    'accepts any log with the same last term as up to date, even a shorter one',
    'vote-up-to-date, leader-completeness',
    class extends Raft {
      protected override isUpToDate(_index: number, term: number): boolean {
        return term >= this.log.lastTerm;
      }
    },
  ),
  raftMutant(
    'election-quorum-off-by-one',
    'becomes leader with one vote fewer than a majority',
    'elected-by-quorum, election-safety',
    class extends Raft {
      protected override electionResult(): VoteResult {
        const { voters } = this.configuration;
        const yes = voters.filter((id) => this.votes.get(id) === true).length;
        return yes >= Math.max(1, Math.floor(voters.length / 2)) ? 'won' : super.electionResult();
      }
    },
  ),
  raftMutant(
    'counts-refusals-as-votes',
    'counts every answer to its vote request as a vote',
    'election-safety',
    hearing((_node, m) => (isVoteAnswer(m) && m.reject ? { ...m, reject: false } : m)),
  ),
  raftMutant(
    'counts-votes-twice',
    'counts a duplicated answer as a second vote',
    'elected-by-quorum, election-safety',
    class extends Raft {
      override step(input: RaftInput, out: RaftEffects): void {
        super.step(input.kind === 'message' && isVoteAnswer(input.message) ? { ...input, from: this.#voterOf(input.from) } : input, out);
      }
      #voterOf(from: NodeId): NodeId {
        return this.votes.has(from) ? (this.configuration.voters.find((id) => !this.votes.has(id)) ?? from) : from;
      }
    },
  ),
  raftMutant(
    'own-vote-before-persist',
    'counts its own vote before it is durable',
    'elected-by-quorum, election-safety',
    class extends Raft {
      protected override ownMustBeDurable(own: 'vote' | 'entries'): boolean {
        return own !== 'vote';
      }
    },
  ),
  raftMutant(
    'accepts-older-terms',
    'accepts messages of older terms',
    'stale-term, requests-answered, log-matching, committed-is-final',
    hearing((node, m) => (m.term !== 0 && m.term < node.term ? { ...m, term: node.term } : m)),
  ),
  raftMutant(
    'leader-ignores-newer-terms',
    'keeps leading after it hears of a newer term',
    'newer-term, liveness',
    hearing((node, m) => (node.role === 'leader' && m.term > node.term ? null : m)),
  ),
  raftMutant(
    'candidate-ignores-leader',
    'stays a candidate when it hears from the leader of its term',
    'requests-answered, leader-recognised, liveness, convergence',
    hearing((node, m) => (node.role === 'candidate' && fromLeader(m) ? null : m)),
  ),
  raftMutant(
    'campaign-without-new-term',
    'campaigns without raising its term',
    'vote-once, order-obeyed, election-safety',
    class extends Raft {
      protected override electionTerm(): number {
        return Math.max(1, this.term);
      }
    },
  ),
  raftMutant(
    'ignores-votes',
    'never counts the votes that it gets from others',
    'liveness',
    hearing((_node, m) => (isVoteAnswer(m) ? null : m)),
  ),
  raftMutant(
    'votes-for-nobody',
    'refuses every vote',
    'liveness',
    class extends Raft {
      protected override mayGrantVote(): boolean {
        return false;
      }
    },
  ),
  raftMutant(
    'never-campaigns',
    'waits for ever for a leader',
    'liveness',
    class extends Raft {
      protected override mayCampaign(): boolean {
        return false;
      }
    },
  ),
  raftMutant(
    'leads-in-silence',
    'sends no heartbeats',
    'convergence, liveness',
    saying((_node, m) => (m.type === messageTypes.heartbeat ? null : m)),
  ),
  raftMutant(
    'heartbeats-do-not-count',
    'campaigns although it hears from the leader',
    'campaign-after-time-out',
    class extends Raft {
      protected override readonly clock = new DeafClock(this.config);
    },
  ),
  raftMutant(
    'votes-once-only',
    'refuses to repeat its vote to the candidate that it voted for',
    'liveness',
    class extends Raft {
      protected override mayGrantVote(from: NodeId, preVote: boolean, term: number): boolean {
        return this.vote !== from && super.mayGrantVote(from, preVote, term);
      }
    },
  ),
  raftMutant(
    'same-time-out-for-all',
    'uses the same election timeout as every other node',
    'liveness',
    through(
      () =>
        new (class extends Relay {
          override choose(): number {
            return 0;
          }
        })(),
    ),
  ),
  harmlessMutant(
    'leader-announces-later',
    'announces its election only with the next heartbeat',
    'heartbeats announce it a little later',
    class extends Raft {
      /** Not state: each step sets its effects. */
      readonly #silence = new Silence();
      override step(input: RaftInput, out: RaftEffects): void {
        this.#silence.out = out;
        super.step(input, input.kind === 'message' && isVoteAnswer(input.message) ? this.#silence : out);
      }
    },
  ),
];
