/**
 * Check-quorum (thesis 6.2): a leader that a quorum does not answer steps down after one or two election time-outs. A
 * leader that a quorum answers does not step down on its own, unless its disk hangs. All times are on the leader's own clock.
 */
import { fail, type NodeId } from '../../../base/core/index.ts';
import type { WatchedWorld } from '../../../simulator/index.ts';
import type { Raft } from '../index.ts';
import { isQuorum } from './raft-quorums.ts';
import type { BeforeStep } from './raft-receiver-rules.ts';

const NEVER = Number.NEGATIVE_INFINITY;

/** One server as a leader. */
class Reign {
  term = 0;
  configuration: unknown = null;
  /** The later time of its election and its newest configuration. Both give every server time to answer. */
  sinceUs = NEVER;
  /** The time of the last answer of each other server. */
  readonly heardUs: number[] = [];
  /**
   * The time for which it has kept leading although answers were overdue, summed over its heartbeats. While the server
   * was paused, no timer could fire.
   */
  overdueUs = 0;
  passedUs = NEVER;
  /** The first entry that a quorum holds and its own disk does not, and for how long it has led like that. */
  unwritten = 0;
  unwrittenUs = 0;
}

export class QuorumContact {
  readonly #world: WatchedWorld;
  readonly #reigns: (Reign | undefined)[] = [];

  constructor(world: WatchedWorld) {
    this.#world = world;
  }

  /** `from` answered the leader `node`. */
  answered(node: Raft, from: NodeId): void {
    const reign = this.#reigns[node.id];
    if (reign !== undefined && reign.term === node.term) reign.heardUs[from] = this.#world.localNow(node.id);
  }

  /** The server restarted or its clock jumped, so earlier times mean nothing. */
  forget(id: NodeId): void {
    this.#reigns[id] = undefined;
  }

  /** A step in which something changed. */
  changed(node: Raft, before: BeforeStep, alone: boolean): void {
    const { id, term, configuration, role } = node;
    const reign = this.#reigns[id];
    if (role === 'leader') {
      if (reign !== undefined && reign.term === term && reign.configuration === configuration) return;
      const fresh = reign !== undefined && reign.term === term ? reign : new Reign();
      fresh.term = term;
      fresh.configuration = configuration;
      fresh.sinceUs = this.#world.localNow(id);
      fresh.overdueUs = 0;
      this.#reigns[id] = fresh;
    } else if (reign !== undefined) {
      this.#reigns[id] = undefined;
      if (alone && before.role === 'leader' && term === before.term) this.#steppedDown(node, reign);
    }
  }

  #steppedDown(node: Raft, reign: Reign): void {
    const { id, term, configuration, config } = node;
    if (!configuration.voters.includes(id) && !configuration.outgoing.includes(id)) return;
    // Its disk lags behind a quorum's.
    if (node.log.committed >= node.log.offset) return;
    if (reign.configuration !== configuration || !this.#isHeard(node, reign, NEVER, config.electionTimeoutUs / 2)) return;
    fail('leads-on-with-quorum', `n${id} steps down in term ${term} although a quorum answers it (thesis 6.2)`);
  }

  /** The leader `node` made a step that no message caused. */
  passed(node: Raft): void {
    const reign = this.#reigns[node.id];
    if (reign === undefined || !node.config.checkQuorum) return;
    const { electionTimeoutUs, heartbeatUs } = node.config;
    const now = this.#world.localNow(node.id);
    const ranUs = Math.min(now - reign.passedUs, heartbeatUs);
    reign.passedUs = now;
    this.#checkDisk(node, reign, ranUs);
    if (this.#isHeard(node, reign, reign.sinceUs, 2 * electionTimeoutUs)) reign.overdueUs = 0;
    else reign.overdueUs += ranUs;
    if (reign.overdueUs > 2 * electionTimeoutUs)
      fail('leads-with-quorum', `n${node.id} leads term ${node.term}, and no quorum has answered for four election timeouts (thesis 6.2)`);
  }

  /** Clients with sessions get their answers from followers by retrying, so the liveness check alone does not show this. */
  #checkDisk({ id, term, log, config }: Raft, reign: Reign, ranUs: number): void {
    const unwritten = log.committed >= log.offset ? log.offset : 0;
    reign.unwrittenUs = unwritten !== 0 && unwritten === reign.unwritten ? reign.unwrittenUs + ranUs : 0;
    reign.unwritten = unwritten;
    if (reign.unwrittenUs > 4 * config.electionTimeoutUs)
      fail('leads-with-disk', `n${id} leads term ${term}, and its disk has not stored entry ${unwritten} for four election timeouts`);
  }

  #isHeard({ id, configuration }: Raft, reign: Reign, sinceUs: number, withinUs: number): boolean {
    const now = this.#world.localNow(id);
    return isQuorum(configuration, (voter) => voter === id || now - Math.max(sinceUs, reign.heardUs[voter] ?? NEVER) < withinUs);
  }
}
