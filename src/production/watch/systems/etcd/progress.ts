/**
 * Whether an etcd leader whose log stands still is idle or stalled. A member whose disk hangs still answers requests for its status.
 * A linearizable read passes through the same Raft loop as a write, and waits until committed entries are applied, so it hangs too.
 */
import type { EtcdMember } from '../../../../clusters/adapters/index.ts';
import { type Stall, StallDetector } from '../stall.ts';
import type { Status } from './status.ts';

const IDLE_PROBE_INTERVAL_MS = 3000;
/** etcd's default election timeout. */
const PROBE_TIMEOUT_MS = 1000;

export class LeaderProgress {
  readonly #detector = new StallDetector();
  #applied: number | null = null;
  #nextProbeMs = 0;

  async observe(
    { id, leader, applied }: Pick<Status, 'id' | 'leader' | 'applied'>,
    member: Pick<EtcdMember, 'readLinearizably'>,
    timeoutMs: number,
    nowMs = performance.now(),
  ): Promise<Stall> {
    const shouldProbe = id === leader && applied === (this.#applied ?? applied) && nowMs >= this.#nextProbeMs;
    this.#applied = applied;
    // etcd checks permissions after the Raft round, so a refusal shows progress too.
    const hangs = shouldProbe && (await member.readLinearizably(Math.min(timeoutMs, PROBE_TIMEOUT_MS))) === 'LC_TIMEOUT';
    if (shouldProbe && !hangs) this.#nextProbeMs = nowMs + IDLE_PROBE_INTERVAL_MS;
    return this.#detector.observe(hangs ? ['read'] : [], String(applied), nowMs);
  }
}
