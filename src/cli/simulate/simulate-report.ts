/** The output of `simulate`: a pass with its coverage, or a failure that was shrunk and is explained. */
import type { SmallFailure } from '../../clusters/suites/index.ts';
import { describeScope } from '../../services/findings/index.ts';
import {
  type ExplainedRun,
  effectLines,
  type FaultCoverage,
  type JudgedProgram,
  type ReplicaCoverage,
  replicaLines,
} from '../../services/simulated-runner/index.ts';
import { type CampaignResult, type Failure, failureStory, leaderGoals, type Subject, storyOf } from '../../simulator/index.ts';
import { type Conclusion, conclude } from '../../verdicts/checkers/index.ts';
import { exitCodeOf, explanationLines, oneLine } from '../../verdicts/report/index.ts';
import { summaryJson } from '../findings/json.ts';
import type { Summary } from '../findings/report.ts';
import { showEngines, showNotTested, showNoViolation } from '../findings/text.ts';
import type { Arguments } from '../shell/arguments.ts';
import { writeOutput } from '../shell/output-file.ts';
import { counted, figure, wrapped } from '../shell/report.ts';
import { rerunCommand } from '../shell/rerun.ts';
import { isModule } from '../shell/user-module.ts';
import type { Io } from '../shell/verb.ts';
import type { SeedsAsked } from './seeds-asked.ts';

const OPERATIONS_SHOWN = 12;
const REQUESTS_SHOWN = 3;

export interface Searched {
  readonly asked: SeedsAsked;
  readonly seconds: number;
  readonly again: string;
  readonly engines?: Subject['engines'];
  readonly program?: Pick<JudgedProgram, 'comparison' | 'faultCoverage'>;
  /** Undefined for a protocol or a key-value program, which have no goals of coverage. */
  readonly isCovered?: boolean | undefined;
}

type Judged = CampaignResult & Conclusion;

export const announceSearch = (io: Io, name: string, seeds: string): void =>
  io.out(wrapped(`Simulating ${name}: ${seeds}. Each seed chooses the faults and the operations.`, '', io.width));

/** A protocol without a leader misses all goals that need one. They are then named together. */
function neverReached({ coverage }: CampaignResult): readonly string[] {
  const never = [...coverage.keys()].filter((name) => coverage.get(name) === 0);
  const others = never.filter((name) => !leaderGoals.some((goal) => goal.name === name));
  return never.length - others.length === leaderGoals.length ? [...others, 'any goal that needs a leader'] : never;
}

/** The summary of a search without a violation. */
export function summarizeSeeds(io: Io, args: Arguments, judged: Judged, searched: Searched): Summary {
  const { asked, seconds, again, engines, program, isCovered } = searched;
  const { runs } = judged;
  const isPartial = runs < asked.seeds;
  const isInterrupted = isPartial && io.signal.aborted;
  const cutShort = isPartial && isCovered !== true && !isInterrupted && asked.isDefaultLimit && seconds * 1000 >= asked.limitMs;
  const gaps = [...(isInterrupted ? ['interrupted'] : []), ...(judged.reason === undefined ? [] : [judged.reason])];
  const result = { ...judged, ...conclude(judged.verdict, { gaps, limits: judged.notTested }) };
  const seeds = `${isInterrupted ? `the ${counted(runs, 'seed')} done` : counted(runs, 'seed')} (from ${asked.firstSeed})`;
  const stopped = `Stopped after ${asked.limitMs / 1000} s, with ${figure(runs)} of ${counted(asked.seeds, 'seed')} covered.`;
  return {
    result,
    exit: exitCodeOf(result.verdict, isInterrupted),
    scope: program?.comparison === undefined ? seeds : `${describeScope(program)}${runs === 0 ? '' : ` and ${seeds}`}`,
    isInterrupted,
    shortReason: isInterrupted ? 'interrupted' : undefined,
    engines,
    rerun: again,
    isIncomplete: isCovered === false,
    limitNote: cutShort ? `${stopped} For more: --seeds ${asked.seeds}, or --until 10m` : undefined,
    fields: seedsJson(result, program?.faultCoverage, cutShort),
    showStatistics: (out) => showSeeds(out, result, seconds, program?.faultCoverage, program !== undefined && !args.has('verbose')),
  };
}

export function showUnwritten(io: Io, args: Arguments, options: readonly string[]): void {
  for (const option of options) if (args.has(option)) io.err(`No violation: ${args.text(option)} was not written.`);
}

