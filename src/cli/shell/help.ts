/** The help texts, generated from the definitions of the commands. */
import { exitCodes } from '../../base/core/index.ts';
import { inColumns, wrapped } from './report.ts';
import type { ListedVerb, Option, Verb } from './verb.ts';

export const PROGRAM = 'npx lightcone';

const FIRST_STEPS = [
  [`${PROGRAM} record`, 'records your clicks'],
  [`${PROGRAM} check lightcone/program.mjs`, 'finds races, and proposes fixes'],
] as const;

/** The first steps, shown by `lightcone` without arguments. */
export const nextCommands = (width: number): string =>
  [
    wrapped(
      'Lightcone finds races in your backend, and tests replicated systems under faults. Begin in the folder of your project:',
      '',
      width,
    ),
    '',
    inColumns([...FIRST_STEPS, [`${PROGRAM} --help`, 'lists all commands']], width),
  ].join('\n');

const exitText = [
  `${exitCodes.pass} pass`,
  `${exitCodes.violation} violation found`,
  `${exitCodes.badInput} wrong usage or bad input`,
  `${exitCodes.unknown} unknown (not enough was tested)`,
  `${exitCodes.thresholdMissed} threshold missed`,
  `${exitCodes.environment} something is missing on this machine`,
  `${exitCodes.interrupted} interrupted`,
].join(', ');

/** The commands under their headings, with one column width for all groups. */
function commandGroups(verbs: readonly ListedVerb[], width: number): string[] {
  const longest = Math.max(...verbs.map(({ name }) => name.length));
  return [...new Set(verbs.map(({ group }) => group))].flatMap((heading) => {
    const rows = verbs.filter(({ group }) => group === heading).map(({ name, summary }) => [name.padEnd(longest), summary] as const);
    return [`${heading}:`, inColumns(rows, width), ''];
  });
}

export const generalHelp = (verbs: readonly ListedVerb[], width: number): string =>
  [
    `Usage: ${PROGRAM} <command> [options]`,
    '',
    'Begin in the folder of your backend:',
    inColumns(FIRST_STEPS, width),
    '',
    ...commandGroups(verbs, width),
    wrapped(`Options and examples: ${PROGRAM} help COMMAND`, '', width),
    wrapped(`Exit codes: ${exitText}.`, '', width),
    'Every failure comes with the command that repeats its test.',
  ].join('\n');

function optionRow(option: Option): [string, string] {
  const { name, kind, value, choices, min, max, summary } = option;
  const bounds = kind === 'integer' && max !== undefined ? ` (${min ?? 0} to ${max})` : '';
  const listed = choices === undefined || choices.length > 8 ? '' : ` (${choices.join(', ')})`;
  const [what, preset = option.default] = summary.split('; default: ');
  const otherwise = preset === undefined ? '' : `; default: ${preset}`;
  return [`--${name}${kind === 'flag' ? '' : ` ${value ?? 'VALUE'}`}`, `${what}${bounds}${listed}${otherwise}`];
}

/** The options under their headings, with one column width for all groups. */
function optionLines({ options, optionGroups = [{ heading: 'Options', options }] }: Verb, width: number): string[] {
  const longest = Math.max(...options.map((option) => optionRow(option)[0].length));
  return optionGroups.flatMap((group, i) => {
    const rows = group.options.map(optionRow);
    if (i === optionGroups.length - 1) rows.push(['--help', 'show this text']);
    const aligned = rows.map(([usage, summary]) => [usage.padEnd(longest), summary] as const);
    return ['', wrapped(`${group.heading}:`, '', width), inColumns(aligned, width)];
  });
}

export function verbHelp(verb: Verb, width: number): string {
  const places = verb.positionals.map(
    ({ name, label = name, required, repeats }) => `${required ? `<${label}>` : `[${label}]`}${repeats === true ? '...' : ''}`,
  );
  const lines = [`Usage: ${[PROGRAM, verb.name, ...places, '[options]'].join(' ')}`, '', wrapped(verb.summary, '', width)];
  const arguments_ = verb.positionals.map(({ name, label = name, summary, choices }): [string, string] => [
    label,
    `${summary}${choices === undefined ? '' : `: ${choices.join(', ')}`}`,
  ]);
  if (arguments_.length > 0) lines.push('', inColumns(arguments_, width));
  lines.push(...optionLines(verb, width));
  if (verb.examples.length > 0)
    lines.push(
      '',
      'Examples:',
      inColumns(
        verb.examples.map(([command, what]) => [`${PROGRAM} ${command}`, what]),
        width,
      ),
    );
  return lines.join('\n');
}
