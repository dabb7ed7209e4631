/**
 * Fails over as a managed service does. It promotes the replica that has received the most, moves the endpoint after a delay, and
 * brings the old primary back as a replica. It reaches every machine that is up, whatever happens to the links between them.
 */
import type { Cluster, Member } from './cluster.ts';
import { type FailoverRequest, type Orchestrator, strike } from './failover-steps.ts';
import { type Procedure, sleepMs, waitUntil } from './procedure.ts';

/** A switchover is given up unless a replica catches up within this time. */
const CATCH_UP_MS = 5000;
/** The time that an old primary gets to shut down. */
const SHUTDOWN_MS = 30_000;
/** What was under way has arrived by then, and has been flushed. */
const FLUSH_MS = 20;

export class ManagedFailover implements Orchestrator {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  // biome-ignore lint/correctness/useYield: it has no state of its own to ask for
  *isAtRest(): Procedure<boolean> {
    return true;
  }

  *failOver(request: FailoverRequest): Procedure {
    const cluster = this.#cluster;
    const { controls, primary: old } = cluster;
    if (request.kind === 'switchover' && !(yield* this.#drain(old))) return;
    // The heal of the run may end the crash before the old primary is due to come back.
    old.isFenced = true;
    const peers = cluster.replicas.map(({ name }) => name);
    const endFault = strike(controls, old, peers, request);
    cluster.isElecting = true;
    yield* sleepMs(request.kind === 'failover' ? FLUSH_MS : 0);
    for (const replica of cluster.replicas) yield* cluster.on(replica, () => replica.server?.hangUp());
    yield* sleepMs(request.kind === 'switchover' ? 0 : request.detectMs);
    yield* this.#promote(yield* this.#elect(), request);
    const events = [
      { atMs: request.endpointMs, run: () => this.#moveEndpoint() },
      { atMs: request.rejoinMs, run: () => this.#rejoin(old, endFault) },
    ].sort((a, b) => a.atMs - b.atMs);
    for (const [i, { atMs, run }] of events.entries()) {
      yield* sleepMs(atMs - (events[i - 1]?.atMs ?? 0));
      yield* run();
    }
  }

  /** Stops the writes of the primary, and waits until a replica has them all. Returns false if the switchover is given up. */
  *#drain(old: Member): Procedure<boolean> {
    const cluster = this.#cluster;
    const hasCaughtUp = (): Procedure<boolean> => this.#hasAnyReplicaAll();
    if (!(yield* waitUntil(hasCaughtUp, CATCH_UP_MS))) {
      cluster.controls.report(old.id, `the switchover of ${old.name} is given up, because no replica catches up`);
      return false;
    }
    old.isFenced = true;
    yield* cluster.on(old, (agent) => agent.stopWrites());
    const isRepointed = old.process?.agent.follow !== undefined;
    yield* waitUntil(() => isRepointed || old.server?.hasEnded !== false, SHUTDOWN_MS);
    yield* waitUntil(hasCaughtUp, SHUTDOWN_MS);
    return true;
  }

  *#hasAnyReplicaAll(): Procedure<boolean> {
    const cluster = this.#cluster;
    for (const replica of cluster.replicas) {
      const isUpdated = replica.holds + replica.pauses === 0 && (yield* this.#update(replica));
      if (isUpdated && !cluster.ledger.lacks(replica.name)) return true;
    }
    return false;
  }

  *#update(replica: Member): Procedure<boolean> {
    return (yield* this.#cluster.on(replica, (agent) => this.#cluster.ledger.update(replica.name, agent))) === true;
  }

  /** With synchronous replication, a replica that does not answer may be the only one that has a commit, so enough have to answer. */
  *#elect(): Procedure<Member> {
    const cluster = this.#cluster;
    const { replicas, layout } = cluster;
    const needed = layout.synchronous === 0 ? 1 : replicas.length - layout.synchronous + 1;
    const received = new Map<Member, number>();
    yield* waitUntil(function* () {
      received.clear();
      // One that was paused until now still has its connection to the old primary.
      const cutOff: Member[] = [];
      for (const replica of replicas)
        if ((yield* cluster.on(replica, () => replica.server?.hangUp() ?? true)) !== null) cutOff.push(replica);
      yield* sleepMs(FLUSH_MS);
      for (const replica of cutOff) {
        const status = yield* cluster.on(replica, (agent) => agent.status());
        if (status !== null) received.set(replica, status.received);
      }
      return received.size >= needed;
    });
    // One that has not answered may be ahead of the new primary, and could then not follow it.
    for (const replica of replicas) replica.needsCopy = !received.has(replica) && cluster.replication.upstream !== undefined;
    // Offsets begin anew when Redis restarts, so they alone do not say which replica is ahead.
    const missing = ({ name, process }: Member): number => (process?.agent.follow === undefined ? 0 : cluster.ledger.countMissing(name));
    const ranked = [...received].sort(([a, ofA], [b, ofB]) => missing(a) - missing(b) || ofB - ofA);
    return ranked[0]?.[0] as Member;
  }

  *#promote(chosen: Member, { kind }: FailoverRequest): Procedure {
    const cluster = this.#cluster;
    cluster.candidate = { member: chosen, kind };
    yield* waitUntil(function* () {
      yield* cluster.on(chosen, (agent) => {
        if (agent.status()?.isPrimary === false) agent.promote?.();
        cluster.noticePromotion(chosen, agent);
      });
      return cluster.primary === chosen;
    });
    for (const replica of cluster.replicas) yield* this.#repoint(replica);
  }

  *#repoint(member: Member): Procedure {
    const cluster = this.#cluster;
    const { controls } = cluster;
    const isRepointed = yield* cluster.on(member, (agent) => {
      agent.follow?.(cluster.primary.address);
      return member.server?.hasEnded === false && !member.needsCopy;
    });
    if (isRepointed !== true && controls.isUp(member.id))
      controls.begin({ fault: 'restart', node: member.name }, `${member.name} starts again`)();
  }

  // biome-ignore lint/correctness/useYield: it is one of several steps that may take time
  *#moveEndpoint(): Procedure {
    this.#cluster.moveEndpoint();
  }

  *#rejoin(old: Member, endFault: () => void): Procedure {
    const cluster = this.#cluster;
    const wasUp = cluster.controls.isUp(old.id);
    old.isFenced = false;
    old.needsCopy = cluster.replication.upstream !== undefined;
    endFault();
    if (wasUp) yield* this.#repoint(old);
    cluster.rejoined(old);
  }
}
