/** One database with replicas, as the rest of a run sees it: when it is ready, the faults that it takes, and when it has settled. */
import { orchestratorOf } from '../../../definition/index.ts';
import { type Life, stopRun } from '../../runtime/process/life.ts';
import { Cluster, type ClusterParts, type Member } from './cluster.ts';
import { Elections } from './elections.ts';
import type { FailoverRequest, Orchestrator } from './failover-steps.ts';
import { ManagedFailover } from './managed-failover.ts';
import { type Procedure, runProcedure, waitUntil } from './procedure.ts';
import { Sentinels } from './sentinels.ts';

/** After the heal, a replica that has not caught up by then connects anew, and does not wait for TCP to retransmit. */
const RECONNECT_MS = 2000;
/** Replicas that do not stream by then may have been refused. */
const FIRST_STREAM_US = 500_000;

export class ReplicaSet {
  readonly cluster: Cluster;
  /** All replicas have streamed, and the Sentinels have found them. Services start only then. */
  isReady = false;
  isFailingOver = false;
  readonly #orchestrator: Orchestrator;
  readonly #sentinels: Sentinels | null;
  #hasStreamed = false;
  #isSettling = false;

  constructor(parts: ClusterParts) {
    const { layout, servers, idOf, controls } = parts;
    this.cluster = new Cluster(parts);
    this.#sentinels = layout.sentinels.length > 0 ? new Sentinels(this.cluster, servers, idOf) : null;
    this.#orchestrator = this.#sentinels ?? new (orchestratorOf(layout) === 'elections' ? Elections : ManagedFailover)(this.cluster);
    controls.after(0, () => runProcedure(controls, this.#awaitStart()));
  }

  has(node: string): boolean {
    const { members, sentinels } = this.cluster.layout;
    return members.includes(node) || sentinels.includes(node);
  }

  /** What the process of one of its nodes does first. */
  start(node: string, life: Life, again: boolean): void {
    const member = this.cluster.members.find(({ name }) => name === node);
    if (member === undefined) this.#sentinels?.start(node, life, () => this.#hasStreamed);
    else this.cluster.start(member, life, again);
  }

  *#awaitStart(): Procedure {
    yield* waitUntil(() => this.#hasStarted());
    this.#hasStreamed = true;
    yield* waitUntil(() => this.#orchestrator.isAtRest());
    this.isReady = true;
  }

  *#hasStarted(): Procedure<boolean> {
    if (yield* this.#isReplicating(0)) return true;
    const refusal = this.cluster.controls.nowUs < FIRST_STREAM_US ? null : this.cluster.findRefusal();
    if (refusal !== null) stopRun(refusal);
    return false;
  }

  /** Whether there is one primary, whose replicas stream and have the writes from before that time. */
  *#isReplicating(sinceUs: number): Procedure<boolean> {
    const { cluster } = this;
    for (const member of cluster.members) if (!(yield* this.#playsItsRole(member, sinceUs))) return false;
    return cluster.deposed.length === 0 && cluster.endpoint === cluster.primary;
  }

  *#playsItsRole(member: Member, sinceUs: number): Procedure<boolean> {
    const { cluster } = this;
    const { ledger } = cluster;
    const { name } = member;
    const answer = yield* cluster.on(member, (agent) => {
      const status = agent.status();
      if (member === cluster.primary) return status?.isPrimary;
      return status?.isStreaming === true && ledger.update(name, agent) && !ledger.lacks(name, sinceUs);
    });
    if (answer === true && member === cluster.primary) cluster.hasPrimaryStarted = true;
    return answer === true;
  }

  /** Calls `done` when the old primary has rejoined, and the endpoint has moved. */
  failOver(request: FailoverRequest, done: () => void): void {
    this.isFailingOver = true;
    runProcedure(this.cluster.controls, this.#failOver(request, done));
  }

  *#failOver(request: FailoverRequest, done: () => void): Procedure {
    yield* this.#orchestrator.failOver(request);
    // A replica that does not stream yet may still have the data of an old primary, and must not be promoted.
    yield* waitUntil(() => this.#isReplicating(0));
    this.isFailingOver = false;
    done();
  }

  /** True from `settle` until any fail-over is over and the replicas have caught up. */
  get isSettling(): boolean {
    return this.#isSettling;
  }

  settle(): void {
    const { controls } = this.cluster;
    this.#isSettling = true;
    controls.after(0, () => runProcedure(controls, this.#settle(controls.nowUs)));
  }

  *#settle(sinceUs: number): Procedure {
    const { cluster } = this;
    if (!(yield* waitUntil(() => this.#isReplicating(sinceUs), RECONNECT_MS)))
      for (const replica of cluster.replicas) yield* cluster.on(replica, () => replica.server?.hangUp());
    yield* waitUntil(() => this.#hasSettled(sinceUs));
    this.#isSettling = false;
  }

  *#hasSettled(sinceUs: number): Procedure<boolean> {
    return !this.isFailingOver && (yield* this.#isReplicating(sinceUs)) && (yield* this.#orchestrator.isAtRest());
  }
}
