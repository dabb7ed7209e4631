/** Watches one run for deadlocks that a database reports. It only listens and is asked at the end, so it changes no event of the run. */
import { groupBy, type NodeId } from '../../../../base/core/index.ts';
import type { MiddleboxListener, Route } from '../../faults/middlebox.ts';
import { currentFlow } from '../../runtime/network/flows.ts';
import type { Life } from '../../runtime/process/life.ts';
import type { RunOfProgram } from '../run-of-program.ts';
import type { DeadlockFacts } from '../violations.ts';
import { type Aftermath, aftermathOf, type EndedOperation, hasFailed, type Moment, type Sender, type Statement } from './aftermath.ts';
import { describeDeadlock } from './describe-deadlock.ts';
import { reportsDeadlocks, SqlConnection } from './sql-log.ts';

/** Retries without a pause can deadlock thousands of times in one run. Of each table, so many of the first and of the last are judged. */
const SAMPLE = 50;

function sampleOfVictims(statements: readonly Statement[]): readonly Statement[] {
  const victims = statements.filter(({ isVictim }) => isVictim);
  const byTables = groupBy(victims, ({ exchange }) => exchange.accesses.map(({ name }) => name).join());
  return [...byTables.values()].flatMap((same) => same.filter((_, i) => i < SAMPLE || i >= same.length - SAMPLE));
}

export class DeadlockWatch {
  readonly #run: RunOfProgram;
  readonly #clock: { readonly nowUs: number };
  readonly #connections: SqlConnection<Moment>[] = [];
  readonly #operations: EndedOperation[] = [];
  readonly #disturbancesUs: number[] = [];

  constructor(run: RunOfProgram, clock: { readonly nowUs: number }) {
    this.#run = run;
    this.#clock = clock;
  }

  /** Returns the listener for a new process of an instance. */
  started(id: NodeId, life: Life): NonNullable<MiddleboxListener['carries']> {
    const run = this.#run;
    const known = new WeakMap<Route, { readonly connection: SqlConnection<Moment>; readonly sender: Sender }>();
    const open = (route: Route) => {
      const peer = run.backendBetween(id, route.peer) ?? run.peerOf(route);
      const sender = { life, service: run.serviceOf(id), peer, isOfOldRelease: run.rollout?.releaseOf(id) === 'old' };
      const opened = { connection: new SqlConnection<Moment>(route.target), sender };
      this.#connections.push(opened.connection);
      known.set(route, opened);
      return opened;
    };
    return (route, direction, data, followsGap = false) => {
      if (!reportsDeadlocks(route.target)) return;
      const { connection, sender } = known.get(route) ?? open(route);
      connection.add({ direction, data, atUs: this.#clock.nowUs, context: this.#momentOf(sender) }, followsGap);
    };
  }

  #momentOf(sender: Sender): Moment {
    const { production, rollout, instanceIds } = this.#run;
    return {
      sender,
      client: currentFlow()?.client,
      acceptedUs: currentFlow()?.acceptedUs,
      isDuringFault: production?.supervisor.hasTrouble === true,
      isDuringFirstStart: production?.supervisor.haveAllBeenUp === false,
      isDuringRollout: rollout !== null && (!rollout.isOver || instanceIds.some((id) => rollout.releaseOf(id) !== rollout.releaseOf(1))),
    };
  }

  noteDisturbance(): void {
    this.#disturbancesUs.push(this.#clock.nowUs);
  }

  noteOperation(operation: EndedOperation): void {
    this.#operations.push(operation);
  }

  /** The deadlocks of the run so far. */
  findDeadlocks(): readonly DeadlockFacts[] {
    const connections = this.#connections;
    if (!connections.some(({ mayHaveDeadlock }) => mayHaveDeadlock)) return [];
    const statements = connections.flatMap((connection) => connection.decode()).sort((a, b) => a.sent.atUs - b.sent.atUs);
    const record = {
      statements,
      isComplete: connections.every(({ isComplete }) => isComplete),
      operations: this.#operations,
      disturbancesUs: this.#disturbancesUs,
      endUs: this.#clock.nowUs,
    };
    return sampleOfVictims(statements).flatMap((victim) => {
      const aftermath = aftermathOf(victim, record);
      return this.#isJudgedElsewhere(victim, aftermath) ? [] : [describeDeadlock(victim, aftermath, statements)];
    });
  }

  #isJudgedElsewhere({ sent, answer }: Statement, { ending, operation }: Aftermath): boolean {
    const { sender, client } = sent.context;
    const { isDuringFirstStart, isDuringRollout } = (answer ?? sent).context;
    // The supervisor judges a start that fails, as when two instances migrate at once.
    const hasExited = this.#run.production?.supervisor.ownExitUs(sender.life) !== undefined || sender.life.uncaught !== null;
    if (client === undefined && hasExited && (isDuringFirstStart || isDuringRollout)) return true;
    // The oracle of a rollout reports an operation that fails, and its controls tell whether the old release alone is to blame.
    if (isDuringRollout && operation !== undefined && hasFailed(operation)) return true;
    return sender.isOfOldRelease && ending !== 'failed';
  }
}
