/** The read replicas of a deployment. Unless lag is injected, each statement to a replica waits until that replica has caught up. */
import { within } from '../../../base/node/timeout.ts';
import type { Replica } from '../../stores/index.ts';
import type { Link } from '../network/tap.ts';

/** An open transaction may hold a lock for which the replica's replay is waiting. */
const LONGEST_WAIT_IN_TRANSACTION_MS = 2000;

export class Replication {
  /** How often a request has repeated a statement on a lagging replica, as it does while it polls for its log position. */
  pollCount = 0;
  readonly #replicas: readonly Replica[];
  readonly #fail: (error: unknown) => void;
  readonly #statementsInLag = new Set<string>();

  /** `fail` ends the search. */
  constructor(replicas: readonly Replica[], fail: (error: unknown) => void) {
    this.#replicas = replicas;
    this.#fail = fail;
  }

  /** Lets all replicas catch up, and then holds their streams until `release`. */
  async hold(): Promise<void> {
    await Promise.all(this.#replicas.map((replica) => replica.hold()));
  }

  release(): void {
    this.#statementsInLag.clear();
    for (const replica of this.#replicas) replica.release();
  }

  /** Resolves when the link may send a message to the replica. `statement` is undefined if the message completes no request. */
  async awaitTurn(replica: Replica, link: Link, statement: string | undefined): Promise<void> {
    if (!replica.isHeld) {
      link.isDelayed = true;
      const caughtUp = replica.catchUp().catch(this.#fail);
      await (link.transaction === undefined ? caughtUp : within(caughtUp, LONGEST_WAIT_IN_TRANSACTION_MS, () => undefined));
      link.isDelayed = false;
    } else if (statement !== undefined && link.isForRequest) {
      this.pollCount += Number(this.#statementsInLag.has(statement));
      this.#statementsInLag.add(statement);
    }
  }
}
