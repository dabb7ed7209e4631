/** Runs one row of the table of drills, and checks that alerts, health, metrics and the exit code of `--once` agree. */
import { exitCodeOf } from '../../../src/production/watch/index.ts';
import type { DrillRow, ExpectedAlert, ExpectedQuiet } from './row.ts';
import { Stage } from './stage.ts';

/** A late alert is still awaited, so that the result says by how much it is late. */
const LATE_MS = 45_000;
/** On a busy machine a server may answer late, which is no failure of the cluster. */
const PATIENT_TIMEOUT_MS = 10_000;

export interface RowOptions {
  /** Whether the watch has its default time-out, and the row's time limit counts. */
  readonly isTimed: boolean;
  readonly signal?: AbortSignal;
}

export interface RowResult {
  /** From the end of the row's `run` to the alert. Null: none was expected, or none came. */
  readonly foundAfterMs: number | null;
  /** Empty if the row passed. */
  readonly failures: readonly string[];
  /** What the watch printed. */
  readonly output: string;
}

const unless = (holds: boolean, failure: string): readonly string[] => (holds ? [] : [failure]);

async function checkAlert(stage: Stage, expected: ExpectedAlert, isTimed: boolean): Promise<Omit<RowResult, 'output'>> {
  const { alert, severity, state, withinMs, says = /./, needsHistory } = expected;
  const start = performance.now();
  const found = () => stage.alerts().find((each) => each.name === alert && each.severity === severity && says.test(each.sentence));
  await stage.until('the alert fires', () => found() !== undefined || performance.now() - start > LATE_MS);
  if (found() === undefined) return { foundAfterMs: null, failures: [`there is no ${alert} (${severity}) that matches ${says}`] };
  const foundAfterMs = performance.now() - start;
  const [health, metrics] = await Promise.all([stage.health(), stage.metrics()]);
  const once = needsHistory === true ? null : await stage.once();
  const failures = [
    ...unless(!isTimed || foundAfterMs <= withinMs, `the alert came after ${Math.round(foundAfterMs)} ms, and the limit is ${withinMs} ms`),
    ...unless(severity === 'page' || stage.alerts().every((each) => each.severity !== 'page'), 'there is a page'),
    ...unless(health?.state === state, `the health check has the state ${health?.state}`),
    ...unless(health?.httpStatus === (severity === 'page' ? 503 : 200), `the health check has the status ${health?.httpStatus}`),
    ...unless(metrics.includes(`lightcone_state{cluster="drill",state="${state}"} 1`), 'the metrics have another state'),
    ...unless(once === null || once.code === exitCodeOf(state), `--once exits with ${once?.code}:\n${once?.out}`),
  ];
  return { foundAfterMs, failures };
}

async function checkQuiet(stage: Stage, { quiet, forMs, says = /./ }: ExpectedQuiet): Promise<Omit<RowResult, 'output'>> {
  const end = performance.now() + forMs;
  await stage.until('the time is over', () => performance.now() > end);
  const unwanted = stage.alerts().filter(({ severity }) => quiet === 'no alert' || severity === 'page');
  const health = await stage.health();
  const once = quiet === 'no alert' ? await stage.once() : null;
  const failures = [
    ...unwanted.map(({ name, severity }) => `there is an alert ${name} (${severity})`),
    ...unless(health?.httpStatus === 200, `the health check has the status ${health?.httpStatus}`),
    ...unless(quiet === 'no page' || health?.state === 'one-truth', `the health check has the state ${health?.state}`),
    ...unless(says.test(health?.output ?? ''), `the health check says: ${health?.output}`),
    ...unless(once === null || once.code === 0, `--once exits with ${once?.code}:\n${once?.out}`),
  ];
  return { foundAfterMs: null, failures };
}

/** Stops everything that it started, whatever happens. Throws LC_ENVIRONMENT if the set-up fails, and LC_INTERRUPTED. */
export async function runRow(
  { run, expected }: DrillRow,
  { isTimed, signal = new AbortController().signal }: RowOptions,
): Promise<RowResult> {
  const stage = new Stage(signal, isTimed ? undefined : PATIENT_TIMEOUT_MS);
  try {
    await run(stage);
    const result = 'alert' in expected ? await checkAlert(stage, expected, isTimed) : await checkQuiet(stage, expected);
    return { ...result, output: stage.output() };
  } finally {
    await stage.end();
  }
}
