/** Reference pages made from the verbs of the command line and from the systems that come along. */
import { loaded, verbHelp, verbs } from '../src/cli/index.ts';
import { definiteCodes, type System, systems } from '../src/clusters/adapters/index.ts';
import { rulesWith, runbookText } from '../src/production/watch/index.ts';

const everyVerb = await Promise.all(verbs.map(loaded));

type Verb = (typeof everyVerb)[number];
type Option = Verb['options'][number];

const optionsOf = ({ options, optionGroups }: Verb): readonly Option[] => optionGroups?.flatMap((group) => group.options) ?? options;
const helpOf = ({ name, summary, min, max, choices, default: preset }: Option): string =>
  JSON.stringify([name, summary, min, max, choices, preset]);

/** Refers to the first command that has the same option, unless the option has several meanings there, or a short explanation. */
function explainedOnce(option: Option, verb: Verb): Option {
  const first = everyVerb.find((other) => optionsOf(other).some((each) => helpOf(each) === helpOf(option)));
  if (first === undefined || first === verb || option.summary.split(' ').length <= 5) return option;
  const { name, kind, value = 'VALUE' } = option;
  if (optionsOf(first).filter((each) => each.name === name).length > 1) return option;
  return { name, kind, value, summary: `as for \`${first.name}\`` };
}

/** The help of a command, without its examples. */
function commandText(verb: Verb): string {
  const { optionGroups = [{ heading: 'Options', options: verb.options }] } = verb;
  const groups = optionGroups.map(({ heading, options }) => ({ heading, options: options.map((option) => explainedOnce(option, verb)) }));
  return verbHelp({ ...verb, optionGroups: groups, examples: [] }, 120).replace(/\n {2}--help .*/, '');
}

export function commandsPage(): string {
  return [
    '# Commands',
    '',
    'The arguments and options of each command. `lightcone help COMMAND` prints them with examples, and so does `--help` after a command.',
    'A guide says [when to use `simulate`, `check` or `validate`](../guides/choosing.md). `npm run docs` generates this page from `src/cli`.',
    '',
    ...everyVerb.flatMap((verb) => [`## lightcone ${verb.name}`, '', '```text', commandText(verb), '```', '']),
  ].join('\n');
}

/** Groups the names that have the same value: a system promises the same for many workloads. */
function byValue(entries: { readonly [name: string]: string }): (readonly [value: string, names: readonly string[]])[] {
  const by = new Map<string, string[]>();
  for (const [name, value] of Object.entries(entries)) by.set(value, [...(by.get(value) ?? []), name]);
  return [...by];
}

const quoted = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(', ');

function systemPart({ name, about, requires, capabilities, scenarios }: System): string[] {
  const [least, most] = capabilities.nodes;
  const programs = requires.map(({ binary }) => binary);
  const codes = Object.keys(Object.entries(definiteCodes).find(([system]) => system === name)?.[1] ?? {});
  return [
    `## ${name}`,
    '',
    `${about[0]?.toUpperCase()}${about.slice(1)}. It runs on ${least} to ${most} nodes${programs.length === 0 ? '' : `, and needs ${quoted(programs)}`}.`,
    '',
    `* Faults: ${capabilities.faults.join(', ')}.`,
    `* Scenarios: ${quoted(Object.keys(scenarios))}.`,
    ...(codes.length === 0 ? [] : [`* Errors that count as failed: ${quoted(codes)}.`]),
    '',
    '| promise | workloads |',
    '|---|---|',
    ...byValue(capabilities.workloads).map(([promise, workloads]) => `| ${promise} | ${workloads.join(', ')} |`),
    '',
  ];
}

export function systemsPage(): string {
  return [
    '# Systems',
    '',
    'The systems that `lightcone check SYSTEM` can start, break and check. [Measured behaviour](../testing/real-systems.md) shows results, and [disks and clocks](disk-and-clock-faults.md) what those faults need.',
    '`lightcone check SYSTEM --scenario list` describes the scenarios, and `lightcone doctor` says how to install the servers.',
    '`npm run docs` generates this page from `src/clusters/adapters`.',
    '',
    'A server may return an error although it has written the update. An update therefore counts as failed only if the source code of the',
    'server proves that it did not happen. The adapters cite that proof for each code below. With any other code the outcome is unknown.',
    '',
    ...Object.values(systems).flatMap(systemPart),
  ].join('\n');
}

export function alertsPage(): string {
  // Rules of one name share a page.
  const texts = new Set(rulesWith([]).map((rule) => runbookText(rule) ?? ''));
  return [
    '# Alerts',
    '',
    'What each alert of `lightcone watch` means, and what to do. The watch itself shows these pages at `/alerts/NAME`',
    '(`--http`). `npm run docs` generates this page from `src/production/watch/alerts`.',
    '',
    ...[...texts].flatMap((text) => [text, '']),
  ].join('\n');
}
