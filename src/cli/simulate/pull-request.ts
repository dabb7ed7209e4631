/** Describes a simulated search for the outputs of a pull request. */

import { redactorOf } from '../../services/definition/index.ts';
import type { ExplainedFinding, JudgedProgram } from '../../services/simulated-runner/index.ts';
import type { ExplainedStep } from '../../verdicts/report/index.ts';
import type { EndedSearch, LocatedStep } from '../findings/pull-request/search-report.ts';
import { fixCheckOf, type Invocation, simulateCommand } from './program-commands.ts';

/** A crash comes first, then the steps that conflict or fail. Among equals, the last step is likeliest to have done the damage. */
function locateSteps(steps: readonly ExplainedStep[]): readonly LocatedStep[] {
  const relevanceOf = ({ kind, conflicts, failed }: ExplainedStep): number => (kind === 'crash' ? 2 : Number(conflicts || failed));
  return steps
    .toReversed()
    .sort((a, b) => relevanceOf(b) - relevanceOf(a))
    .flatMap(({ text, code }) => code.map((source) => ({ text, source })));
}

export function endedSimulation(invocation: Invocation, judged: JudgedProgram, explained: readonly ExplainedFinding[]): EndedSearch {
  const { file, simulated, args } = invocation;
  return {
    verb: 'simulate',
    file,
    judged,
    problems: explained.map(({ finding, run }) => ({
      finding,
      steps: locateSteps(run?.explanation?.steps ?? []),
      fixCheck: fixCheckOf(invocation, finding),
    })),
    only: args.has('only') ? simulateCommand(invocation, { only: args.text('only') }) : undefined,
    redact: redactorOf(simulated.program),
  };
}
