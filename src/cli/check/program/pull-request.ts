/** Describes a search on real processes for the outputs of a pull request. */

import type { JudgedSearch } from '../../../services/findings/index.ts';
import type { RealFinding } from '../../../services/real-runner/index.ts';
import type { EndedSearch, LocatedStep } from '../../findings/pull-request/search-report.ts';
import type { Arguments } from '../../shell/arguments.ts';
import { checkCommand } from './options.ts';

interface JudgedCheck extends Pick<EndedSearch, 'file' | 'redact'> {
  readonly judged: JudgedSearch<RealFinding>;
  readonly args: Arguments;
}

/** The last write of the damaged data comes first. */
const locateSteps = ({ timeline }: RealFinding): readonly LocatedStep[] =>
  timeline
    .toReversed()
    .sort((a, b) => b.relevance - a.relevance)
    .flatMap(({ text, source }) => (source === null ? [] : { text, source }));

export const endedCheck = ({ file, judged, args, redact }: JudgedCheck): EndedSearch => ({
  verb: 'check',
  file,
  judged,
  problems: judged.findings.map((finding) => ({
    finding,
    steps: locateSteps(finding),
    fixCheck: checkCommand(file, args, { only: redact(finding.name) }),
  })),
  only: args.has('only') ? checkCommand(file, args, { only: args.text('only') }) : undefined,
  redact,
});
