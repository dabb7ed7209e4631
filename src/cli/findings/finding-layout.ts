/**
 * Lays out one finding for `simulate` and `check` in about ten lines: its requests and harm, its steps, and its best remedy.
 * `--verbose` adds what differs, the whole run and all remedies.
 */
import { basename } from 'node:path';
import {
  bestRemedyLines,
  causeLines,
  causeSentence,
  describeHarm,
  describeRequests,
  hasPlainCause,
  placesOfCause,
  remedyLines,
  stepLines,
} from '../../services/findings/index.ts';
import { type DescribedFinding, headlineOf, minorReasonOf } from '../../services/race-search/index.ts';
import { cutTo, firstLines, wrap } from '../../verdicts/report/index.ts';
import type { Arguments } from '../shell/arguments.ts';
import type { Io } from '../shell/verb.ts';

export interface Layout {
  readonly width: number;
  readonly isVerbose: boolean;
  /** For the later findings of a long report: each step gets one line. */
  readonly isCompact?: boolean;
}

/** The run of a finding within `most` lines, which is infinite with `--verbose`. */
export type RunLines = (most: number) => readonly string[];

/** The report's width outside a terminal. CI logs and editors fit more than the 80 columns that other output uses. */
const WIDTH_IN_FILES = 120;
const HARM_LINES = 4;
const DETAIL_LINES = 4;
const RUN_LINES = 12;
/** The line budget for a failing seed that is reported alone, without a list of findings. */
const SCREEN_LINES = 35;
const PATH = /(?<=\s)\S+\.\w+(?=:\d)/g;
const INDENT = '  ';

export const widthOfReport = ({ width, reportWidth, environment }: Io): number =>
  Number.isFinite(reportWidth) || environment.COLUMNS !== undefined ? width : WIDTH_IN_FILES;

export const terminalLayout = (io: Io, args: Arguments): Layout => ({ width: widthOfReport(io), isVerbose: args.has('verbose') });

/** For files, and for a saved run. */
export const wholeLayout = (io: Io): Layout => ({ width: widthOfReport(io), isVerbose: true });

const spaced = (lines: readonly string[]): readonly string[] => (lines.length === 0 ? [] : ['', ...lines]);

const indented = (lines: readonly string[]): readonly string[] => lines.map((line) => `${INDENT}${line}`.trimEnd());

/** Lays out a failure's run, shortened to fit the screen below the `usedLines` lines of its verdict. */
export function runSection(run: RunLines, { isVerbose }: Layout, usedLines: number): readonly string[] {
  if (isVerbose) return spaced(run(Number.POSITIVE_INFINITY));
  return [...spaced(run(Math.max(RUN_LINES, SCREEN_LINES - usedLines))), 'The whole run: add --verbose, or --html FILE.'];
}

/** An unconfirmed finding's title must not begin with FINDING, because scripts treat such lines as violations. */
const titleOf = ({ name, isUnconfirmed }: DescribedFinding, position: string): string =>
  `${isUnconfirmed ? 'NOT CONFIRMED' : `FINDING ${position}`}  ${name}`;

/** Formats a minor finding as a single unwrapped line. */
export function minorLine(finding: DescribedFinding, position: string): string {
  const place = placesOfCause(finding).at(-1);
  return `${titleOf(finding, position)}  ${minorReasonOf(finding)}. ${describeHarm(finding)}${place ? `, at ${place}` : ''}`;
}

/** Leaves out the folder of a file that the steps or the text have named already, unless another file has the same name. */
function withShortPaths(text: string, { cause }: DescribedFinding): string {
  const named = new Set(cause?.statements.flatMap(({ source }) => source?.file ?? []));
  const all = [...named, ...(text.match(PATH) ?? [])];
  return text.replace(PATH, (path) => {
    const isClear = named.has(path) && all.every((other) => other === path || basename(other) !== basename(path));
    named.add(path);
    return isClear ? basename(path) : path;
  });
}

function shortLines(finding: DescribedFinding, run: RunLines, { width, isCompact }: Layout): readonly string[] {
  const { cause, details, otherHarm, fault, remedies = [] } = finding;
  const paragraph = (text: string, most: number): readonly string[] => firstLines(wrap(INDENT, text, INDENT, width), most, width);
  const requests = describeRequests(finding);
  const harm = hasPlainCause(finding) && requests ? `${requests} (${cause?.kind}): ${headlineOf(finding)}` : describeHarm(finding);
  // If a constraint already protects the data, handling its error is a smaller change than a lock.
  const handling = remedies.filter(({ kind }) => kind === 'upsert' && finding.impact === 'server-error');
  const shown = (handling.length > 0 ? handling : remedies).map((each) => ({ ...each, advice: withShortPaths(each.advice, finding) }));
  const needsRun = (cause?.statements.length ?? 0) === 0;
  const filled = needsRun ? details.filter((detail) => detail.trim() !== '' && fault?.includes(detail) !== true) : [];
  const text = [
    ...paragraph([minorReasonOf(finding), harm].filter(Boolean).join('. '), HARM_LINES),
    ...(otherHarm === undefined ? [] : paragraph(`The same race also causes: ${otherHarm}`, 2)),
    ...(fault === undefined ? [] : paragraph(fault, 2)),
    ...firstLines(
      filled.flatMap((detail) => paragraph(detail, DETAIL_LINES)),
      DETAIL_LINES,
      width,
    ),
  ];
  return [
    // Wrapping cannot break a long word, such as a JSON body, so overlong lines are cut.
    ...text.map((line) => cutTo(line, 2 * width)),
    ...(hasPlainCause(finding) ? [] : causeSentence(finding, width)),
    ...stepLines(finding, width, isCompact),
    ...(needsRun ? indented(run(RUN_LINES)) : []),
    ...bestRemedyLines(shown, width, INDENT),
  ];
}

/** `position` is for example `1`, or in a file `1 of 3`. */
export function findingLines(finding: DescribedFinding, position: string, run: RunLines, layout: Layout): readonly string[] {
  const { width, isVerbose } = layout;
  const title = titleOf(finding, position);
  if (!isVerbose) return [title, ...shortLines(finding, run, layout)];
  return [
    title,
    ...wrap(INDENT, describeHarm(finding), INDENT, width),
    ...indented(finding.details),
    ...spaced(causeLines(finding, width)),
    ...runSection(run, layout, 0),
    ...spaced(remedyLines(finding.remedies ?? [], width, INDENT)),
    '',
  ];
}
