/** `lightcone validate` runs the validation suite on a simulated protocol or program, a real system, or a running cluster. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { isSystem, openTarget } from '../../api/validator/index.ts';
import { groupBy, LightconeError } from '../../base/core/index.ts';
import { systems } from '../../clusters/adapters/index.ts';
import {
  hideSecrets,
  type OpenTarget,
  type TestResult,
  type ValidationReport,
  validate,
  validationDocument,
  validationExit,
  validationJson,
} from '../../clusters/suites/index.ts';
import { isExercise } from '../../protocols/exercises/index.ts';
import { renderJunit } from '../../verdicts/report/index.ts';
import { htmlReport } from '../../verdicts/report/node/index.ts';
import { asSystem } from '../check/system-module.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { listed } from '../shell/listed.ts';
import { refuseUnwritable, writeOutput } from '../shell/output-file.ts';
import { annotate, wrapped } from '../shell/report.ts';
import { rerunCommand } from '../shell/rerun.ts';
import { defaultExportOf, isModule } from '../shell/user-module.ts';
import type { Io, Verb } from '../shell/verb.ts';
import { protocolNamed, protocolNames } from '../simulate/protocols.ts';
import { validationPage } from './validate-page.ts';
import { resultInWords, skippedInWords, summaryInWords, titleOf } from './validate-words.ts';

const PROGRESS_MS = 500;
const TESTS = 7;

/** Prints a summary, then each test. Tests that do not apply come last, grouped by their reason. */
function show(io: Io, protocol: string, results: readonly TestResult[]): void {
  io.out(`\n${wrapped(summaryInWords(protocol, results), '', io.width)}\n`);
  for (const result of results) if (result.verdict !== 'SKIP') io.out(resultInWords(result, io.width));
  const skipped = results.filter(({ verdict }) => verdict === 'SKIP');
  const byReason = groupBy(skipped, ({ reason }) => reason ?? 'it does not apply');
  for (const [reason, group] of byReason) io.out(skippedInWords(group, reason, io.width));
}

/** The definition that a name or file stands for. */
async function definitionOf(name: string): Promise<unknown> {
  if (!isModule(name)) return protocolNames.includes(name) ? protocolNamed(name) : name;
  if (name.includes('://'))
    throw usageError('validate takes no address: describe the cluster in a file that exports { nodes, write, read }');
  const exported = await defaultExportOf(name);
  if (isExercise(exported)) throw usageError(`${name} is an exercise: grade it with \`${rerunCommand(['simulate', name], {})}\``);
  return typeof exported === 'object' && exported !== null && isSystem(exported) ? asSystem(exported, name) : exported;
}

interface Suite {
  readonly report: ValidationReport;
  readonly durationsMs: readonly number[];
}

/** Runs the tests and closes the target. The progress goes on meanwhile, because a silent command is ended soon after Ctrl-C. */
async function runSuite(target: OpenTarget, args: Arguments, io: Io, seed: number, rerun: string): Promise<Suite> {
  const durationsMs: number[] = [];
  let [doing, beganMs] = ['', io.nowMs()];
  const ticking = setInterval(() => io.progress(io.signal.aborted ? 'healing, and stopping what was started' : doing), PROGRESS_MS);
  const sofar = (): string => `${durationsMs.length} of ${TESTS} tests done; again: ${rerun}`;
  try {
    const report = await validate(target, {
      seed,
      rerun,
      byzantine: args.integer('byzantine') ?? Math.max(1, target.profile?.liars ?? 0),
      consistencySlaMs: args.integer('sla') ?? 500,
      linearizability: { operations: args.integer('operations') ?? 1000, processes: args.integer('processes') ?? 16 },
      onProgress(test, finished, of) {
        doing = `test ${durationsMs.length + 1} of ${TESTS}: ${titleOf(test)}${of > 1 ? `, ${finished} of ${of}` : ''}`;
        io.progress(doing);
        io.breathe(sofar);
      },
      onResult() {
        durationsMs.push(io.nowMs() - beganMs);
        beganMs = io.nowMs();
      },
    });
    return { report, durationsMs };
  } catch (error) {
    if (error instanceof LightconeError && error.code === 'LC_INTERRUPTED') io.breathe(sofar);
    throw error;
  } finally {
    await target.close().finally(() => clearInterval(ticking));
  }
}

/** An error that the user's file leaves uncaught, such as an `error` event of a client, must not end the command before the heal. */
async function surviving<T>(name: string, target: OpenTarget, stop: AbortController, work: () => Promise<T>): Promise<T> {
  const caught = (error: unknown): void => stop.abort(error ?? 'undefined');
  process.on('uncaughtException', caught);
  try {
    return await work();
  } catch (error) {
    if (!stop.signal.aborted || !(error instanceof LightconeError) || error.code !== 'LC_INTERRUPTED') throw error;
    const said = (target.withoutSecrets ?? hideSecrets)(String(stop.signal.reason)).split('\n')[0];
    throw new LightconeError('LC_ENVIRONMENT', `${name} left an error uncaught, so the tests were stopped: ${said}`);
  } finally {
    if (!stop.signal.aborted) process.removeListener('uncaughtException', caught);
  }
}

/** A run in real time cannot be repeated exactly, so its report is written even without `--html`. */
function htmlPathOf(target: OpenTarget, args: Arguments, { results }: ValidationReport): string | undefined {
  if (args.has('html') || target.virtualTime || results.every(({ verdict }) => verdict === 'SKIP')) return args.text('html');
  const stamp = new Date().toISOString().replace(/[-:]/g, '').replace('T', '-').slice(0, 15);
  const folder = target.facts().logs ?? resolve('.lightcone', 'runs', `${stamp}-validate-${process.pid}`);
  mkdirSync(folder, { recursive: true });
  if (!existsSync('.lightcone/.gitignore')) writeFileSync('.lightcone/.gitignore', '*\n');
  return join(folder, 'report.html');
}

