/**
 * A linearizable read needs a state that includes everything committed before the read arrived (thesis 6.4). This
 * checks the index that the protocol reports for the read, so a stale read shows even if its value happens to be right.
 */
import { InvariantViolation, type NodeId, type OrderingIndication, type Request } from '../../core/index.ts';

export class ReadIndexes {
  /** By session: the id of its newest read, and the commit index when that read was first sent. */
  readonly #asked = new Map<number, { readonly id: number; readonly committed: number }>();

  /** `committed`: the highest index that any server has committed. */
  asked({ mode, session, id }: Request, committed: number): void {
    if (mode !== 'linearizable') return;
    const known = this.#asked.get(session);
    // Retries are the same read: any answer to the first of them will do, however late, and whoever passed it on.
    if (known === undefined || known.id < id) this.#asked.set(session, { id, committed });
  }

  indicated(server: NodeId, indication: OrderingIndication): void {
    if (indication.kind !== 'readReady') return;
    const { session, id, index } = indication;
    const asked = this.#asked.get(session);
    if (asked === undefined || asked.id !== id || index >= asked.committed) return;
    throw new InvariantViolation(
      'read-index',
      `n${server} may answer read ${id} of session ${session} at index ${index}, but ${asked.committed} was committed when it was asked`,
    );
  }
}
