/** The latest samples of something that a service measures itself, and their quantiles. */
import type { Measure } from './observation.ts';

const MOST = 1000;

export class Samples {
  readonly #latest: number[] = [];
  #next = 0;

  add(value: number): void {
    this.#latest[this.#next] = value;
    this.#next = (this.#next + 1) % MOST;
  }

  /** Median and 99th percentile, as measures with the label `quantile`. None without a sample. */
  quantiles(name: string): readonly Measure[] {
    const sorted = [...this.#latest].sort((a, b) => a - b);
    if (sorted.length === 0) return [];
    return [0.5, 0.99].map((quantile) => ({
      name,
      labels: { quantile: String(quantile) },
      value: sorted[Math.ceil(quantile * sorted.length) - 1] as number,
    }));
  }
}
