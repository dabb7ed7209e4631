/** Turns the timings of alternating rounds into ratios. Noise only ever adds time, so each side counts with its best round. */
import { NO_SLOWER, type Timing } from '../measure.ts';

export interface ComparedTiming extends Omit<Timing, 'work'> {
  /** The value of the other commit. */
  readonly reference?: number;
  /** This checkout's time divided by that of the other commit, also for a rate. Absent: not measured. */
  readonly ratio?: number;
}

/** What a side returned in each round. */
export type Rounds = readonly (readonly Timing[])[];

const withNote = <T extends ComparedTiming>(timing: T, addition: string): T => ({
  ...timing,
  note: timing.note === undefined ? addition : `${timing.note}; ${addition}`,
});

const timingsOf = (rounds: Rounds, metric: string): Timing[] => rounds.flat().filter((timing) => timing.metric === metric);
const valuesOf = (timings: readonly Timing[]): number[] => timings.flatMap(({ value }) => value ?? []);
const bestOf = (values: readonly number[], isRate = false): number => (isRate ? Math.max(...values) : Math.min(...values));

function compareTiming(first: Timing, ourRounds: Rounds, theirRounds: Rounds | null): ComparedTiming {
  const { metric, isRate, resolution = 0, unit } = first;
  const ours = timingsOf(ourRounds, metric);
  if (first.value === null) return first;
  const value = bestOf(valuesOf(ours), isRate);
  const { work, ...best } = ours.find((timing) => timing.value === value) as Timing;
  if (theirRounds === null) return best;

  const theirs = timingsOf(theirRounds, metric);
  if (valuesOf(theirs).length < ourRounds.length) return withNote(best, 'the other commit could not run this');
  if ([...ours, ...theirs].some((timing) => timing.work !== work)) return withNote(best, 'the two sides did different work');
  const reference = bestOf(valuesOf(theirs), isRate);
  if (Math.abs(value - reference) < resolution)
    return withNote({ ...best, reference, ratio: 1 }, `a difference below ${resolution} ${unit} is noise`);
  if (value <= 0 || reference <= 0) return withNote({ ...best, reference }, 'a value that is not positive gives no ratio');

  const ratioOf = (own: number, other: number): number => (isRate ? other / own : own / other);
  const compared = { ...best, reference, ratio: ratioOf(value, reference) };
  const ratios = valuesOf(ours).map((own, round) => ratioOf(own, valuesOf(theirs)[round] as number).toFixed(2));
  return ratios.length === 1 ? compared : withNote(compared, `ratios of the rounds: ${ratios.join(', ')}`);
}

/** `theirs` is null without `--against`. */
export const compareTimings = (ours: Rounds, theirs: Rounds | null): ComparedTiming[] =>
  (ours[0] ?? []).map((timing) => compareTiming(timing, ours, theirs));

/** A gain is owed only against the baseline. Against any other commit, each bar is to be no slower. */
export const withoutGains = (timings: readonly ComparedTiming[]): ComparedTiming[] =>
  timings.map((timing) => (timing.bar === undefined ? timing : { ...timing, bar: NO_SLOWER }));
