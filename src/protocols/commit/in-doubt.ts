/**
 * Reports which participants are blocked, on which sites they wait, and for how long, from the `x-in-doubt` beliefs. A
 * participant reports doubt once it has waited long enough to ask. It is blocked until it reaches a site that knows the
 * decision.
 */
import type { NodeId, Value } from '../../base/core/index.ts';

export interface Doubt {
  readonly node: NodeId;
  /** The transaction as `coordinator.number`. */
  readonly tx: string;
  readonly sinceUs: number;
  /** The time at which the participant heard the decision, or crashed. Null: neither has happened. */
  readonly untilUs: number | null;
}

export class DoubtWatch {
  readonly #open = new Map<string, Doubt>();
  readonly #over: Doubt[] = [];

  /** A node's belief of kind `x-in-doubt`: all transactions about which it is in doubt now. */
  believed(node: NodeId, belief: Value, nowUs: number): void {
    const now = new Set(belief as readonly string[]);
    for (const doubt of [...this.#open.values()]) if (doubt.node === node && !now.has(doubt.tx)) this.#end(doubt, nowUs);
    for (const tx of now) {
      const key = `${tx}@${node}`;
      if (!this.#open.has(key)) this.#open.set(key, { node, tx, sinceUs: nowUs, untilUs: null });
    }
  }

  died(node: NodeId, nowUs: number): void {
    for (const doubt of [...this.#open.values()]) if (doubt.node === node) this.#end(doubt, nowUs);
  }

  #end(doubt: Doubt, nowUs: number): void {
    this.#open.delete(`${doubt.tx}@${doubt.node}`);
    this.#over.push({ ...doubt, untilUs: nowUs });
  }

  /** All doubts, in the order in which they began. */
  doubts(): readonly Doubt[] {
    return [...this.#over, ...this.#open.values()].sort((a, b) => a.sinceUs - b.sinceUs || a.node - b.node);
  }
}

/** One line of text: the participant, the transaction, the sites on which it waits, the start, and the duration. */
export function tellDoubt({ node, tx, sinceUs, untilUs }: Doubt): string {
  const [coordinator] = tx.split('.');
  const ms = (us: number): string => `${(us / 1000).toFixed(1)} ms`;
  const about = `n${node} was in doubt about transaction ${tx}, coordinated by site ${coordinator}, from ${ms(sinceUs)} on`;
  return untilUs === null ? `${about}, and still is: it keeps its locks` : `${about}, for ${ms(untilUs - sinceUs)}`;
}
