/** The members of a MongoDB replica set elect their primary themselves. This forms the set, causes the faults, and follows what they do. */
import type { MongodbAgent } from '../mongodb/agent.ts';
import type { Cluster, Member } from './cluster.ts';
import { type FailoverRequest, type Orchestrator, strike } from './failover-steps.ts';
import { type Procedure, runProcedure, sleepMs, waitUntil } from './procedure.ts';

/** Long enough for several split votes. Without a majority, nobody is ever elected. */
const ELECTION_LIMIT_MS = 30_000;

export class Elections implements Orchestrator {
  readonly #cluster: Cluster;
  #request: FailoverRequest | null = null;
  /** Of the current primary. */
  #term = 0;
  /** Of the process that was elected, which may have ended since. */
  #elected: Member['server'] = null;

  constructor(cluster: Cluster) {
    const { controls } = cluster;
    this.#cluster = cluster;
    cluster.observe = (member, agent) => this.#observe(member, agent as MongodbAgent);
    controls.after(0, () => runProcedure(controls, this.#form()));
  }

  #on<Result>(member: Member, work: (agent: MongodbAgent) => Result): Procedure<Result | null> {
    return this.#cluster.on(member, (agent) => work(agent as MongodbAgent));
  }

  *#form(): Procedure {
    yield* waitUntil(() => this.#cluster.members.every(({ server }) => server?.isListening));
    yield* waitUntil(() => this.#addMembers());
  }

  *#addMembers(): Procedure<boolean> {
    const { primary, layout } = this.#cluster;
    return (yield* this.#on(primary, (agent) => agent.addMembers(layout.members))) === true;
  }

  #observe(member: Member, agent: MongodbAgent): void {
    const cluster = this.#cluster;
    const { ledger, controls, primary: old } = cluster;
    const { state, term } = agent.announcedRole();
    if (state === 'secondary') cluster.rejoined(member);
    if (state !== 'primary' || term <= this.#term || !ledger.updateAll(member.name, agent)) return;
    const before = this.#elected;
    this.#term = term;
    this.#elected = member.server;
    if (member === old && !ledger.lacks(member.name)) return;
    // A primary that is shut down hands over first.
    const isPlanned = before?.isShuttingDown === true;
    const hasCrashed = before !== old.server || !controls.isUp(old.id);
    cluster.promoted(member, this.#request?.kind ?? (isPlanned ? 'switchover' : hasCrashed ? 'failover' : 'split-brain'));
    cluster.moveEndpoint();
  }

  *failOver(request: FailoverRequest): Procedure {
    const cluster = this.#cluster;
    const { controls, primary: old } = cluster;
    const peers = cluster.replicas.map(({ name }) => name);
    this.#request = request;
    const endFault = strike(controls, old, peers, request);
    if (request.kind === 'switchover') yield* cluster.on(old, (agent) => agent.stopWrites());
    const hasChanged = yield* waitUntil(() => cluster.primary !== old, ELECTION_LIMIT_MS);
    this.#request = null;
    if (hasChanged) yield* sleepMs(request.rejoinMs);
    endFault();
  }

  /** A member whose oplog ends in the current term has nothing left to roll back. */
  *isAtRest(): Procedure<boolean> {
    for (const member of this.#cluster.members)
      if ((yield* this.#on(member, (agent) => agent.currentRole()))?.term !== this.#term) return false;
    return true;
  }
}
