/** How far a subscription came. It only moves on from where it stood, so of two that run at once one notices. */
import { transactBriefly } from './capabilities.ts';
import { aheadKey, HANDLED_AHEAD, partsOf, SUBSCRIPTIONS } from './collections.ts';
import type { Engine, Transaction } from './engine.ts';

export class Checkpoint {
  readonly #engine: Engine;
  readonly #collection: string;
  readonly #name: string;
  readonly #aheadKey: string;

  /** `part`: of a shared subscription. */
  constructor(engine: Engine, subscription: string, part?: string) {
    this.#engine = engine;
    this.#collection = part === undefined ? SUBSCRIPTIONS : partsOf(subscription);
    this.#name = part ?? subscription;
    this.#aheadKey = aheadKey(subscription, part);
  }

  async position(reader: Pick<Engine, 'document'> = this.#engine): Promise<number> {
    return ((await reader.document(this.#collection, this.#name)) as number | undefined) ?? 0;
  }

  /** Positions after the checkpoint whose events must not be delivered again. */
  async handledAhead(): Promise<ReadonlySet<number>> {
    return new Set((await this.#engine.document(HANDLED_AHEAD, this.#aheadKey)) as readonly number[] | undefined);
  }

  /** False if it stood elsewhere, or the move is not allowed: then it stays there. */
  move(from: number, to: number, isAllowed: (transaction: Transaction) => Promise<boolean>): Promise<boolean> {
    return transactBriefly(this.#engine, async (transaction) => {
      if ((await this.position(transaction)) !== from || !(await isAllowed(transaction))) return false;
      await transaction.put(this.#collection, this.#name, to);
      return true;
    });
  }
}
