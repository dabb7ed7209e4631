/** `lightcone check` finds races in a service on real processes, or checks whether a real system or a recorded history keeps its promise. */
import { hasOwnOperations, isProgram } from '../../services/definition/index.ts';
import { isolationLevels, modelCheckers, models } from '../../verdicts/checkers/index.ts';
import { timeUnits, traceFormats } from '../../verdicts/trace/index.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { listed } from '../shell/listed.ts';
import { isModule } from '../shell/user-module.ts';
import type { Io, Option, Verb } from '../shell/verb.ts';
import { attachOptions } from './attach.ts';
import { campaignOptions, isCampaign } from './campaign-options.ts';
import { checkCampaign } from './check-campaign.ts';
import { checkRecorded } from './check-history.ts';
import { checkOnce, listScenarios } from './check-system.ts';
import { importGuarded } from './import-guard.ts';
import { inLoopbackNetwork, inOwnNetwork, needsOwnNetwork } from './own-network.ts';
import { programOptions, refuseProgramOptions, reinterpretedOptions } from './program/options.ts';
import { isHistory, systemIn, systemOf, systemsInWords } from './system-module.ts';

const ofRun: readonly Option[] = [
  { name: 'scenario', kind: 'text', value: 'NAME|FILE', summary: 'a scenario of the system, or a YAML file; `list` shows the scenarios' },
  {
    name: 'time',
    kind: 'text',
    value: 'TIME',
    summary: 'how long the clients work, e.g. 5m; default: 20s, or the time in the scenario file',
  },
  {
    name: 'nodes',
    kind: 'integer',
    value: 'N',
    min: 1,
    max: 64,
    summary: 'size of the cluster; default: 3',
  },
  { name: 'seed', kind: 'integer', value: 'N', summary: 'determines the operations and their times; default: 1' },
  { name: 'clients', kind: 'integer', value: 'N', min: 1, max: 10_000, summary: 'number of concurrent clients' },
  { name: 'rate', kind: 'integer', value: 'N', min: 1, summary: 'operations per second, all clients together' },
  { name: 'workload', kind: 'text', value: 'KIND', summary: 'the kind of operations, e.g. register, bank or list-append' },
  { name: 'keep', kind: 'flag', summary: "keep the servers' data after a run that passes; logs and trace are always kept" },
  {
    name: 'links',
    kind: 'choice',
    value: 'ENGINE',
    choices: ['proxy', 'namespaces'],
    summary: 'how nodes are connected: through TCP proxies, or in network namespaces (needs Linux and nftables; partitions and loss only)',
    default: 'proxy',
  },
];

const ofSystem: readonly Option[] = [...ofRun, ...campaignOptions, ...attachOptions, ...programOptions];

const ofHistory: readonly Option[] = [
  { name: 'history', kind: 'text', value: 'FILE', summary: 'check the recorded history in FILE; - reads standard input' },
  {
    name: 'format',
    kind: 'choice',
    value: 'FORMAT',
    choices: traceFormats,
    summary: 'format of the history; default: detected from the content',
  },
  { name: 'keyed', kind: 'flag', summary: 'the values of a Jepsen history are [key value] pairs; default: detected from the first reads' },
  {
    name: 'time-unit',
    kind: 'choice',
    value: 'UNIT',
    choices: timeUnits,
    summary: 'unit of the times, if the history does not name it; default: ns',
  },
  {
    name: 'failed-cas-compared',
    kind: 'flag',
    summary: 'a compare-and-set that failed without an error read a different value; default: it says nothing about the value',
  },
  {
    name: 'model',
    kind: 'choice',
    value: 'MODEL',
    choices: [...Object.keys(models), ...Object.keys(modelCheckers)],
    summary: 'the data type that the operations are checked against; default: detected from the history',
  },
  {
    name: 'level',
    kind: 'choice',
    value: 'LEVEL',
    choices: isolationLevels,
    summary: 'the isolation level that transactions must keep; default: strict-serializable',
  },
  { name: 'negative-balances', kind: 'flag', summary: 'allow accounts of the bank workload to be overdrawn' },
  { name: 'initial', kind: 'text', value: 'JSON', summary: 'initial value of every key; default: the value in the history, or null' },
];

