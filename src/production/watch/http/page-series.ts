/** The last hour of a cluster's numbers, for the charts of the status page. Each sample is the worst value of its interval. */
import type { Observation } from '../polling/observation.ts';

export const WINDOW_MS = 3_600_000;
const SAMPLE_MS = 5000;
const MOST_LINES = 8;

/** One value for each time of the samples. Null: not measured. */
export type Series = readonly (number | null)[];

export const agesOf = ({ measures }: Observation): ReadonlyMap<string, number> =>
  new Map(
    measures.flatMap(({ name, labels: { node }, value }) => (name === 'staleness_seconds' && node !== undefined ? [[node, value]] : [])),
  );

/** Named series that are sampled together. */
class Lines {
  readonly values = new Map<string, (number | null)[]>();
  readonly #worst = new Map<string, number>();

  see(name: string, value: number): void {
    this.#worst.set(name, Math.max(value, this.#worst.get(name) ?? 0));
  }

  /** `before`: the number of earlier samples. `dropped`: how many of them have left the window. */
  sample(before: number, dropped: number): void {
    for (const name of this.#worst.keys()) if (!this.values.has(name)) this.values.set(name, new Array<number | null>(before).fill(null));
    for (const [name, values] of this.values) {
      const worst = this.#worst.get(name);
      values.push(worst === undefined ? null : Number(worst.toPrecision(4)));
      values.splice(0, dropped);
    }
    this.#worst.clear();
  }
}

export class PageSeries {
  readonly #times: number[] = [];
  readonly #ages = new Lines();
  readonly #others = new Lines();
  /** The count of conflicts at the last sample. */
  #conflicts: number | undefined;

  /** Over the last sample's interval. Null: no conflict was ever reported, so there may be nothing that counts them. */
  get conflictsPerSecond(): number | null {
    return this.#others.values.get('conflicts')?.at(-1) ?? null;
  }

  take(observation: Observation): void {
    const { atMs, operations = [], measures } = observation;
    for (const [node, seconds] of agesOf(observation)) this.#ages.see(node, seconds);
    for (const { f, outcome, calledMs, answeredMs } of operations)
      if (outcome === 'ok') this.#others.see(f, (answeredMs - calledMs) / 1000);
    const elapsedMs = atMs - (this.#times.at(-1) ?? Number.NEGATIVE_INFINITY);
    if (elapsedMs < SAMPLE_MS) return;
    const conflicts = measures.reduce((sum, { name, value }) => (name === 'conflicts_total' ? sum + value : sum), 0);
    if (conflicts > 0 && this.#conflicts !== undefined) this.#others.see('conflicts', (1000 * (conflicts - this.#conflicts)) / elapsedMs);
    this.#conflicts = conflicts;
    const before = this.#times.push(atMs) - 1;
    const dropped = this.#times.findIndex((ms) => ms >= atMs - WINDOW_MS);
    this.#times.splice(0, dropped);
    for (const lines of [this.#ages, this.#others]) lines.sample(before, dropped);
  }

  /** The samples from this time on. Of the ages, only those of the servers that were furthest behind. */
  since(fromMs: number): {
    times: readonly number[];
    servers: { node: string; seconds: Series }[];
    write: Series;
    read: Series;
    conflicts: Series;
  } {
    const times = this.#times.filter((ms) => ms >= fromMs);
    const cut = (values: Series = []): Series => values.slice(this.#times.length - times.length);
    const worst = (seconds: Series): number => seconds.reduce<number>((most, value) => Math.max(most, value ?? 0), 0);
    const servers = [...this.#ages.values]
      .map(([node, all]) => ({ node, seconds: cut(all), worst: worst(cut(all)) }))
      .sort((a, b) => b.worst - a.worst)
      .slice(0, MOST_LINES)
      .map(({ node, seconds }) => ({ node, seconds }));
    const { values } = this.#others;
    return { times, servers, write: cut(values.get('write')), read: cut(values.get('read')), conflicts: cut(values.get('conflicts')) };
  }
}
