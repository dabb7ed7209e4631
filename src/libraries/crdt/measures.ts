/** What a replica counts, as series of Prometheus: a counter for each, and a histogram of how long changes took. */

/** Upper bounds, from a cable to a device that was switched off for a week. */
const BOUNDS_MS = [10, 100, 1000, 10_000, 60_000, 3_600_000, 86_400_000, 604_800_000];
const PREFIX = 'lightcone_replica';

export class Measures {
  made = 0;
  #fresh = 0;
  #repeated = 0;
  #sumMs = 0;
  /** One for each bound, and one for what takes longer. */
  readonly #delays = [...BOUNDS_MS, 0].map(() => 0);

  received(isNew: boolean): void {
    if (isNew) this.#fresh++;
    else this.#repeated++;
  }

  delay(ms: number): void {
    const place = BOUNDS_MS.findIndex((bound) => ms <= bound);
    const at = place < 0 ? BOUNDS_MS.length : place;
    this.#delays[at] = (this.#delays[at] as number) + 1;
    this.#sumMs += ms;
  }

  series(conflicts: number): ReadonlyMap<string, number> {
    let count = 0;
    const buckets = this.#delays.map((own, i): [string, number] => {
      count += own;
      const bound = BOUNDS_MS[i];
      return [`${PREFIX}_convergence_seconds_bucket{le="${bound === undefined ? '+Inf' : bound / 1000}"}`, count];
    });
    return new Map([
      [`${PREFIX}_changes_total{from="here"}`, this.made],
      [`${PREFIX}_changes_total{from="others"}`, this.#fresh],
      [`${PREFIX}_repeated_changes_total`, this.#repeated],
      [`${PREFIX}_conflicts_total`, conflicts],
      ...buckets,
      [`${PREFIX}_convergence_seconds_sum`, this.#sumMs / 1000],
      [`${PREFIX}_convergence_seconds_count`, count],
    ]);
  }
}
