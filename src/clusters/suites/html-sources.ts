/** Prepares a checked history, a judged scenario or a simulated failure for the HTML report. */
import { readFileSync } from 'node:fs';
import { availableParallelism, release } from 'node:os';
import { fileURLToPath } from 'node:url';
import { getOrCreate, LightconeError } from '../../base/core/index.ts';
import {
  descriptions,
  type FailureStory,
  failureStory,
  type JudgedScenario,
  printedBy,
  type RecordedFailure,
  Recorder,
  type Subject,
  simulate,
  storyOf,
  type TracedRun,
  tracedRunOf,
  traceRun,
} from '../../simulator/index.ts';
import { linearizability, parseBudget, startBudget } from '../../verdicts/checkers/index.ts';
import type { CheckOutcome, Explanation, HistoryReport, LogLine, NodeLog, ReportDocument } from '../../verdicts/report/index.ts';
import type { Scenario } from '../../verdicts/scenario/index.ts';
import type { TraceRecord, TraceView } from '../../verdicts/trace/index.ts';
import type { SmallFailure } from './search.ts';

/** Versions of Lightcone and its runtime. The caller adds those of the system under test. */
export function ownVersions(): { readonly [name: string]: string } {
  const manifest = fileURLToPath(new URL('../../../package.json', import.meta.url));
  const { version } = JSON.parse(readFileSync(manifest, 'utf8')) as { version: string };
  return { lightcone: version, node: process.version };
}

const machine = (): { [name: string]: string } => ({
  platform: `${process.platform} ${release()} ${process.arch}`,
  processors: String(availableParallelism()),
});

const notTestedEntry = (notTested: readonly string[] = []): { [name: string]: string } =>
  notTested.length === 0 ? {} : { 'not tested': notTested.join('; ') };

/** A recorded history, as judged by `lightcone check --history`. */
export function historyDocument(report: HistoryReport): ReportDocument {
  const { view, source, format, model } = report;
  const { seed, scenario, source: recorder } = view.header;
  return {
    title: source === '-' ? 'standard input' : source,
    verdict: report.verdict,
    checks: report.checks,
    view,
    scenario: scenario ?? null,
    seed: seed ?? null,
    rerun: report.rerun,
    versions: { ...ownVersions(), ...(recorder === undefined ? {} : { 'recorded by': recorder }) },
    environment: { ...notTestedEntry(report.notTested), format, ...(model === null ? {} : { model }), ...machine() },
    logs: [],
  };
}

/** A scenario that ran on the simulator. With its `subject`, the diagram also has the messages. */
export function scenarioDocument(scenario: Scenario, judged: JudgedScenario, rerun: string, subject?: Subject): ReportDocument {
  const { trace, checks, verdict, result, notTested, plan } = judged;
  return {
    title: scenario.name,
    verdict,
    checks,
    view: trace,
    ...(subject && {
      detailedTrace: (write) =>
        void simulate(subject, plan, { observer: new Recorder(subject, plan, write, { descriptions }), skipHistory: true }),
    }),
    scenario,
    seed: scenario.seed,
    rerun,
    versions: ownVersions(),
    environment: { ...notTestedEntry(notTested), target: `${scenario.target} (simulated)`, steps: String(result.steps), ...machine() },
    logs: [],
  };
}

/** What each node printed, and the messages that it sent, received and lost, in the form of a log. */
function messageLogs(records: readonly TraceRecord[]): NodeLog[] {
  const logs = new Map<string, LogLine[]>();
  const say = (node: string, text: string, timeNs: number | undefined): void => {
    getOrCreate(logs, node, () => []).push(timeNs === undefined ? { text } : { text, timeNs });
  };
  for (const record of records) {
    const printer = printedBy(record);
    if (printer !== undefined && record.type === 'note') say(printer, record.text, record.timeNs);
    if (record.type !== 'msg' || record.body === '') continue;
    const { phase, from, to, body, timeNs } = record;
    if (phase === 'send') say(from, `to ${to}: ${body}`, timeNs);
    else if (phase === 'deliver') say(to, `from ${from}: ${body}`, timeNs);
    else say(to, `lost, from ${from}: ${body}`, timeNs);
  }
  return [...logs].map(([node, lines]) => ({ node, lines }));
}

/** The time to look for the explanation of a simulated history. */
const EXPLAIN_BUDGET = '2s';

/** The simulator only names the operations of a history that is not linearizable. The checker also explains them. */
export function withExplanation(outcome: CheckOutcome, view: TraceView): CheckOutcome {
  if (outcome.check !== linearizability.name || outcome.result.anomalies[0]?.operations.length === 0) return outcome;
  try {
    const { counterexample } = linearizability.check(
      view,
      startBudget(parseBudget(EXPLAIN_BUDGET), () => performance.now()),
    );
    // The simulator may allow stale reads, so a counterexample of other operations does not explain its verdict.
    const named = outcome.result.anomalies[0]?.operations ?? [];
    return counterexample?.operations.some((row) => named.includes(row))
      ? { ...outcome, result: { ...outcome.result, counterexample } }
      : outcome;
  } catch (error) {
    // A protocol's own model is unknown to the checker.
    if (error instanceof LightconeError) return outcome;
    throw error;
  }
}

/** A failure found by the simulator, as its shrunk run. */
export function failureDocument(subject: Subject, small: SmallFailure, protocol: string, rerun: string): ReportDocument {
  return documentOf(subject, small, {
    story: failureStory(subject, small.replay),
    traced: traceRun(subject, small.replay.plan),
    protocol,
    rerun,
  });
}

/** The same for a service whose shrunk run was recorded and explained already. */
export function explainedDocument(
  subject: Subject,
  small: SmallFailure,
  run: RecordedFailure & { readonly explanation: Explanation | null },
  rerun: string,
): ReportDocument {
  const [story, traced] = [storyOf(subject, small.replay, run), tracedRunOf(run.records, run.result)];
  return {
    ...documentOf(subject, small, { story, traced, protocol: subject.name, rerun }),
    ...(run.explanation && { explanation: run.explanation }),
  };
}

interface ShrunkRun {
  readonly story: FailureStory;
  readonly traced: TracedRun;
  readonly protocol: string;
  readonly rerun: string;
}

function documentOf(subject: Subject, { replay, after }: SmallFailure, { story, traced, protocol, rerun }: ShrunkRun): ReportDocument {
  const { violation, plan } = replay;
  const { records, faults } = story;
  const invariant = violation?.invariant ?? 'failure';
  const { view, checks, detailedTrace } = traced;
  const stats = { step: violation?.step ?? 0, steps: after.steps };
  // A run that does not repeat is still reported as it was found.
  const found = { kind: invariant, message: violation?.message ?? invariant, operations: [] };
  const anomalies = checks[0]?.result.anomalies ?? [found];
  return {
    title: `${protocol}: ${invariant} at seed ${plan.seed}`,
    verdict: 'violation',
    isSimulated: true,
    checks: [
      withExplanation({ check: invariant, result: { verdict: 'violation', anomalies, counterexample: null, stats }, durationMs: 0 }, view),
    ],
    view,
    detailedTrace,
    scenario: { faults, plan },
    seed: plan.seed,
    rerun,
    versions: { ...ownVersions(), ...subject.engines },
    environment: { target: `${protocol} (simulated, made small)`, ...machine() },
    logs: messageLogs(records),
  };
}
