/** `lightcone check SYSTEM` runs one scenario on a real system, and judges the run. */
import { existsSync } from 'node:fs';
import type { System } from '../../clusters/adapters/index.ts';
import {
  type Attachment,
  checksFor,
  dropData,
  judgeRun,
  readScenarioFile,
  runOnSystem,
  type Stage,
  type SystemReport,
  systemReportHtml,
  systemReportJson,
  systemReportText,
} from '../../clusters/suites/index.ts';
import { parseBudget } from '../../verdicts/checkers/index.ts';
import { exitCodeOf, renderJunit } from '../../verdicts/report/index.ts';
import type { Scenario } from '../../verdicts/scenario/index.ts';
import { workloadNamed, workloads } from '../../verdicts/workloads/index.ts';
import { type Arguments, suggestion, usageError } from '../shell/arguments.ts';
import { parseTime, timeLeft } from '../shell/duration.ts';
import { refuseUnwritable, writeOutput } from '../shell/output-file.ts';
import { protocolNames } from '../shell/protocol-names.ts';
import { annotate, fitted, inColumns, summarise, verbatim, wrapped } from '../shell/report.ts';
import { rerunCommand } from '../shell/rerun.ts';
import type { Io } from '../shell/verb.ts';
import { attachmentOf, calmScenario, rerunOptions } from './attach.ts';
import { nemesisOf } from './own-network.ts';

const DEFAULT_TIME_MS = 20_000;
const DEFAULT_NODES = 3;
/** The budget of the checkers after Ctrl-C. */
const HASTE = { timeMs: 3000, bytes: 512 * 1024 * 1024, steps: Number.POSITIVE_INFINITY };

export function listScenarios(system: System, io: Io): number {
  const options = { nodes: DEFAULT_NODES, durationMs: DEFAULT_TIME_MS, seed: 1 };
  const rows = Object.entries(system.scenarios).map(([name, make]) => [name, make(options).about ?? ''] as const);
  io.out(wrapped(`${system.name}: ${system.about}`, '', io.width));
  if (rows.length > 0) io.out(inColumns(rows, io.width));
  return 0;
}

/** Throws LC_USAGE for an unknown scenario, and LC_SCENARIO for a file that is not a scenario. */
export async function scenarioOf(system: System, args: Arguments, seed: number): Promise<Scenario> {
  const name = args.text('scenario') ?? 'default';
  const time = args.text('time');
  const durationMs = time === undefined ? undefined : parseTime('time', time);
  const make = Object.hasOwn(system.scenarios, name) ? system.scenarios[name] : undefined;
  let scenario: Scenario;
  if (make !== undefined) {
    const [least, most] = system.capabilities.nodes;
    const attachment = attachmentOf(system, args, {});
    const nodes = attachment?.endpoints.length ?? args.integer('nodes') ?? Math.min(most, Math.max(least, DEFAULT_NODES));
    scenario = make({ nodes, durationMs: durationMs ?? DEFAULT_TIME_MS, seed });
    if (attachment !== undefined && !args.has('scenario')) scenario = calmScenario(scenario, attachment.allow);
  } else {
    if (!existsSync(name) && !/[\\/]|\.(ya?ml|json)$/.test(name)) {
      const names = Object.keys(system.scenarios);
      throw usageError(`${system.name} has no scenario ${JSON.stringify(name)}; ${suggestion(name, names)}`, { scenario: name });
    }
    scenario = forSystem(await readScenarioFile(name), system, name);
    if (args.has('nodes') && args.integer('nodes') !== scenario.nodes.length)
      throw usageError(`${name} names its ${scenario.nodes.length} nodes: leave --nodes out`);
    scenario = { ...scenario, seed, ...(durationMs === undefined ? {} : { durationMs }) };
  }
  const clients = args.integer('clients') ?? scenario.workload.clients;
  const rate = args.integer('rate');
  const kind = args.text('workload');
  const kinds = [...(system.workloads ?? []).map((own) => own.name), ...Object.keys(workloads)];
  if (kind !== undefined && !kinds.includes(kind))
    throw usageError(`--workload does not know ${JSON.stringify(kind)}; ${suggestion(kind, kinds)}`, { given: kind });
  const workload = {
    ...scenario.workload,
    clients,
    ...(rate === undefined ? {} : { ratePerSecond: rate }),
    ...(kind === undefined ? {} : { kind }),
  };
  // What the scenario checks is about its own workload.
  return kind === undefined || kind === scenario.workload.kind ? { ...scenario, workload } : { ...scenario, workload, checks: [] };
}

