/** The data of the HTML report. Operations and log lines beyond the limits are left out, and the data say so. */
import type { Verdict } from '../checkers/index.ts';
import type { NoteRecord, TraceRecord, TraceView } from '../trace/index.ts';
import { offendingRows } from './contradiction.ts';
import { type CheckedRun, type Excerpt, excerptOf } from './excerpt.ts';
import { MOST_SEGMENTS, reportBeliefs } from './html-beliefs.ts';
import { reportFaults } from './html-faults.ts';
import { type NodeLog, reportLogs } from './html-logs.ts';
import { operationColumns, type Selection, selectRows } from './html-operations.ts';
import type { PageMeta, ReportCheck } from './html-payload.ts';
import { type CheckOutcome, countsOf } from './report.ts';
import { figure } from './report-text.ts';
import { placement, withTimesOfRecords } from './time-axis.ts';

export interface ReportDocument extends CheckedRun {
  readonly title: string;
  /** A sentence about all checks, with which the page opens. */
  readonly summary?: string;
  readonly verdict: Verdict;
  /** Selects the label of a violation, to match the terminal: VIOLATION for `simulate`, and otherwise FAIL. */
  readonly isSimulated?: boolean;
  /** A plain value, shown as JSON. */
  readonly scenario: unknown;
  readonly seed: number | string | null;
  /** The command that repeats the run or check. */
  readonly rerun: string;
  /** Versions by name: lightcone, node, the system ... */
  readonly versions: { readonly [name: string]: string };
  readonly environment: { readonly [name: string]: string };
  readonly logs: readonly NodeLog[];
}

const MOST_ANOMALIES = 200;
const MOST_CITED = 100;
const DIAGRAM_OPERATIONS = 40;
const DIAGRAM_RECORDS = 6000;

export interface PageLimits {
  readonly operations: number;
  readonly logCharacters: number;
}

const citedBy = (checks: readonly CheckOutcome[]): Set<number> =>
  new Set(
    checks.flatMap(({ result }) => [
      ...result.anomalies.slice(0, MOST_ANOMALIES).flatMap(({ operations }) => operations.slice(0, MOST_CITED)),
      ...(result.counterexample?.operations ?? []),
    ]),
  );

function reportCheck(
  { check, result, durationMs }: CheckOutcome,
  index: ReadonlyMap<number, number>,
  keyOf: (key: number | undefined) => number | null,
): ReportCheck {
  const rows = (operations: readonly number[]): number[] => operations.flatMap((row) => index.get(row) ?? []);
  const { counterexample } = result;
  return {
    check,
    verdict: result.verdict,
    reason: result.reason ?? null,
    durationMs,
    anomalies: result.anomalies.slice(0, MOST_ANOMALIES).map(({ kind, message, key, operations }) => ({
      kind,
      message,
      key: keyOf(key),
      operations: rows(operations.slice(0, MOST_CITED)),
      operationCount: operations.length,
    })),
    anomalyCount: result.anomalies.length,
    counterexample: counterexample === null ? null : { operations: rows(counterexample.operations), story: counterexample.story },
    stats: result.stats,
  };
}

function extent({ history, timed }: TraceView, others: readonly number[]): { from: number; to: number } {
  let [from, to] = [0, 1];
  for (let row = 0; row < history.count; row++) {
    const first = timed ? (history.invokeNs[row] as number) / 1000 : (history.invoke[row] as number);
    const ended = history.completeNs[row] as number;
    const last = !timed ? (history.complete[row] as number) : Number.isNaN(ended) ? first : ended / 1000;
    if (first < from) from = first;
    // NEVER is later than everything, and no place on an axis.
    const until = !timed && last >= 2 ** 31 - 1 ? first : last;
    if (until > to) to = until;
  }
  for (const x of others) to = Math.max(to, x);
  return { from: Math.floor(from), to: Math.ceil(to) };
}

const isNote = (record: TraceRecord): record is NoteRecord => record.type === 'note';
const pairs = (of: { readonly [name: string]: string }): [string, string][] => Object.entries(of);

