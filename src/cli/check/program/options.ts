/** The options of `check` for a program with `operations`, and what they ask of the search. */
import { allProgramFaults, type ProgramFault } from '../../../services/definition/index.ts';
import { PROGRAM_ABILITIES, REAL_TIME_ABILITIES, SKIPPED_TIME_ABILITIES } from '../../../services/experiments/index.ts';
import { faultsAskedBy } from '../../../services/faults/index.ts';
import type { RealDatabase } from '../../../services/real-runner/index.ts';
import { acceptOption, databaseOption, faultsAsked, pullRequestOptions, quickOption, untilMs } from '../../findings/search-options.ts';
import { type Arguments, usageError } from '../../shell/arguments.ts';
import { parseTime } from '../../shell/duration.ts';
import { type Command, commandLine } from '../../shell/rerun.ts';
import type { Option } from '../../shell/verb.ts';

export const DEFAULT_LIMIT_MS = 30 * 60_000;
const MOST_INSTANCES = 15;
const ABILITIES = [...REAL_TIME_ABILITIES, ...SKIPPED_TIME_ABILITIES, ...PROGRAM_ABILITIES];

export const programOptions: readonly Option[] = [
  quickOption,
  {
    name: 'faults',
    kind: 'text',
    value: 'KINDS',
    summary: 'all, none, or a list such as kill,delay,deploy; default: the faults of the definition',
  },
  {
    name: 'until',
    kind: 'text',
    value: 'WHEN',
    excludes: ['time'],
    summary: `stop after a time, e.g. 10m, at a \`violation\`, or when all is \`covered\`; default: ${DEFAULT_LIMIT_MS / 60_000}m`,
  },
  { name: 'keep-going', kind: 'flag', summary: 'go on after a finding, and list all of them; default: on, unless --until is `violation`' },
  { name: 'no-keep-going', kind: 'flag', excludes: ['keep-going'], summary: 'stop at the first finding' },
  { name: 'no-remedies', kind: 'flag', summary: 'propose remedies without trying them' },
  { name: 'strict', kind: 'flag', summary: 'report what would be listed under "To review" as findings' },
  { name: 'only', kind: 'text', value: 'NAME', summary: 'repeat one finding or item to review, or check its fix' },
  acceptOption,
  { name: 'verbose', kind: 'flag', summary: 'show the whole timeline of each finding' },
  databaseOption,
  {
    name: 'no-fence',
    kind: 'flag',
    summary: 'run without namespaces, so that the services can reach your real servers and files; also for key-value programs',
  },
  { name: 'no-skip-time', kind: 'flag', summary: 'wait in real time, and leave stalls, timeouts and periodic work out' },
  ...pullRequestOptions,
];

/** Options of systems that a program with `operations` takes too, with the meaning that they have there. */
export const reinterpretedOptions: readonly Option[] = [
  {
    name: 'time',
    kind: 'text',
    value: 'TIME',
    summary: 'limit of the whole command, with its start and remedies; the same as --until TIME',
  },
  {
    name: 'nodes',
    kind: 'integer',
    value: 'N',
    min: 1,
    max: MOST_INSTANCES,
    summary: 'number of instances of the first service; default: as the definition says, or 2',
  },
  { name: 'parallel', kind: 'integer', value: 'K', min: 1, max: 64, summary: 'number of workers; default: up to 4 in a long search' },
];

const SHARED_OPTIONS = [...reinterpretedOptions.map(({ name }) => name), 'json', 'junit', 'html'];

/** Throws LC_USAGE. `name` is a system, or a key-value program, which takes only `--no-fence`. */
export function refuseProgramOptions(args: Arguments, name: string, isKeyValueProgram: boolean): void {
  const option = programOptions.find((each) => args.has(each.name) && !(isKeyValueProgram && each.name === 'no-fence'))?.name;
  if (option !== undefined) throw usageError(`--${option} is for programs with \`operations\`, not for ${name}: leave it out`, { option });
}

/** Throws LC_USAGE for any of `all` that is given and means nothing to a program with `operations`. */
export function refuseOtherOptions(args: Arguments, all: readonly Option[], file: string): void {
  const option = all.find(
    (each) => args.has(each.name) && !programOptions.some(({ name }) => name === each.name) && !SHARED_OPTIONS.includes(each.name),
  )?.name;
  if (option !== undefined) throw usageError(`--${option} does not apply to ${file}, which has \`operations\`: leave it out`, { option });
  const nodes = args.integer('nodes') ?? 1;
  if (nodes > MOST_INSTANCES) throw usageError(`--nodes takes a number from 1 to ${MOST_INSTANCES} for a program, not ${nodes}`, { nodes });
}

export interface SearchAsked {
  readonly interruptions: readonly string[];
  /** The faults that real processes cannot have, as lines of the report. */
  readonly notTested: readonly string[];
  readonly generalLimits: readonly string[];
  readonly keepGoing: boolean;
  readonly limitMs: number;
}

function limitAsked(args: Arguments): number {
  const [time, until] = [args.text('time'), args.text('until')];
  if (time !== undefined) return parseTime('time', time);
  if (until === undefined) return DEFAULT_LIMIT_MS;
  return until === 'covered' ? Number.POSITIVE_INFINITY : untilMs(until);
}

/** `defined`: the `faults` of the definition, if it names any. Throws LC_USAGE. */
export function searchAsked(
  args: Arguments,
  defined: readonly ProgramFault[] | undefined,
  databases: readonly RealDatabase[] = [],
): SearchAsked {
  const abilities = databases.some(({ replica }) => replica !== undefined) ? [...ABILITIES, 'lag' as const] : ABILITIES;
  const faults = args.has('faults') ? faultsAsked(args.text('faults'), allProgramFaults) : defined;
  // `partition` enables stalls on real processes, but only `simulate` tests an actual partition.
  const isSimulated = (kind: ProgramFault): boolean => kind === 'partition' || faultsAskedBy([kind], abilities).length === 0;
  const simulated = faults?.filter(isSimulated).join(', ') ?? '';
  return {
    interruptions: faultsAskedBy(faults ?? allProgramFaults, abilities),
    notTested: simulated === '' ? [] : [`faults that only \`simulate\` has: ${simulated}`],
    generalLimits: faults === undefined ? ['SQL and MongoDB timeouts, partitions, failovers and wrong clocks'] : [],
    keepGoing: args.has('keep-going') || (args.text('until') !== 'violation' && !args.has('no-keep-going')),
    limitMs: limitAsked(args),
  };
}

const withoutPassword = (url: string): string =>
  url.replace(/^([^:]+:\/\/[^:/@]*):.*@/s, '$1:PASSWORD@').replace(/([?&]\w*(password|pwd|token)=)[^&]*/gi, '$1PASSWORD');

/** The command with these options, and with those that decide how each run goes. */
export const checkCommand = (file: string, args: Arguments, options: Command['options']): Command => ({
  words: ['check', file],
  options: {
    database: args.texts('database').map(withoutPassword),
    ...options,
    accept: options.only === undefined ? undefined : args.texts('accept'),
    nodes: args.integer('nodes'),
    faults: args.text('faults'),
    strict: args.has('strict'),
    'no-fence': args.has('no-fence'),
    'no-skip-time': args.has('no-skip-time'),
  },
});

export const commandWith = (file: string, args: Arguments, options: Command['options']): string =>
  commandLine(checkCommand(file, args, options));
