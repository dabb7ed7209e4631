/** Runs the serial comparison in a session, and adds what only real processes know to its result. */
import { intersects } from '../dependencies/index.ts';
import { type Experiment, type Outcome, type RecordedOperations, SKIPPED_TIME_ABILITIES } from '../experiments/index.ts';
import { FAULTS } from '../faults/index.ts';
import { Comparison, type ComparisonFinding, type ComparisonResult, hasPendingRemedy } from '../race-search/index.ts';
import { hasEffect } from '../steps/index.ts';
import { Limits, type ObservedRunner } from './limits.ts';
import { compareInSessions } from './parallel/compare-in-sessions.ts';
import type { RealFinding, RealResult, SearchOptions, TimelineStep } from './results.ts';
import { RealRunner } from './run/runner.ts';
import type { Session } from './run/session.ts';
import { describeSlowStarts, mustConfirmNow } from './slow-starts.ts';
import { explainMissingLines, warnOfOldBuild } from './sources/missing-lines.ts';
import { withWebhooks } from './webhooks.ts';

export interface ComparedRunner extends ObservedRunner {
  onOutcome(experiment: Experiment, outcome: Outcome): void;
  linger(): Promise<void>;
}

function timelineOf(
  { deployment: { tap, everyInstance } }: Session,
  { outcome, damaged = '', blamed }: ComparisonFinding['evidence'],
): readonly TimelineStep[] {
  const hit = outcome?.hit?.step;
  return (outcome?.steps ?? [])
    .filter((step) => !tap.routine.hasStep(step) || (outcome?.answers.length === 0 && hasEffect(step)))
    .map(({ node, operation, call, isBackground, text, source, line, signature, occurrence, reads, writes }, index, steps) => ({
      role: (['first', 'rival', 'harmful'] as const).find((role) => blamed?.[role] === steps[index]),
      instance: everyInstance.find(({ id }) => id === node)?.name ?? '',
      operation: isBackground ? null : (operation ?? null),
      call,
      text,
      source: line === undefined ? (source ?? null) : `${line.file}:${line.line}`,
      isHit: signature === hit?.signature && occurrence === hit.occurrence,
      relevance: Number(writes.length > 0) + Number(intersects([damaged], [...reads, ...writes])),
    }));
}

/** Lists the checks that were left out because time could not be skipped. They count as a gap if `only` asks for periodic work. */
function describeMissingSkips(
  { withoutSkipping }: Limits,
  { findings, leftOut }: ComparisonResult,
  { interruptions, only }: SearchOptions,
): Record<'gaps' | 'notTested', readonly string[]> {
  const needsSkipping = FAULTS.some(({ name, needs }) => interruptions.includes(name) && SKIPPED_TIME_ABILITIES.includes(needs.ability));
  if (withoutSkipping === null || !needsSkipping || leftOut !== undefined) return { gaps: [], notTested: [] };
  return findings.length === 0 && only?.startsWith('periodic') === true
    ? { gaps: [`the search could not try ${withoutSkipping}`], notTested: [] }
    : { gaps: [], notTested: [withoutSkipping] };
}

/** Only the runs that confirm a finding are traced. A commit often comes from a framework, and has no line in the application. */
const lacksSourceLines = ({ isUnconfirmed, cause }: ComparisonFinding): boolean =>
  !isUnconfirmed && cause?.statements.some(({ source, text }) => !source && !/^commit$/i.test(text)) === true;

const describeRun = (session: Session, { evidence, ...finding }: ComparisonFinding): RealFinding => ({
  ...finding,
  repeats: evidence.repeats ?? { seen: 1, tried: 1 },
  timeline: timelineOf(session, evidence),
});

export async function compare(
  session: Session,
  runner: ComparedRunner,
  recorded: RecordedOperations | undefined,
  options: SearchOptions,
): Promise<RealResult> {
  const { program, deployment } = session;
  const limits = new Limits(session, runner);
  runner.onOutcome = (experiment, outcome) => {
    // An experiment that was cut off proves nothing.
    options.signal?.throwIfAborted();
    limits.observe(experiment, outcome);
  };
  const withRun = (finding: ComparisonFinding): RealFinding => describeRun(session, finding);
  const { atLeastOnce, notes } = withWebhooks(program.atLeastOnce, recorded, options.interruptions);
  let beforeTrials: RealResult | undefined;
  const resultNow = (): RealResult => {
    const { result } = comparison;
    const remedyExperiments = result.coverage.experiments - (beforeTrials ?? result).coverage.experiments;
    if (beforeTrials !== undefined) return { ...beforeTrials, findings: result.findings.map(withRun), remedyExperiments };
    const { sqliteGaps } = session.fileReview;
    const seesNoData = sqliteGaps.size > 0 && program.databases.length === 0 && !deployment.sqlite.isCompared;
    const [skipping, tables] = [describeMissingSkips(limits, result, options), limits.describeMissedTables(recorded)];
    return {
      ...result,
      notes: [
        ...result.notes,
        ...notes,
        ...limits.notes,
        ...(result.left.length > 0 ? describeSlowStarts(session.starts, Date.now() - session.startMs) : []),
        ...(result.findings.some(lacksSourceLines) ? [explainMissingLines(deployment.instances, program.services)] : []),
        ...warnOfOldBuild(deployment.instances),
      ],
      findings: result.findings.map(withRun),
      // Data that is not compared explains the other gaps.
      gaps: [...new Set([...sqliteGaps, ...(seesNoData ? [] : result.gaps), ...limits.gaps, ...skipping.gaps, ...tables.gaps])],
      notTested: [...result.notTested, ...skipping.notTested, ...limits.notTested, ...tables.notTested],
      generalLimits: [...limits.general, ...(result.generalLimits ?? [])],
      servers: [...Array.from(deployment.servers.values(), ({ label }) => label), ...(deployment.sqlite.isCompared ? ['SQLite'] : [])],
    };
  };
  // A `check` is not run here, so it cannot make up for operations without effects.
  const compared = { ...program, recorded, atLeastOnce, check: undefined, compare: true, comparesRedelivery: atLeastOnce.length > 0 };
  const comparison: Comparison = new Comparison(compared, runner, {
    ...options,
    // Without a database, no statement shows a candidate. A service may open SQLite only with its first request.
    get quick() {
      return options.quick && (program.databases.length > 0 || deployment.sqlite.isCompared);
    },
    isTimeShort: (count) =>
      mustConfirmNow(options.timeLeftMs?.() ?? Number.POSITIVE_INFINITY, Date.now() - session.startMs, session.launchMs, count),
    onFinding: (finding) => options.onFinding?.(withRun(finding), resultNow()),
  });
  const goesOn = (): boolean =>
    !(options.shrinkForSqlite && deployment.sqlite.isCompared) && options.onProgress?.(comparison.coverage) !== false;
  const sharedSetup = options.setupStore?.shared ?? null;
  try {
    if (options.parallel !== undefined && runner instanceof RealRunner)
      await compareInSessions(comparison, { session, runner, limits, sharedSetup }, options.parallel, goesOn);
    else await runner.run(comparison.run(), goesOn);
    await runner.linger();
    beforeTrials = resultNow();
    const { triesRemedies = () => false } = options;
    if (beforeTrials.findings.some(hasPendingRemedy) && triesRemedies()) await comparison.tryRemedies(triesRemedies);
  } catch (error) {
    if (options.signal?.aborted !== true) throw error;
    if (beforeTrials === undefined && comparison.result.left.length === 0) return { ...resultNow(), left: ['late background work'] };
  }
  return resultNow();
}
