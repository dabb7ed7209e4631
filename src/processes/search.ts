/** The serial comparison of a program on real processes. */
import { Comparison, type ComparisonFinding, intersects } from '../comparison/index.ts';
import { Limits } from './limits.ts';
import type { RealProgram } from './program.ts';
import type { RealFinding, RealResult, SearchOptions, TimelineStep } from './results.ts';
import { ReplayedStates } from './run/replayed-states.ts';
import { RealRunner } from './run/runner.ts';
import { Session } from './run/session.ts';

function timelineOf(
  { deployment: { tap, instances } }: Session,
  { outcome, damaged = '' }: ComparisonFinding['evidence'],
): readonly TimelineStep[] {
  const hit = outcome?.hit?.step;
  return (outcome?.steps ?? [])
    .filter((step) => !tap.routine.hasStep(step))
    .map(({ node, operation, isBackground, text, source, signature, occurrence, reads, writes }) => ({
      instance: instances[node - 1]?.name ?? '',
      operation: isBackground ? null : (operation ?? null),
      text,
      source: source ?? null,
      isHit: signature === hit?.signature && occurrence === hit.occurrence,
      relevance: Number(writes.length > 0) + Number(intersects([damaged], [...reads, ...writes])),
    }));
}

async function compare(session: Session, runner: RealRunner, options: SearchOptions): Promise<RealResult> {
  const { program, deployment } = session;
  const limits = new Limits(session, runner);
  runner.onOutcome = limits.observe.bind(limits);
  const withRun = ({ evidence, ...finding }: ComparisonFinding): RealFinding => ({
    ...finding,
    repeats: evidence.repeats ?? { seen: 1, tried: 1 },
    timeline: timelineOf(session, evidence),
  });
  const resultNow = (): RealResult => {
    const { result } = comparison;
    return {
      ...result,
      findings: result.findings.map(withRun),
      gaps: [...result.gaps, ...limits.gaps],
      notTested: [...result.notTested, ...limits.notTested],
      servers: [...deployment.servers.values()].map(({ label }) => label),
    };
  };
  // A `check` is not run here, so it cannot make up for operations without effects.
  const compared = {
    ...program,
    recorded: program.recording?.program,
    check: undefined,
    compare: true,
    comparesRedelivery: program.atLeastOnce.length > 0,
  };
  const comparison: Comparison = new Comparison(compared, runner, {
    ...options,
    onFinding: (finding) => options.onFinding?.(withRun(finding), resultNow()),
  });
  try {
    await runner.run(comparison.run(), () => options.onProgress?.(comparison.coverage) !== false);
    await runner.linger();
  } catch (error) {
    if (options.signal?.aborted !== true) throw error;
  }
  return resultNow();
}

/** Rejects with a LightconeError if the program cannot be started. After `options.signal`, it resolves with what was found until then. */
export async function searchProcesses(program: RealProgram, options: SearchOptions): Promise<RealResult> {
  const [session, startMs] = [new Session(program, options), Date.now()];
  try {
    await session.open();
    await session.watchContents();
    const recorded = program.recording?.program;
    return await compare(session, new RealRunner(session, startMs, recorded && new ReplayedStates(session, recorded)), options);
  } finally {
    await session.close();
  }
}
