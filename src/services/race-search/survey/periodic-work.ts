/** The polls, heartbeats and timers of the services: the steps that they take without any operation. */
import { groupBy } from '../../../base/core/index.ts';
import { type DataUse, intersects, joinUses, polledData } from '../../dependencies/index.ts';
import type { ServiceStep } from '../../experiments/index.ts';

const LONGEST_POLL_MS = 10_000;

interface Poll extends DataUse {
  readonly periodMs: number;
}

export class PeriodicWork {
  readonly #signatures = new Set<string>();
  readonly #polls: Poll[] = [];
  readonly #data = new Set<string>();
  /** In how many experiments each other background step has come. */
  readonly #lateCounts = new Map<string, number>();

  /** A rare timer may come once on each of two instances. */
  get hasSeenLateWork(): boolean {
    return [...this.#lateCounts.values()].some((count) => count > (this.exists ? 2 : 0));
  }

  /** Takes the steps of an experiment with operations. */
  observe(steps: readonly ServiceStep[]): void {
    for (const late of new Set(steps.flatMap(({ isBackground, signature }) => (isBackground && !this.has(signature) ? signature : []))))
      this.#lateCounts.set(late, (this.#lateCounts.get(late) ?? 0) + 1);
  }

  /** Whether any periodic work reads or writes that data. */
  uses(data: readonly string[]): boolean {
    return intersects([...this.#data], data);
  }

  get exists(): boolean {
    return this.#signatures.size > 0;
  }

  has(signature: string): boolean {
    return this.#signatures.has(signature);
  }

  /** Takes the steps of an experiment without operations. Returns whether any of them is new. */
  learn(idleSteps: readonly ServiceStep[]): boolean {
    const known = this.#signatures.size;
    for (const { signature } of idleSteps) this.#signatures.add(signature);
    for (const name of idleSteps.flatMap(polledData)) this.#data.add(name);
    for (const steps of groupBy(idleSteps, ({ node, signature }) => `${node} ${signature}`).values()) {
      const periodMs = Math.max(...steps.map(({ atUs }, i) => (atUs - (steps[i - 1]?.atUs ?? 0)) / 1000));
      if (steps.length > 1 && periodMs <= LONGEST_POLL_MS * 1.1) this.#polls.push({ ...joinUses(steps), periodMs: Math.ceil(periodMs) });
    }
    return this.#signatures.size > known;
  }

  /** The longest pause between two polls. With `written`, only the polls count that may find that data. */
  pollMs(written?: readonly string[]): number {
    const mayFind = ({ reads, writes }: Poll): boolean =>
      written === undefined || reads.length + writes.length === 0 || intersects([...reads, ...writes], written);
    return Math.max(0, ...this.#polls.filter(mayFind).map(({ periodMs }) => periodMs));
  }
}
