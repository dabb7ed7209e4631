/** The polls, heartbeats and timers of the services: the steps that they take without any operation. */
import { groupBy } from '../../../base/core/index.ts';
import { type DataUse, intersects, joinUses, polledData } from '../../dependencies/index.ts';
import type { ServiceStep } from '../../steps/index.ts';

const LONGEST_POLL_MS = 10_000;
const RECENT_EXPERIMENTS = 20;

interface Poll extends DataUse {
  readonly periodMs: number;
  /** Empty for a rare timer that sends its statement several times in a row. */
  readonly polled: readonly string[];
}

export class PeriodicWork {
  readonly #signatures = new Set<string>();
  readonly #polls: Poll[] = [];
  readonly #data = new Set<string>();
  /** The other background steps of the latest experiments. */
  #recentSteps: ReadonlySet<string>[] = [];
  hasSeenLateWork = false;

  /** Takes the steps of an experiment with operations. Beside periodic work, a rare timer may come once on each of two instances. */
  observe(steps: readonly ServiceStep[]): void {
    const late = steps.filter(
      ({ isBackground, signature, writes }) => isBackground && !this.has(signature) && (!this.exists || writes.length > 0),
    );
    this.hasSeenLateWork ||= late.some(
      ({ signature }) => !this.exists || this.#recentSteps.filter((each) => each.has(signature)).length > 1,
    );
    this.#recentSteps = [...this.#recentSteps.slice(-RECENT_EXPERIMENTS), new Set(late.map(({ signature }) => signature))];
  }

  /** Unlike `uses`, it leaves rare timers out. */
  isPolled(data: readonly string[]): boolean {
    return this.#polls.some(({ polled }) => intersects(polled, data));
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

  /**
   * Takes the steps of an experiment without operations. Returns whether any of them is new. `slowestMs` raises the limit on a poll's
   * period.
   */
  learn(idleSteps: readonly ServiceStep[], slowestMs = 0): boolean {
    const known = this.#signatures.size;
    for (const { signature } of idleSteps) this.#signatures.add(signature);
    for (const name of idleSteps.flatMap(polledData)) this.#data.add(name);
    for (const steps of groupBy(idleSteps, ({ node, signature }) => `${node} ${signature}`).values()) {
      const periodMs = Math.max(...steps.map(({ atUs }, i) => (atUs - (steps[i - 1]?.atUs ?? 0)) / 1000));
      const polled = (steps.at(-1)?.atUs ?? 0) - (steps[0]?.atUs ?? 0) > 1e6 ? polledData(steps[0] as ServiceStep) : [];
      if (steps.length > 1 && periodMs <= Math.max(LONGEST_POLL_MS * 1.1, slowestMs))
        this.#polls.push({ ...joinUses(steps), polled, periodMs: Math.ceil(periodMs) });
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