/** A scenario for a simulated protocol runs on any system. A scenario for another system is refused. */
function forSystem(scenario: Scenario, system: System, source: string): Scenario {
  if (scenario.target === system.name) return scenario;
  if (!protocolNames.includes(scenario.target))
    throw usageError(`${source} is a scenario for ${scenario.target}, not for ${system.name}`, { target: scenario.target });
  // Settings are the protocol's own (election time-outs of the simulator): the system has its own.
  const { settings: _settings, ...rest } = scenario;
  return { ...rest, target: system.name };
}

export function stageInWords({ stage, leftMs, operations }: Stage): string {
  const done = `${operations.toLocaleString('en-US')} operations`;
  switch (stage) {
    case 'start':
      return 'starting the system';
    case 'work':
      return `clients and faults: ${timeLeft(leftMs)} left, ${done}`;
    case 'heal':
      return `healing, and waiting until every node serves: ${done}`;
    case 'read':
      return `final questions: ${done}`;
    case 'stop':
      return 'stopping what was started';
    case 'check':
      return `checking ${done}`;
  }
}

export function rerunOf(name: string, args: Arguments, seed: number, attachment: Attachment | undefined): string {
  const repeated = ['scenario', 'time', 'nodes', 'clients', 'links', 'rate', 'workload', 'budget'];
  return rerunCommand(['check', name], {
    ...Object.fromEntries(repeated.map((option) => [option, args.text(option)])),
    'no-fence': args.has('no-fence'),
    seed,
    ...(attachment === undefined ? {} : rerunOptions(name, args, attachment.endpoints)),
  });
}

/** Runs and judges. The servers' data are deleted, unless a check found something or `--keep` is given. */
export async function runAndJudge(
  name: string,
  system: System,
  scenario: Scenario,
  args: Arguments,
  io: Io,
  tell: (stage: Stage) => void,
): Promise<SystemReport> {
  checksFor(scenario, workloadNamed(scenario.workload.kind, system.workloads), system);
  const budget = args.text('budget');
  const limits = budget === undefined ? undefined : parseBudget(budget);
  const signal = io.interruption;
  const attach = attachmentOf(system, args, io.environment);
  const run = await runOnSystem(system, scenario, {
    root: process.cwd(),
    signal,
    progress: tell,
    ...nemesisOf(args),
    ...(attach === undefined ? {} : { attach }),
  });
  tell({ stage: 'check', leftMs: 0, operations: run.trace.history.count });
  const chosen = signal.aborted ? HASTE : limits;
  const report = judgeRun(run, scenario, system, {
    rerun: rerunOf(name, args, scenario.seed, attach),
    nowMs: () => io.nowMs(),
    ...(chosen === undefined ? {} : { limits: chosen }),
  });
  const { directory } = run.facts;
  directory.file('report.json', systemReportJson(report));
  if (report.verdict === 'pass' && !args.has('keep'))
    dropData(
      directory,
      scenario.nodes.map((node) => node.name),
    );
  return report;
}

export async function checkOnce(name: string, system: System, args: Arguments, io: Io): Promise<number> {
  const files = { junit: args.text('junit'), html: args.text('html') };
  for (const path of Object.values(files)) refuseUnwritable(path);
  const fromFile = args.integer('seed');
  const scenario = await scenarioOf(system, args, fromFile ?? (await seedOf(args)));
  const report = await runAndJudge(name, system, scenario, args, io, (stage) => io.progress(stageInWords(stage)));
  const text = systemReportText(report);
  io.out(args.has('json') ? systemReportJson(report).trimEnd() : fitted(text, io.reportWidth));
  summarise(io, verbatim(text));
  for (const { check, result } of report.checks)
    if (result.verdict === 'violation') annotate(io, `${system.name}: ${check}`, result.anomalies[0]?.message ?? check);
  // Last: whatever becomes of the files, the verdict was said.
  if (files.junit !== undefined) writeOutput(files.junit, renderJunit(report));
  if (files.html !== undefined) writeOutput(files.html, systemReportHtml(report));
  return exitCodeOf(report.verdict, report.interrupted);
}

/** The seed in the scenario file, if the user gives none. */
async function seedOf(args: Arguments): Promise<number> {
  const name = args.text('scenario');
  return name !== undefined && existsSync(name) ? (await readScenarioFile(name)).seed : 1;
}
