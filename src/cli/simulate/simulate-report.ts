/** The output of `simulate`: a pass with its coverage, or a failure that was shrunk and is explained. */

import type { SmallFailure } from '../../clusters/suites/index.ts';
import { describeReviewItem, howToSettle, reviewCount } from '../../services/findings/index.ts';
import type { ReviewItem } from '../../services/race-search/index.ts';
import {
  type ExplainedRun,
  effectLines,
  type FaultCoverage,
  type ReplicaCoverage,
  replicaLines,
} from '../../services/simulated-runner/index.ts';
import { type CampaignResult, type Failure, failureStory, leaderGoals, type Subject, storyOf } from '../../simulator/index.ts';
import { type Conclusion, conclude } from '../../verdicts/checkers/index.ts';
import { exitCodeOf, explanationLines, notTestedLines, oneLine } from '../../verdicts/report/index.ts';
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
  /** Of a program. */
  readonly faults?: FaultCoverage | undefined;
  readonly program?: SearchedProgramReport;
}

/** What the search of a program adds to the report. */
interface SearchedProgramReport {
  readonly lines: readonly string[];
  readonly review: readonly ReviewItem[];
  /** For `--json`. */
  readonly fields: object;
  /** A violation was seen, but could not be confirmed. */
  readonly hasSeenViolation: boolean;
  readonly hasCompared: boolean;
  /** Undefined for a key-value program, which has no goals of coverage. */
  readonly isCovered: boolean | undefined;
}

interface Ended extends Searched {
  /** True if the user pressed Ctrl-C before all seeds were done. */
  readonly interrupted: boolean;
  /** True if the default time ended before all seeds were done. */
  readonly cutShort: boolean;
  /** Of the seeds, only what they have not tested is shown. */
  readonly isBrief: boolean;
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

export function showNotTested(io: Io, notTested: readonly string[] = [], indent = ''): void {
  for (const line of notTestedLines(notTested)) io.out(wrapped(line, indent, io.width));
}

export const HOW_TO_SETTLE = howToSettle('--strict');

/** Outside a terminal each item stays on one line, because scripts search for whole lines. */
export function showReview(io: Io, review: readonly ReviewItem[] = []): void {
  if (review.length === 0) return;
  io.out('To review:');
  for (const item of review) io.out(`  ${wrapped(describeReviewItem(item), '    ', io.reportWidth).trimStart()}`);
  io.out(wrapped(HOW_TO_SETTLE, '', io.reportWidth));
}

export function showEngines(io: Io, engines: Subject['engines'], indent = ''): void {
  if (engines !== undefined) io.out(wrapped(`databases: ${Object.values(engines).join(', ')}`, indent, io.width));
}

/** Reports a search without a violation, as text or as JSON. Returns the exit code. */
export function reportSearched(io: Io, args: Arguments, judged: Judged, searched: Searched): number {
  const isPartial = judged.runs < searched.asked.seeds;
  const interrupted = isPartial && io.signal.aborted;
  const isUnfinished = isPartial && searched.program?.isCovered !== true;
  const cutShort = isUnfinished && !interrupted && searched.asked.isDefaultLimit && searched.seconds * 1000 >= searched.asked.limitMs;
  const ended = { ...searched, interrupted, cutShort, isBrief: searched.program !== undefined && !args.has('verbose') };
  const gaps = [...(interrupted ? ['interrupted'] : []), ...(judged.reason === undefined ? [] : [judged.reason])];
  const result = { ...judged, ...conclude(judged.verdict, { gaps, limits: judged.notTested }) };
  if (args.has('json')) io.out(JSON.stringify(searchJson(result, ended), null, 2));
  else showSearched(io, result, ended);
  const unwritten = (searched.program?.review.length ?? 0) > 0 ? ['save'] : ['save', 'html'];
  for (const output of unwritten) if (args.has(output)) io.err(`No violation: ${args.text(output)} was not written.`);
  return exitCodeOf(result.verdict, interrupted);
}

function showVerdict(io: Io, { verdict, reason = '', runs }: Judged, { asked, interrupted, program }: Ended): void {
  const seeds = `${interrupted ? `the ${counted(runs, 'seed')} done` : counted(runs, 'seed')} (from ${asked.firstSeed})`;
  const searched = program?.hasCompared !== true ? seeds : `the serial comparison${runs === 0 ? '' : ` and ${seeds}`}`;
  const found = `${program?.hasSeenViolation === true ? 'a violation that could not be confirmed' : 'no violation'} in ${searched}${reviewCount(program?.review)}`;
  if (verdict === 'pass') io.out(`PASS    ${found}`);
  else if (interrupted) io.out(`UNKNOWN interrupted; ${found}`);
  else io.out(`UNKNOWN ${wrapped(reason, '        ', io.width).trimStart()}\n        ${found}`);
  for (const line of program?.lines ?? []) io.out(wrapped(line, '        ', io.width));
}

function showSeeds(io: Io, result: Judged, { seconds, faults, isBrief }: Ended): void {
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

function showSearched(io: Io, result: Judged, ended: Ended): void {
  const { asked, again, cutShort, engines, program } = ended;
  showVerdict(io, result, ended);
  if (result.runs > 0) showSeeds(io, result, ended);
  showEngines(io, engines, '        ');
  showNotTested(io, result.notTested, '        ');
  showReview(io, program?.review);
  if (program?.isCovered === false) return io.out(`To cover the rest: ${again}`);
  if (cutShort) {
    const covered = `${figure(result.runs)} of ${counted(asked.seeds, 'seed')}`;
    io.out(
      wrapped(
        `Stopped after ${asked.limitMs / 1000} s, with ${covered} covered. For more: --seeds ${asked.seeds}, or --until 10m`,
        '',
        io.width,
      ),
    );
  }
  io.out(`Again: ${again}`);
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

function searchJson(result: Judged, { again: rerun, interrupted, cutShort, engines, faults, program }: Ended): object {
  return {
    verdict: result.verdict,
    reason: result.reason,
    not_tested: result.notTested,
    engines,
    interrupted,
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
    ...program?.fields,
    rerun,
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
