/** All databases with replicas of one run. */
import type { NodeId } from '../../../../base/core/index.ts';
import { type Failover, readerEndpointOf } from '../../../definition/index.ts';
import type { Life } from '../../runtime/process/life.ts';
import type { ClusterParts } from './cluster.ts';
import { ReplicaSet } from './replica-set.ts';

export class ReplicaSets {
  /** In the order in which they happened. It grows during the run. */
  readonly failovers: Failover[] = [];
  /** The host names that lead to different nodes over time. */
  readonly endpoints = new Map<string, (life: Life) => NodeId>();
  readonly #sets: ReplicaSet[] = [];

  add(parts: Omit<ClusterParts, 'failedOver'>): void {
    const set = new ReplicaSet({ ...parts, failedOver: (failover) => this.failovers.push(failover) });
    const { database } = parts.layout;
    this.#sets.push(set);
    this.endpoints.set(database, () => set.cluster.endpoint.id);
    this.endpoints.set(readerEndpointOf(database), (life) => set.cluster.pickReader(life).id);
  }

  /** The one to which that node belongs. */
  of(node: string): ReplicaSet | undefined {
    return this.#sets.find((set) => set.has(node));
  }

  /** What is missing until services can start, or null. */
  starting(): string | null {
    const late = this.#sets.find(({ isReady }) => !isReady);
    return late === undefined ? null : `the replicas of ${late.cluster.layout.database} do not follow their primary`;
  }

  settle(): void {
    for (const set of this.#sets) set.settle();
  }

  /** After `settle`: what is missing until `check` can run, or null. */
  settling(): string | null {
    const late = this.#sets.find(({ isSettling }) => isSettling);
    return late === undefined ? null : `the replicas of ${late.cluster.layout.database} have not caught up after the faults have healed`;
  }
}