function momentsOf(view: TraceView, faults: PageMeta['faults'], checks: readonly CheckOutcome[]): number[] {
  const operations = checks.flatMap(({ result }) => [
    ...(result.counterexample?.operations ?? []),
    ...result.anomalies.slice(0, MOST_ANOMALIES).flatMap(({ operations: own }) => own.slice(0, 1)),
  ]);
  const times = operations.map((row) => (view.history.invokeNs[row] as number) / 1000).filter((x) => !Number.isNaN(x));
  return [...times, ...faults.flatMap(({ from, to }) => (to === null ? [from] : [from, to]))];
}

function leftOutWords(total: number, { rows, everyNth }: Selection, lines: number, beliefs: number): string[] {
  const said: string[] = [];
  if (everyNth > 1) {
    said.push(
      `Of ${figure(total)} operations ${figure(rows.length)} are here: those that a check names, and every ${everyNth}th of the others.`,
    );
  }
  if (lines > 0) said.push(`${figure(lines)} log lines are left out: those farthest from faults and contradictions.`);
  if (beliefs > 0) said.push(`${figure(beliefs)} changes of belief after the first ${figure(MOST_SEGMENTS)} are left out.`);
  return said;
}

/** A long run without a violation is drawn as a whole, with only its leaders and faults. */
function diagramOf(document: ReportDocument, limits: PageLimits): Excerpt {
  const records = Math.min(DIAGRAM_RECORDS, Math.ceil(limits.operations / 10));
  const { view, checks, verdict } = document;
  if (verdict === 'violation' || view.history.count <= DIAGRAM_OPERATIONS)
    return excerptOf(document, { records, operations: DIAGRAM_OPERATIONS, allOrNone: true });
  return excerptOf({ view: { ...view, others: [] }, checks }, { records, operations: 0 });
}

/** What the page shows, and the columns of its operations. */
export function pageData(
  document: ReportDocument,
  limits: PageLimits,
): { readonly meta: PageMeta; readonly columns: readonly Uint8Array[] } {
  const { checks } = document;
  const view = withTimesOfRecords(document.view);
  const selection = selectRows(view.history.count, citedBy(checks), limits.operations);
  const columns = operationColumns(view, selection);
  const place = placement(view);
  const nodes = [...new Set([...(view.header.nodes ?? []), ...view.beliefs.map(({ node }) => node)])];
  const faults = reportFaults(view.faults, nodes, place);
  const { beliefs, leftOut: beliefsLeftOut } = reportBeliefs(view.beliefs, nodes, faults, place, view.header);
  const { leftOut: linesLeftOut, ...logs } = reportLogs(document.logs, momentsOf(view, faults, checks), limits.logCharacters);
  const notes = view.others.filter(isNote).map((record) => [place(record), record.text.slice(0, 500)] as const);
  const index = new Map(Array.from(selection.rows, (row, i) => [row, i]));
  const excerpt = diagramOf(document, limits);
  // A margin shows the state in which a run ends.
  const endUs = view.timed ? excerpt.recording.endUs * (document.verdict === 'violation' ? 1.02 : 1) : 0;
  const otherTimes = [endUs, ...faults.map(({ from, to }) => to ?? from), ...notes.map(([x]) => x)];
  const meta: PageMeta = {
    title: document.title,
    ...(document.summary === undefined ? {} : { summary: document.summary }),
    verdict: document.verdict,
    ...(document.isSimulated === true && { isSimulated: true }),
    seed: document.seed === null ? null : String(document.seed),
    rerun: document.rerun,
    scenario: document.scenario === null || document.scenario === undefined ? null : JSON.stringify(document.scenario, null, 2),
    versions: pairs(document.versions),
    environment: pairs(document.environment),
    timed: view.timed,
    counts: countsOf(view),
    count: selection.rows.length,
    everyNth: selection.everyNth,
    leftOut: leftOutWords(view.history.count, selection, linesLeftOut, beliefsLeftOut),
    ...extent(view, [...otherTimes, ...beliefs.map(({ segments }) => segments.at(-1)?.[0] ?? 0)]),
    checks: checks.map((outcome) => reportCheck(outcome, index, columns.keyOf)),
    excerpt,
    offending: [...offendingRows(checks)].flatMap((row) => index.get(row) ?? []),
    faults,
    notes,
    beliefs,
    ...logs,
    functions: columns.functions,
    keys: columns.keys,
    values: columns.values,
    nodes: columns.nodes,
    codes: columns.codes,
    columns: columns.parts,
  };
  return { meta, columns: columns.bytes };
}
