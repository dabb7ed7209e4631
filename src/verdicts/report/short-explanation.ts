/** An explanation within a given number of lines: its headline, and the steps that matter most. */
import { type ExplainedStep, type Explanation, explanationLines } from './explanation.ts';
import { plural } from './report-text.ts';
import { cutTo, firstLines, wrap } from './wrap.ts';

const HEADLINE_LINES = 4;
const INDENT = '      ';

function weightOf({ kind, conflicts, failed, notes }: ExplainedStep): number {
  if (kind === 'crash') return 5;
  if (kind === 'fault') return 2;
  return (failed ? 4 : conflicts || kind === 'call' ? 3 : 0) + Math.min(1, notes.length);
}

function stepLines({ kind, actor, conflicts, text, result, code: [place] }: ExplainedStep, width: number): readonly string[] {
  const mark = actor === null ? (kind === 'crash' ? '!! ' : '~~ ') : `${actor.padEnd(2)}${conflicts ? '*' : ' '}`;
  const first = cutTo(`  ${mark} ${text}`, width);
  const at = place === undefined ? '' : `at ${place}`;
  if (result === null) return at === '' ? [first] : [first, INDENT + at];
  const answer = `-> ${result}`;
  if (first.length + answer.length < width) return [`${first} ${answer}`, ...(at === '' ? [] : [INDENT + at])];
  const both = `${INDENT}${answer}, ${at}`;
  return [first, ...(at !== '' && both.length <= width ? [both] : [cutTo(INDENT + answer, width), ...(at === '' ? [] : [INDENT + at])])];
}

export function shortExplanationLines(explanation: Explanation, width: number, most: number): readonly string[] {
  const whole = explanationLines(explanation, width);
  if (whole.length <= most) return whole;
  const { headline, actors, steps, leftOut } = explanation;
  const ranked = steps.toReversed().sort((a, b) => weightOf(b) - weightOf(a));
  const linesWith = (count: number): readonly string[] => {
    const shown = steps.filter((step) => ranked.indexOf(step) < count);
    const hidden = leftOut + steps.length - count;
    const footer = [
      ...(shown.some(({ conflicts }) => conflicts) ? ['* marks a conflict'] : []),
      ...(hidden === 0 ? [] : [`${plural(hidden, 'step')} left out`]),
    ];
    return [
      ...firstLines(wrap('', headline, '', width), HEADLINE_LINES, width),
      ...actors
        .filter(({ label }) => shown.some(({ actor }) => actor === label))
        .map(({ label, text, result }) => cutTo(`  ${label}: ${text}${result === null ? '' : ` -> ${result}`}`, width)),
      '',
      ...shown.flatMap((step) => stepLines(step, width)),
      ...(footer.length === 0 ? [] : [`  (${footer.join('; ')})`]),
    ];
  };
  let count = steps.length;
  while (count > 0 && linesWith(count).length > most) count--;
  return firstLines(linesWith(count), most, width);
}
