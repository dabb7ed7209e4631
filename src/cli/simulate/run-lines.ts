/** The simulated run of a finding as text: whole, or the parts that matter most within a number of lines. */
import type { SmallFailure } from '../../clusters/suites/index.ts';
import type { ExplainedFinding, ExplainedRun } from '../../services/simulated-runner/index.ts';
import { type Subject, storyOf } from '../../simulator/index.ts';
import { cutTo, firstLines, oneLine, shortExplanationLines, wrap } from '../../verdicts/report/index.ts';
import { recordOutput } from '../shell/supervision/handover.ts';
import type { Io } from '../shell/verb.ts';
import { shrunkInWords, tellSmall } from './simulate-report.ts';

const MOST = { faults: 3, operations: 6, logs: 2, message: 4 };
const FEWEST_DIAGRAM_LINES = 4;

/** The explanation says most about a program with `operations`. The contradiction of a key-value program is in its operations. */
function shortStory(subject: Subject, { replay }: SmallFailure, run: ExplainedRun, width: number, most: number): readonly string[] {
  const explanation = subject.model !== null && run.explanation?.kind === 'fault' ? null : run.explanation;
  const story = storyOf(subject, replay, run, { width: width - 2 });
  const section = (title: string, lines: readonly string[], count: number): readonly string[] => [
    ...(lines.length === 0 ? [] : [lines.length > count ? `${title} (the last ${count} of ${lines.length}):` : `${title}:`]),
    ...lines.slice(-count).map((line) => cutTo(`  ${oneLine(line)}`, width)),
  ];
  const lists = [
    ...(explanation?.kind === 'fault' ? [] : section('Faults', story.faults, MOST.faults)),
    ...(subject.model === null && explanation !== null ? [] : section('Operations', story.operations, MOST.operations)),
    ...section('Logs', story.logs ?? [], MOST.logs),
  ];
  const [message = ''] = (replay.violation?.message ?? '').split('\n');
  const end = firstLines(wrap('  => ', message, '  ', width), MOST.message, width);
  const room = most - lists.length - end.length;
  if (explanation !== null) return [...shortExplanationLines(explanation, width, room), ...lists, ...end];
  const [nodes = '', ...rows] = story.diagram.map((line) => `  ${line}`);
  return [...lists, ...(room < FEWEST_DIAGRAM_LINES ? [] : ['The last messages:', nodes, ...rows.slice(2 - room)]), ...end];
}

/** The explanation. A finding of a seed also has the story of its shrunk run. */
export function runLines(
  io: Io,
  subject: Subject,
  { finding, small, seconds, cutShort, run }: ExplainedFinding,
  most: number,
): readonly string[] {
  const isOfSeed = finding.origin === 'seed';
  const notes = [
    ...(isOfSeed && (run !== null || small.attempts > 0) ? [shrunkInWords(small, seconds)] : []),
    ...(cutShort === null ? [] : [cutShort]),
  ].flatMap((note) => wrap('', note, '', io.width));
  if (run === null) return notes;
  const room = most - notes.length;
  if (!isOfSeed) return [...notes, ...(run.explanation === null ? [] : shortExplanationLines(run.explanation, io.width, room))];
  const whole = recordOutput(io, (story) => tellSmall(story, subject, small, run)).flatMap(({ text }) => text.split('\n'));
  return [...notes, ...(whole.length <= room ? whole : shortStory(subject, small, run, io.width, room))];
}