const budgetOption: Option = {
  name: 'budget',
  kind: 'text',
  value: 'LIMITS',
  default: '30s,512MiB',
  summary: 'limits of the checker: time, memory, steps=N, joined by commas, e.g. 5m,4GB',
};

const ofReport: readonly Option[] = [
  { name: 'json', kind: 'flag', summary: 'print the report as JSON' },
  { name: 'junit', kind: 'text', value: 'FILE', summary: 'write a JUnit report to a new file; not with --runs' },
  { name: 'html', kind: 'text', value: 'FILE', summary: 'write an HTML report to a new file; not with --runs' },
];

export const check: Verb = {
  ...listed.check,
  positionals: [
    {
      name: 'system',
      label: 'program|system|history',
      required: false,
      summary:
        'the file that defines your service (lightcone/program.mjs); a system: etcd, redis-sentinel, postgres, zookeeper, nats, rabbitmq, lightcone, or a file with your own; or a recorded history',
    },
  ],
  options: [
    ...ofSystem.map((option) => ({ ...option, excludes: [...(option.excludes ?? []), ...ofHistory.map(({ name }) => name)] })),
    ...ofHistory,
    budgetOption,
    ...ofReport,
  ],
  optionGroups: [
    { heading: 'For services with `operations` or a recording', options: [...programOptions, ...reinterpretedOptions] },
    { heading: 'For systems and key-value programs', options: ofRun },
    { heading: 'For many runs of a system', options: campaignOptions },
    { heading: 'For a system that is already running', options: attachOptions },
    { heading: 'For histories', options: ofHistory },
    { heading: 'For systems and histories', options: [budgetOption] },
    { heading: 'For all', options: ofReport },
  ],
  examples: [
    ['check lightcone/program.mjs', 'finds races in your backend; `lightcone record` or `lightcone init program` writes the file'],
    ['check lightcone/program.mjs --only race:pay+pay:orders', 'checks your fix of the finding with that name'],
    ['check lightcone/program.mjs --database postgres://me@localhost', 'uses a temporary database on your server'],
    ['check etcd --time 20s', 'tests three etcd nodes in two partitions'],
    ['check ./my-system.ts --scenario list', 'lists the scenarios of your own system; `lightcone init` writes an example'],
    ['check etcd --runs 20 --parallel 2', 'runs 20 tests, each with its own seed and faults, and shrinks those that fail'],
    ['check etcd --attach 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379', 'tests a running cluster without any faults'],
    ['check history.edn', 'checks a Jepsen history'],
    ['check --history history.edn --model list-append --level serializable', 'checks transactions at an isolation level'],
    ['check --history trace.jsonl --budget 5m,4GB --junit report.xml', 'allows more time and memory, and writes a report for CI'],
  ],
  run,
};

async function run(args: Arguments, io: Io): Promise<number> {
  const [name] = args.positionals;
  const history = args.text('history');
  if (history !== undefined && name !== undefined) throw usageError('a system and --history do not go together: leave one out');
  if (history !== undefined) return checkRecorded(history, args, io);
  if (name === undefined)
    throw usageError(
      `check needs a program (\`lightcone record\` writes lightcone/program.mjs), a system (${systemsInWords()}), or a recorded history (a file)`,
    );
  if (isHistory(name)) {
    const option = ofSystem.find((one) => one.default === undefined && args.has(one.name));
    if (option !== undefined) throw usageError(`--${option.name} is for systems; ${name} is read as a recorded history`);
    return checkRecorded(name, args, io);
  }
  const exported = isModule(name) ? await importGuarded(name, hasOwnOperations) : undefined;
  if (hasOwnOperations(exported)) return (await import('./program/check-operations.ts')).checkOperations(name, exported, check, args, io);
  refuseProgramOptions(args, name, isProgram(exported));
  const system = isModule(name) ? systemIn(exported, name) : await systemOf(name);
  if (args.text('scenario') === 'list') return listScenarios(system, io);
  const innerExit = isProgram(exported) ? await inLoopbackNetwork(args, io) : null;
  if (innerExit !== null) return innerExit;
  if (isCampaign(args)) return checkCampaign(name, system, args, io);
  if (needsOwnNetwork(args)) return inOwnNetwork(args, io);
  return checkOnce(name, system, args, io);
}
