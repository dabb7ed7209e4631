/**
 * Notices members that `--peers` does not name and that never connect, as after a machine was replaced at a new address. They still
 * count for the majority. None is removed here, because this machine's list may only be older than the others'.
 */
import { performance } from '../../../base/node/real-time.ts';
import { isSameAddress, type Member } from '../member/index.ts';

/** A member that has only moved, or is starting, connects within this many election time-outs. */
const GRACE_TIMEOUTS = 5;

type MemberView = Pick<Member<unknown>, 'leader' | 'members' | 'stats'>;

export class LostMembers {
  /** One sentence for each, with what to do. */
  problems: readonly string[] = [];
  readonly #peerUrls: readonly string[] | undefined;
  readonly #graceMs: number;
  readonly #log: (line: string) => void;
  #missedSinceMs = new Map<number, number>();

  constructor(peerUrls: readonly string[] | undefined, electionTimeoutMs: number, log: (line: string) => void) {
    this.#peerUrls = peerUrls;
    this.#graceMs = GRACE_TIMEOUTS * electionTimeoutMs;
    this.#log = log;
  }

  tick(member: MemberView): void {
    const peerUrls = this.#peerUrls;
    // Without a leader, the member list may be outdated.
    if (peerUrls === undefined || member.leader === 0) return;
    const nowMs = performance.now();
    const away = member.stats.peers.filter(({ connected }) => !connected).map(({ id }) => id);
    const missed = member.members.filter(({ id, peerUrl }) => away.includes(id) && !peerUrls.some((url) => isSameAddress(url, peerUrl)));
    this.#missedSinceMs = new Map(missed.map(({ id }) => [id, this.#missedSinceMs.get(id) ?? nowMs]));
    const problems = missed
      .filter(({ id }) => nowMs - (this.#missedSinceMs.get(id) as number) >= this.#graceMs)
      .map(({ id, peerUrl, learner }) => {
        const effect = learner ? 'keeps other members from joining' : 'counts for the majority';
        const advice = `if it is gone for good, run \`etcdctl member remove ${id.toString(16)}\`; if not, start it and add it to --peers`;
        return `member ${id} at ${peerUrl} is not in --peers and not connected, but ${effect}: ${advice}`;
      });
    for (const problem of problems) if (!this.problems.includes(problem)) this.#log(problem);
    this.problems = problems;
  }
}
