/** What benchmarks share: the shapes of figures and timings, their bars, CPU time, medians. */

/** Counts, sizes and shares that do not depend on the machine's speed. A unit of time never belongs here. */
export const COUNTED_UNITS = [
  ...['bugs', 'events', 'lines', 'links', 'logs', 'members', 'rounds', 'runs', 'snapshots', 'states', 'targets', 'versions'],
  ...['transactions', 'checkouts'],
  ...['kB', 'MB', 'MiB', 'GB'],
  ...['% of bugs', '% of findings', '% of runs', '% of services'],
] as const;

/** Both sides of a ratio are measured in the same run. So is an election timeout: it is the floor of a failover. */
export const RATIO_UNITS = ['x', 'times', '% of the plain speed', 'election timeouts'] as const;

/** Only these units may have a bar. A time gets its bar as a ratio, or as a `Timing`. */
export type UnitWithBar = (typeof COUNTED_UNITS)[number] | (typeof RATIO_UNITS)[number] | `times ${string}`;

interface Measurement {
  readonly metric: string;
  /** Null: not measured. The note says why. */
  readonly value: number | null;
  readonly note?: string;
}

export type Figure = Measurement &
  (
    | { readonly unit: string; readonly bar?: undefined }
    /** What the value is held against: `>= 2.3`, `<= 25`, `= 288`. */
    | { readonly unit: UnitWithBar; readonly bar: string }
  );

/** A time or rate that `--against` also measures on another commit. */
export interface Timing extends Measurement {
  readonly unit: string;
  /** For this checkout's time divided by that of `BASELINE`: `NO_SLOWER`, or `<= 0.5`. */
  readonly bar?: string;
  /** The value is work per time, so more is better. */
  readonly isRate?: true;
  /** A smaller difference is noise, and gives the ratio 1: for short latencies, and for those that come in steps. */
  readonly resolution?: number;
  /** What was done, where the product decides it. Two sides that differ in it are not compared. */
  readonly work?: string;
}

/** The release against which the bars of timings are set. */
export const BASELINE = '034662f3';

/** Two runs of the same code differ by up to 15 %. */
export const NO_SLOWER = '<= 1.15';

/** The least gain that noise cannot produce. */
export const FASTER = '<= 0.85';

export interface Side {
  /** The checkout that started the benchmark. It is the same for both sides. */
  readonly checkout: string;
  /** A temporary folder of this side, which lasts from `prepare` to the last round. */
  readonly folder: string;
}

/** What the file of a benchmark exports. Each call of a function gets a new process. */
export interface Benchmark {
  readonly name: string;
  /** Options for its Node.js, such as `--max-old-space-size=1024`. */
  readonly nodeOptions?: readonly string[];
  /** It uses `dist`. */
  readonly needsBuild?: boolean;
  /** How often each side runs `timings` under `--against`. Default: 2. */
  readonly rounds?: number;
  /** Runs only in this checkout. */
  run?(side: Side): Promise<Figure[]>;
  /** Runs once on each side, before `timings`. */
  prepare?(side: Side): Promise<void>;
  timings?(side: Side): Promise<Timing[]>;
}

/** CPU seconds (user and system, all threads of this process) that `work` took. */
export function cpuSeconds(work: () => void): number {
  const before = process.cpuUsage();
  work();
  const used = process.cpuUsage(before);
  return (used.user + used.system) / 1e6;
}

/** Wall-clock milliseconds that `work` took. */
export function wallMs(work: () => void): number {
  const start = performance.now();
  work();
  return performance.now() - start;
}

/** The middle value; the upper one of an even number. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted[sorted.length >> 1];
  if (middle === undefined) throw new Error('no median of no values');
  return middle;
}
