/**
 * Lays out one finding for `simulate` and `check`: its harm, what differs, its cause or its run, and its remedies.
 * Without `--verbose` it fits a screen, together with the commands that follow it.
 */
import { causeLines, remedyLines, sortRemedies } from '../../services/findings/index.ts';
import { type DescribedFinding, hasPendingRemedy, headlineOf, type Remedy } from '../../services/race-search/index.ts';
import { cutTo, firstLines, wrap } from '../../verdicts/report/index.ts';
import type { Arguments } from '../shell/arguments.ts';
import type { Io } from '../shell/verb.ts';

export interface Layout {
  readonly width: number;
  readonly isVerbose: boolean;
  /** Remedies that are pending will still be tried. */
  readonly isSearching: boolean;
}

/** The run of a finding within `most` lines, which is infinite with `--verbose`. */
export type RunLines = (most: number) => readonly string[];

/** Of 40 lines, 5 are left for the entry of `accept`, the commands and the repeats. */
const MOST_LINES = 35;
const REMEDY_LINES = 10;
const HEADLINE_LINES = 4;
const FEWEST_DETAIL_LINES = 5;
const FEWEST_RUN_LINES = 16;
const INDENT = '  ';
const WHERE_THE_REST_IS = 'The whole run: add --verbose, or --html FILE.';

export const terminalLayout = ({ width }: Io, args: Arguments, isSearching = false): Layout => ({
  width,
  isVerbose: args.has('verbose'),
  isSearching,
});

/** For files, and for a saved run. */
export const wholeLayout = ({ width }: Io): Layout => ({ width, isVerbose: true, isSearching: false });

const awaitsTrials = (finding: DescribedFinding, { isSearching }: Layout): boolean => isSearching && hasPendingRemedy(finding);

/** The remedies that are printed with the finding. The closing summary has the others. */
export function inlineRemedies(finding: DescribedFinding, layout: Layout): readonly Remedy[] {
  const sorted = awaitsTrials(finding, layout) ? [] : sortRemedies(finding.remedies ?? []);
  return sorted.filter((_, i) => layout.isVerbose || i === 0 || remedyLines(sorted.slice(0, i + 1), layout.width).length < REMEDY_LINES);
}

function remedySection(finding: DescribedFinding, layout: Layout): readonly string[] {
  if (awaitsTrials(finding, layout)) return ['Remedies are tried at the end of the search.'];
  const inline = inlineRemedies(finding, layout);
  const hasMore = inline.length < (finding.remedies?.length ?? 0);
  return [...remedyLines(inline, layout.width), ...(hasMore ? ['More about remedies is in the summary below.'] : [])];
}

function foldDetail(detail: string, indent: string, width: number): readonly string[] {
  const text = detail.trim();
  const first = indent + ' '.repeat(detail.length - detail.trimStart().length);
  return text === '' ? [''] : wrap(first, text, first + INDENT, width);
}

/** Lists lose their last items first. */
function detailLines(details: readonly string[], width: number, most: number): readonly string[] {
  const fold = (kept: readonly string[]): readonly string[] => kept.flatMap((detail) => foldDetail(detail, INDENT, width));
  if (fold(details).length <= most) return fold(details);
  const kept = details.filter((detail) => detail.trim() !== '');
  const total = kept.length;
  const isItem = (i: number): boolean => kept[i]?.startsWith(INDENT) === true;
  while (kept.length > 2 && fold(kept).length >= most) {
    const lastItem = kept.findLastIndex((_, i) => isItem(i) && isItem(i - 1));
    kept.splice(lastItem < 0 ? kept.length - 1 : lastItem, 1);
  }
  return [
    ...firstLines(fold(kept), most - 1, width),
    ...(kept.length < total ? [`${INDENT}(${total - kept.length} more with --verbose)`] : []),
  ];
}

const spaced = (lines: readonly string[]): readonly string[] => (lines.length === 0 ? [] : ['', ...lines]);

/** For a failure whose verdict has been printed in `usedLines` lines. */
export function runSection(run: RunLines, { isVerbose }: Layout, usedLines: number): readonly string[] {
  if (isVerbose) return spaced(run(Number.POSITIVE_INFINITY));
  return [...spaced(run(Math.max(FEWEST_RUN_LINES, MOST_LINES - usedLines))), WHERE_THE_REST_IS];
}

/** `position` is for example `1`, or in a file `1 of 3`. */
export function findingLines(finding: DescribedFinding, position: string, run: RunLines, layout: Layout): readonly string[] {
  const { width, isVerbose } = layout;
  const title = `FINDING ${position}  ${finding.name}`;
  const headline = wrap(INDENT, headlineOf(finding), INDENT, width);
  const remedies = spaced(remedySection(finding, layout));
  if (isVerbose) {
    const details = finding.details.map((line) => `${INDENT}${line}`.trimEnd());
    return [title, ...headline, ...details, ...spaced(causeLines(finding, width)), ...runSection(run, layout, 0), ...remedies, ''];
  }
  const head = [title, ...firstLines(headline, HEADLINE_LINES, width), ...(finding.harm === undefined ? [] : [''])];
  const foot = [...remedies, '', WHERE_THE_REST_IS];
  const room = MOST_LINES - head.length - foot.length;
  const needsRun = (finding.cause?.statements.length ?? 0) === 0;
  const roomyCause = spaced(causeLines(finding, width, 2));
  const hasRoom = roomyCause.length + detailLines(finding.details, width, room).length <= room;
  const cause = hasRoom ? roomyCause : spaced(causeLines(finding, width, 1));
  const details = detailLines(
    finding.details,
    width,
    Math.max(FEWEST_DETAIL_LINES, room - cause.length - (needsRun ? FEWEST_RUN_LINES : 0)),
  );
  const steps = needsRun ? spaced(run(Math.max(0, room - cause.length - details.length - 1))) : [];
  // One word, such as a body of JSON, may be longer than a screen.
  return [...[...head, ...details].map((line) => cutTo(line, Math.max(title.length, 2 * width))), ...cause, ...steps, ...foot];
}