function writeReports(target: OpenTarget, args: Arguments, io: Io, { report, durationsMs }: Suite): void {
  const document = validationDocument(report, target.facts(), durationsMs);
  const junit = args.text('junit');
  const rest = { source: report.target, format: 'lightcone', model: null, bytes: 0, readMs: 0, interrupted: false } as const;
  if (junit !== undefined) writeOutput(junit, renderJunit({ ...document, ...rest }));
  const html = htmlPathOf(target, args, report);
  if (html === undefined) return;
  writeOutput(html, htmlReport(validationPage(document, target.scenarioTarget, report.results)));
  (args.has('json') ? io.err : io.out)(`Report: ${html}`);
}

async function run(args: Arguments, io: Io): Promise<number> {
  const [given] = args.positionals;
  if (given !== undefined && args.has('protocol')) throw usageError(`${given} and --protocol both name a target: leave one out`);
  const name = given ?? args.text('protocol') ?? 'raft';
  for (const file of ['html', 'junit']) refuseUnwritable(args.text(file));
  const [seed, json, stop] = [args.integer('seed') ?? 1, args.has('json'), new AbortController()];
  const target = await openTarget(await definitionOf(name), {
    nodes: args.integer('nodes'),
    seed,
    root: process.cwd(),
    signal: AbortSignal.any([io.interruption, stop.signal]),
    source: `the default export of ${name}`,
    file: resolve(name),
  });
  const asked = Object.fromEntries(['byzantine', 'operations', 'processes', 'sla'].map((option) => [option, args.integer(option)]));
  const rerun = rerunCommand(['validate', name], {
    nodes: isModule(name) ? args.integer('nodes') : target.nodes.length,
    seed,
    ...asked,
    json,
  });
  const startMs = io.nowMs();
  if (!json)
    io.out(`Validating ${target.name}, seed ${seed}; ${target.virtualTime ? 'times are virtual' : 'this can take a few minutes'}.`);
  const work = (): Promise<Suite> => runSuite(target, args, io, seed, rerun);
  const suite = await (isModule(name) && !target.virtualTime ? surviving(name, target, stop, work) : work());
  const { results } = suite.report;
  for (const result of results) if (result.verdict === 'FAIL') annotate(io, titleOf(result.test), result.reason ?? 'failed');
  if (json) io.out(JSON.stringify(validationJson(suite.report), null, 2));
  else {
    show(io, target.scenarioTarget, results);
    if (suite.report.engines !== undefined) io.out(`Databases: ${Object.values(suite.report.engines).join(', ')}`);
    for (const limit of suite.report.notTested ?? []) io.out(wrapped(`Not tested: ${limit}`, '', io.width));
    const count = (verdict: string): number => results.filter((result) => result.verdict === verdict).length;
    const sums = ['PASS', 'FAIL', 'UNKNOWN', 'SKIP'].map((verdict) => `${count(verdict)} ${verdict}`).join(', ');
    io.out(`\n${sums} in ${((io.nowMs() - startMs) / 1000).toFixed(1)} s.\nSeed ${seed}; again: ${rerun}`);
  }
  writeReports(target, args, io, suite);
  return validationExit(suite.report);
}

export const validateVerb: Verb = {
  ...listed.validate,
  positionals: [
    {
      name: 'target',
      required: false,
      choices: [...Object.keys(systems), ...protocolNames],
      orModule: true,
      summary: 'a system, a protocol (raft if left out), or the file of your cluster, system, program or protocol',
    },
  ],
  options: [
    { name: 'protocol', kind: 'text', value: 'NAME', summary: 'another way to name a protocol as the target' },
    { name: 'nodes', kind: 'integer', value: 'N', min: 1, max: 15, summary: 'number of servers', default: '5' },
    {
      name: 'byzantine',
      kind: 'integer',
      value: 'F',
      min: 1,
      max: 5,
      summary: 'number of Byzantine nodes in the Byzantine tests',
      default: 'as many as the protocol tolerates',
    },
    {
      name: 'operations',
      kind: 'integer',
      value: 'N',
      min: 50,
      max: 100_000,
      summary: 'number of operations in the linearizability test',
      default: '1000',
    },
    {
      name: 'processes',
      kind: 'integer',
      value: 'N',
      min: 5,
      max: 64,
      summary: 'number of clients in the linearizability test',
      default: '16',
    },
    { name: 'sla', kind: 'integer', value: 'MS', max: 3_600_000, summary: 'time in which every node must return a write', default: '500' },
    { name: 'seed', kind: 'integer', value: 'S', max: 4_294_967_295, summary: 'seed of all random choices', default: '1' },
    { name: 'html', kind: 'text', value: 'FILE', summary: 'write the HTML report here; default: in .lightcone/runs, for real servers' },
    { name: 'junit', kind: 'text', value: 'FILE', summary: 'write the verdicts as JUnit XML' },
    { name: 'json', kind: 'flag', summary: 'print the report as JSON' },
  ],
  examples: [
    ['validate', 'tests Raft on five nodes'],
    ['validate etcd', 'starts five etcd members, tests them and writes an HTML report'],
    ['validate ./my-cluster.ts', 'tests a running cluster through your functions { nodes, write, read }'],
    ['validate pbft --nodes 4 --byzantine 1', 'tests PBFT with one Byzantine node of four'],
    ['validate --nodes 3 --operations 50', 'tests a smaller cluster for a shorter time'],
    ['validate --seed 7 --json', 'prints the report for other programs'],
  ],
  run,
};
