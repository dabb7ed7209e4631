/** What an ordering node has reported of itself. Each belief is reported when it changes, and only then. */
import type { Effects, NodeId, OrderingIndication, Value } from '../core/index.ts';

type Out = Effects<never, never, OrderingIndication>;

export class Reports<C> {
  #epoch = -1;
  #role = '';
  #leader: NodeId = 0;
  #leaderEpoch = 0;
  #configuration: C | null = null;
  #position = -1;

  /** A quick check for the end of each step: most steps change none of these. */
  isNews(epoch: number, role: string, leader: NodeId, configuration: C): boolean {
    return epoch !== this.#epoch || leader !== this.#leader || role !== this.#role || configuration !== this.#configuration;
  }

  epoch(out: Out, epoch: number): void {
    if (epoch === this.#epoch) return;
    this.#epoch = epoch;
    out.belief('epoch', epoch, epoch);
  }

  /** Reports a new role. `reign` distinguishes two leaderships in a row. */
  role(out: Out, role: string, epoch: number, reign: string = role): void {
    if (reign === this.#role) return;
    this.#role = reign;
    out.belief('role', role, epoch);
  }

  /** Reports a new leader, also to the layer above. 0 means unknown. Returns whether the leader changed. */
  leader(out: Out, leader: NodeId, epoch: number): boolean {
    if (leader === this.#leader && (leader === 0 || epoch === this.#leaderEpoch)) return false;
    this.#leader = leader;
    this.#leaderEpoch = epoch;
    out.belief('leader', leader === 0 ? null : leader, epoch);
    out.indicate({ kind: 'leader', leader, epoch });
    return true;
  }

  members(out: Out, configuration: C, valueIn: (configuration: C) => Value): void {
    if (configuration === this.#configuration) return;
    this.#configuration = configuration;
    out.belief('members', valueIn(configuration), 0);
  }

  position(out: Out, applied: number): void {
    if (applied === this.#position) return;
    this.#position = applied;
    out.belief('position', applied, 0);
  }

  copy(from: Reports<C>): void {
    this.#epoch = from.#epoch;
    this.#role = from.#role;
    this.#leader = from.#leader;
    this.#leaderEpoch = from.#leaderEpoch;
    this.#configuration = from.#configuration;
    this.#position = from.#position;
  }
}