/** Reports the search of a protocol without a violation, as text or as JSON. Returns the exit code. */
export function reportSearched(io: Io, args: Arguments, judged: Judged, searched: Searched): number {
  const summary = summarizeSeeds(io, args, judged, searched);
  if (args.has('json')) io.out(JSON.stringify(summaryJson(summary), null, 2));
  else showNoViolation(io, summary);
  showUnwritten(io, args, ['save', 'html']);
  return summary.exit;
}

/** `isBrief`: of the coverage, only the gaps are shown. */
function showSeeds(io: Io, result: Judged, seconds: number, faults: FaultCoverage | undefined, isBrief: boolean): void {
  if (result.runs === 0) return;
  const hours = result.simulatedUs / 3.6e9;
  const simulated =
    hours >= 1 ? `${figure(Number(hours.toPrecision(3)))} hours` : `${figure(Math.round(result.simulatedUs / 1e6))} seconds`;
  const did = `${figure(result.steps)} steps, ${figure(result.acknowledged)} operations acknowledged, ${simulated} simulated, in ${seconds.toFixed(1)} s`;
  io.out(wrapped(did, '        ', io.width));
  const reached = [...result.coverage].filter(([, count]) => count > 0);
  const never = neverReached(result);
  if (reached.length > 0 && !isBrief)
    io.out(wrapped(`reached: ${reached.map(([name, count]) => `${name} ${count}`).join(', ')}`, '        ', io.width));
  if (never.length > 0) io.out(wrapped(`never reached: ${never.join(', ')}`, '        ', io.width));
  for (const [reason, count] of result.stalled)
    io.out(wrapped(`progress was not checked in ${counted(count, 'run')}: ${reason}`, '        ', io.width));
  if (faults !== undefined) (isBrief ? showFaultGaps : showFaultCoverage)(io, faults);
  for (const line of replicaLines(faults?.replicas)) io.out(wrapped(line, '        ', io.width));
}

function showFaultGaps(io: Io, coverage: FaultCoverage): void {
  const { requests, requestsNotHit } = coverage;
  if (effectLines(coverage).length === 0 || requestsNotHit.length === 0) return;
  const notHit = `${requestsNotHit.length} of the ${counted(requests, 'different request')} of the services`;
  io.out(wrapped(`not hit by a fault: ${notHit} (see --verbose)`, '        ', io.width));
}

function showFaultCoverage(io: Io, coverage: FaultCoverage): void {
  const { requests, requestsNotHit } = coverage;
  const lines = effectLines(coverage);
  if (lines.length === 0) return;
  io.out('        faults that took effect, in how many runs:');
  for (const line of lines) io.out(`          ${wrapped(line, '            ', io.width).trimStart()}`);
  if (requests === 0) return;
  io.out(`        hit by a fault: ${requests - requestsNotHit.length} of the ${counted(requests, 'different request')} of the services`);
  for (const request of requestsNotHit.slice(0, REQUESTS_SHOWN)) io.out(`          not hit: ${request.slice(0, io.width - 20)}`);
  if (requestsNotHit.length > REQUESTS_SHOWN) io.out(`          and ${requestsNotHit.length - REQUESTS_SHOWN} more, which --json lists`);
}

export interface ShownFailure {
  readonly failure: Failure;
  readonly small: SmallFailure;
  readonly again: string;
  readonly seeds: number;
  /** The time that shrinking took. */
  readonly seconds: number;
}

function section(io: Io, title: string, lines: readonly string[], most: number): void {
  if (lines.length === 0) return;
  io.out(title);
  const hidden = lines.length - most;
  for (const line of hidden > 0 ? lines.slice(-most) : lines) io.out(`  ${oneLine(line)}`);
  if (hidden > 0) io.out(`  (${hidden} earlier ones left out)`);
}

/** The lines of an assertion's diff stay as they are. */
function showMessage(io: Io, message: string): void {
  const [first = '', ...rest] = message.split('\n');
  io.out([wrapped(first, '  ', io.width), ...rest.map((line) => `  ${line}`.trimEnd())].join('\n'));
}

export function showViolation(io: Io, subject: Subject, failure: Failure, seeds: number): void {
  const violation = failure.result.violation;
  io.out(
    `VIOLATION  ${violation?.invariant} at seed ${failure.seed}, step ${figure(violation?.step ?? 0)} (${counted(seeds, 'seed')} tried)`,
  );
  showMessage(io, violation?.message ?? '');
  showEngines(io, subject.engines, '  ');
  if (subject.engines !== undefined) showNotTested(io, subject.notTested, '  ');
}

