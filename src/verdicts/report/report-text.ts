/** A report as text for the terminal. */
import { type CheckResult, untested, type Verdict } from '../checkers/index.ts';
import { type CheckOutcome, countsOf, type HistoryReport } from './report.ts';

const words: { readonly [V in Verdict]: string } = { pass: 'PASS', violation: 'FAIL', unknown: 'UNKNOWN', skip: 'SKIP' };
/** The number of anomalies that are shown in total, and of one kind. */
const TOLD_ANOMALIES = 10;
const TOLD_OF_A_KIND = 3;
/** Of a longer list of operations, the last ones are shown, because the contradiction is at the end. */
const TOLD_OPERATIONS = 30;

const UNDECIDED = 'not everything was decided (see above); where the budget ran out, --budget gives more (such as 5m,4GB)';

export function renderText(report: HistoryReport): string {
  const counts = countsOf(report.view);
  const keys = counts.keys > 0 ? ` on ${plural(counts.keys, 'key')}` : '';
  const lines = [
    `${report.source}: ${plural(counts.operations, 'operation')} of ${plural(counts.processes, 'process', 'processes')}${keys}`,
    `  ${counts.ok} ok, ${counts.fail} failed, ${counts.info} of unknown outcome; format ${report.format}${report.model === null ? '' : `, model ${report.model}`}`,
  ];
  for (const outcome of report.checks) lines.push('', ...renderCheck(outcome));
  lines.push('', `${conclusion(report)}`, ...notTestedLines(report.notTested), `Again: ${report.rerun}`);
  return lines.join('\n');
}

export const notTestedLines = (notTested: readonly string[] = []): string[] => notTested.map((what) => `Not tested: ${what}.`);

export function renderCheck({ check, result, durationMs }: CheckOutcome): string[] {
  const reason = result.reason === undefined ? '' : `: ${result.reason}`;
  const anomalies = renderAnomalies(result);
  const lines = [`${words[result.verdict]} ${check} (${duration(durationMs)})${reason}`, ...anomalies.map((line) => `  ${line}`)];
  return result.counterexample === null ? lines : [...lines, ...renderStory(result, anomalies)];
}

function renderAnomalies({ anomalies }: CheckResult): string[] {
  // One cycle can be an anomaly of several kinds.
  const kindOf = new Map(anomalies.map(({ message, kind }) => [message, kind]));
  const counts = new Map<string, number>();
  const told: string[] = [];
  for (const [message, kind] of kindOf) {
    const count = (counts.get(kind) ?? 0) + 1;
    counts.set(kind, count);
    if (count <= TOLD_OF_A_KIND && told.length < TOLD_ANOMALIES) told.push(message);
  }
  // Checkers list only their first anomalies, so this is not a count of all that occurred.
  return told.length === kindOf.size ? told : [...told, `(--json lists ${kindOf.size - told.length} more)`];
}

function renderStory(result: CheckResult, said: readonly string[]): string[] {
  const { operations, story } = result.counterexample as NonNullable<CheckResult['counterexample']>;
  const minimal = result.stats.minimal === 1 && operations.length > 1 ? '; without any one of them there is none' : '';
  const lines = story.filter((line) => !said.includes(line));
  if (lines.length === 0) return [];
  const told = lines.slice(-TOLD_OPERATIONS).map((line) => `    ${line}`);
  const hidden = lines.length - told.length;
  const left = hidden > 0 ? [`    (${plural(hidden, 'earlier line')} left out: --json has them)`] : [];
  const where = operations.length === 0 ? '' : `, in ${plural(operations.length, 'operation')}${minimal}`;
  return ['', `  The contradiction${where}:`, ...left, ...told];
}

function conclusion({ verdict, checks, interrupted, view }: HistoryReport): string {
  if (interrupted && verdict === 'unknown') return 'UNKNOWN: interrupted before everything was decided.';
  switch (verdict) {
    case 'pass':
      return 'PASS: every check that applies holds.';
    case 'violation': {
      const broken = checks.filter(({ result }) => result.verdict === 'violation').map(({ check }) => check);
      return `FAIL: the history breaks ${broken.join(', ')}.`;
    }
    case 'unknown':
      return `UNKNOWN: ${untested(view) ?? checks.find(({ check }) => check === 'evidence')?.result.reason ?? UNDECIDED}.`;
    case 'skip':
      return 'UNKNOWN: no check applies to this history, so nothing was decided.';
  }
}

/** A whole number with commas between its thousands. */
export const figure = (count: number): string => String(count).replace(/\B(?=(\d{3})+$)/g, ',');

export function plural(count: number, one: string, many = `${one}s`): string {
  return `${figure(count)} ${count === 1 ? one : many}`;
}

export function duration(ms: number): string {
  return ms < 1000 ? `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`;
}
