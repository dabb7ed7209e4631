/** The options of `simulate`, grouped by what they apply to. */
import { allProgramFaults } from '../../services/definition/index.ts';
import { PROGRAM_SEEDS } from '../../services/simulated-runner/index.ts';
import { huntBudget } from '../../simulator/index.ts';
import { faultKinds } from '../../verdicts/scenario/index.ts';
import { acceptOption, pullRequestOptions, quickOption } from '../findings/search-options.ts';
import type { Option, OptionGroup } from '../shell/verb.ts';
import { COVERAGE_LIMIT_MS } from './program-options.ts';
import { DEFAULT_LIMIT_MS, LAST_SEED } from './seeds-asked.ts';

const programFaultsOption: Option = {
  name: 'faults',
  kind: 'text',
  value: 'KINDS',
  summary: `all (every kind that applies), none, or a list joined by commas: ${allProgramFaults.join(', ')}; default: the faults of the definition`,
};

const protocolFaultsOption: Option = {
  ...programFaultsOption,
  summary: `all (every kind that the protocol promises to survive), none, or a list joined by commas: ${faultKinds.join(', ')}; default: all`,
};

const ofOperations: readonly Option[] = [
  { ...quickOption, excludes: ['queue', 'scenario'] },
  { name: 'time', kind: 'text', value: 'TIME', excludes: ['scenario'], summary: 'limit of the whole command, with its start and remedies' },
  {
    name: 'only',
    kind: 'text',
    value: 'NAME',
    excludes: ['seed', 'seeds', 'shard'],
    summary: 'repeat one finding or item to review of the comparison with serial runs, or check its fix; runs no seeds',
  },
  acceptOption,
  {
    name: 'upgrade-from',
    kind: 'text',
    value: 'REF|FOLDER',
    summary: 'roll the working tree out over this previous release, a git ref or a folder',
  },
  {
    name: 'keep-going',
    kind: 'flag',
    summary: 'go on after a finding, and list all of them; default: on, unless the definition has `check` or --until is `violation`',
  },
  { name: 'no-keep-going', kind: 'flag', excludes: ['keep-going'], summary: 'stop at the first finding' },
  { name: 'no-remedies', kind: 'flag', summary: 'propose remedies without trying them' },
  { name: 'strict', kind: 'flag', summary: 'report what would be listed under "To review" as findings' },
];

const ofPrograms: readonly Option[] = [
  programFaultsOption,
  { name: 'verbose', kind: 'flag', summary: 'show the whole run of each finding, and the faults of a pass' },
  { name: 'junit', kind: 'text', value: 'FILE', summary: 'write JUnit XML, with a test case for each finding' },
  ...pullRequestOptions,
  {
    name: 'queue',
    kind: 'text',
    value: 'URL',
    excludes: ['parallel', 'scenario'],
    summary: 'let workers run the seeds and the comparison, e.g. nats://host:4222; see `lightcone help worker`',
  },
  { name: 'jitter', kind: 'flag', summary: 'run each seed twice, once slowed down, and compare the results' },
];

const ofProtocols: readonly Option[] = [
  { name: 'mutant', kind: 'text', value: 'ID', summary: 'add a known bug to the protocol; `list` shows the bugs' },
  {
    name: 'liars',
    kind: 'integer',
    value: 'N',
    min: 0,
    max: 15,
    summary: 'number of Byzantine servers; default: up to as many as the protocol tolerates',
  },
  { name: 'black-box', kind: 'flag', summary: "check only what clients see, not the protocol's invariants" },
  { name: 'explore', kind: 'flag', summary: 'search all runs of small clusters, then random ones; stops after --until, or 30s' },
];

const shared: readonly Option[] = [
  {
    name: 'until',
    kind: 'text',
    value: 'WHEN',
    summary: 'run for a time, e.g. 10m, until a `violation`, or until a program with `operations` is `covered`',
  },
  {
    name: 'seeds',
    kind: 'integer',
    value: 'N',
    min: 1,
    max: 1_000_000_000,
    summary: `number of seeds to run, from --seed or 1 upwards; default: with \`operations\`, until all is covered, for at most ${COVERAGE_LIMIT_MS / 60_000} minutes; otherwise as many as fit into ${DEFAULT_LIMIT_MS / 1000} s, at most ${huntBudget.seeds} (key-value programs: ${PROGRAM_SEEDS})`,
  },
  { name: 'seed', kind: 'integer', value: 'S', max: LAST_SEED, summary: 'first seed; the only one, unless --seeds or --until is given' },
  {
    name: 'nodes',
    kind: 'integer',
    value: 'N',
    min: 1,
    max: 15,
    summary:
      'number of instances of the first service, or of servers; default: as the definition says; for a protocol, chosen by each seed',
  },
  {
    name: 'parallel',
    kind: 'integer',
    value: 'K',
    min: 1,
    max: 256,
    summary: 'number of seeds or experiments at the same time; default: up to one for each core',
  },
  { name: 'shard', kind: 'text', value: 'I/N', summary: 'run the I-th of N equal parts of --seeds, e.g. 2/4, in one of N jobs of CI' },
  { name: 'save', kind: 'text', value: 'FILE', summary: 'write the shrunk failing run; --scenario repeats it' },
  { name: 'scenario', kind: 'text', value: 'FILE', summary: 'repeat a run from --save, or run a scenario (YAML or JSON) of a protocol' },
  { name: 'html', kind: 'text', value: 'FILE', summary: 'write the findings, the shrunk failing run or the scenario as an HTML page' },
  { name: 'json', kind: 'flag', summary: 'print the result as JSON' },
];

export const simulateOptions: readonly Option[] = [...ofOperations, ...ofPrograms, ...ofProtocols, ...shared];

export const simulateOptionGroups: readonly OptionGroup[] = [
  { heading: 'For services with `operations` or a recording', options: ofOperations },
  { heading: 'For all services', options: ofPrograms },
  { heading: 'For protocols', options: [protocolFaultsOption, ...ofProtocols] },
  { heading: 'For services and protocols', options: shared },
];