/** A run with fewer faults may go on for longer. What has grown is left out. */
export function shrunkInWords({ before, after }: Pick<SmallFailure, 'before' | 'after'>, seconds: number): string {
  const parts = [
    [after.nodes, before.nodes, 'nodes'],
    [after.faults, before.faults, 'faults'],
    [after.operations, before.operations, 'operations'],
  ] as const;
  const sizes = [
    ...parts.flatMap(([now, was, what]) => (now > was ? [] : [`${now} of ${was} ${what}`])),
    ...(after.steps > before.steps ? [] : [`${figure(after.steps)} of ${figure(before.steps)} steps`]),
  ];
  return `Shrunk to ${sizes.join(', ')}, in ${seconds.toFixed(1)} s`;
}

export function showFailure(io: Io, subject: Subject, { failure, small, again, seeds, seconds }: ShownFailure): void {
  showViolation(io, subject, failure, seeds);
  io.out('');
  io.out(wrapped(shrunkInWords(small, seconds), '', io.width));
  tellSmall(io, subject, small);
  io.out(`Seed ${failure.seed}; again: ${again}`);
}

/** Describes the shrunk run: its explanation, faults, operations, the last messages, and the violation. A race replaces the messages. */
export function tellSmall(io: Io, subject: Subject, small: Pick<SmallFailure, 'replay'>, run?: ExplainedRun): void {
  const options = { width: io.width - 2 };
  const story = run === undefined ? failureStory(subject, small.replay, options) : storyOf(subject, small.replay, run, options);
  const explanation = run?.explanation ?? null;
  if (explanation !== null) io.out(['', ...explanationLines(explanation, io.width), ''].join('\n'));
  section(io, 'Faults:', story.faults, OPERATIONS_SHOWN);
  section(io, 'Operations:', story.operations, OPERATIONS_SHOWN);
  if (story.operations.length === 0) io.out('Operations: none. The violation needs no client.');
  section(io, 'Logs:', story.logs ?? [], OPERATIONS_SHOWN);
  if (explanation?.kind !== 'race') {
    io.out(story.leftOut === 0 ? 'Messages:' : `The last messages (${figure(story.leftOut)} others left out):`);
    for (const line of story.diagram) io.out(`  ${oneLine(line)}`);
  }
  showMessage(io, `=> ${small.replay.violation?.message ?? ''}`);
}

export function failureJson(failure: Failure, small: SmallFailure, rerun: string, seeds: number): object {
  return {
    verdict: 'violation',
    seed: failure.seed,
    seeds,
    violation: failure.replay.violation,
    before: small.before,
    after: small.after,
    replay: small.replay,
    rerun,
  };
}

const replicasJson = ({ read, readBehind, staleRead, failover, lostWrite }: ReplicaCoverage): object => ({
  read,
  read_behind: readBehind,
  stale_read: staleRead,
  failover,
  lost_write: lostWrite,
});

function seedsJson(result: Judged, faults: FaultCoverage | undefined, cutShort: boolean): object {
  return {
    stopped_by_default_limit: cutShort,
    seeds: result.runs,
    steps: result.steps,
    operations_acknowledged: result.acknowledged,
    simulated_seconds: result.simulatedUs / 1e6,
    coverage: Object.fromEntries(result.coverage),
    faults: faults && {
      effects: faults.effects,
      requests: faults.requests,
      requests_not_hit: faults.requestsNotHit,
      work_not_reached: faults.workNotReached?.map(({ dueMs, reachedMs, ...work }) => ({ ...work, due_ms: dueMs, reached_ms: reachedMs })),
    },
    replicas: faults?.replicas && Object.fromEntries(Object.entries(faults.replicas).map(([name, runs]) => [name, replicasJson(runs)])),
    not_held_to_progress: Object.fromEntries(result.stalled),
  };
}

export const savedRunText = (replay: SmallFailure['replay']): string => `${JSON.stringify(replay, null, 2)}\n`;

/** `called` is the name or the file of the protocol or service. */
export const howToStepThrough = (path: string, called: string): string =>
  `Step through it: ${rerunCommand(['lab', path], { module: isModule(called) ? called : undefined })}`;

/** Writes the file of `--save`, and says how to open it in the lab. */
export function saveFailure(io: Io, args: Arguments, called: string, { replay }: SmallFailure): void {
  const path = args.text('save');
  if (path === undefined) return;
  writeOutput(path, savedRunText(replay));
  (args.has('json') ? io.err : io.out)(howToStepThrough(path, called));
}
