/**
 * `lightcone simulate` checks whether a protocol holds under faults, by many seeds, one seed, a scenario, or an
 * exploration.
 */

import { exitCodes } from '../../base/core/index.ts';
import { failureDocument, makeSmall } from '../../clusters/suites/index.ts';
import { isExercise } from '../../protocols/exercises/index.ts';
import { allProgramFaults, isProgram } from '../../services/definition/index.ts';
import { PROGRAM_SEEDS, startReadLog, tooFewSeeds } from '../../services/simulated-runner/index.ts';
import {
  type CampaignResult,
  concludeCampaign,
  type Failure,
  huntBudget,
  isProtocol,
  namesFaults,
  simulate,
} from '../../simulator/index.ts';
import { htmlReport } from '../../verdicts/report/node/index.ts';
import { type FaultKind, faultKinds } from '../../verdicts/scenario/index.ts';
import { faultsAsked, untilMs } from '../findings/search-options.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { PROGRAM } from '../shell/help.ts';
import { listed } from '../shell/listed.ts';
import { refuseUnwritable, writeOutput } from '../shell/output-file.ts';
import { protocolNames } from '../shell/protocol-names.ts';
import { annotate, counted, inColumns, wrapped } from '../shell/report.ts';
import { rerunCommand } from '../shell/rerun.ts';
import { noteViolation } from '../shell/supervision/pulses.ts';
import { defaultExportOf, isModule } from '../shell/user-module.ts';
import type { Io, Verb } from '../shell/verb.ts';
import { refuseOptionsOfOperations } from './program-options.ts';
import { searchProtocol } from './protocol-threads.ts';
import type { CalledProtocol } from './protocols.ts';
import { seedsAsked } from './seeds-asked.ts';
import { exerciseOptions, simulateExercise } from './simulate-exercise.ts';
import { exploreProtocolOnce } from './simulate-explore.ts';
import { simulateOptionGroups, simulateOptions } from './simulate-options.ts';
import { simulateProgram } from './simulate-program.ts';
import { announceSearch, failureJson, reportSearched, saveFailure, showFailure } from './simulate-report.ts';

const DEFAULT_SEEDS = huntBudget.seeds;

function listMutants(protocol: CalledProtocol, io: Io, json: boolean): number {
  if (json)
    io.out(
      JSON.stringify(
        protocol.mutants.map(({ id, about, harmless }) => ({ id, about, ...(harmless === undefined ? {} : { harmless }) })),
        null,
        2,
      ),
    );
  else if (protocol.mutants.length === 0) io.out(`${protocol.name} has no mutants: its definition can name some`);
  else {
    io.out(wrapped(`Known bugs of ${protocol.name}. To find one: ${PROGRAM} simulate ${protocol.called} --mutant ID`, '', io.width));
    io.out(
      inColumns(
        protocol.mutants.map(({ id, about, harmless }) => [id, `${about}${harmless === undefined ? '' : ' (harmless)'}`]),
        io.width,
      ),
    );
    if (protocol.mutants.some(({ harmless }) => harmless !== undefined))
      io.out(wrapped('Those marked harmless break no promise that a client can see.', '', io.width));
  }
  return exitCodes.pass;
}

/** A hunt for a known bug, with no option that narrows it. It gets the whole budget within which the bug is known to show. */
function isWholeHunt(args: Arguments): boolean {
  return args.has('mutant') && ['seed', 'seeds', 'until', 'nodes', 'liars', 'faults', 'black-box'].every((name) => !args.has(name));
}

async function searchSeeds(protocol: CalledProtocol, args: Arguments, io: Io): Promise<number> {
  const mutant = args.text('mutant');
  const isHarmless = protocol.mutants.some(({ id, harmless }) => id === mutant && harmless !== undefined);
  const asked = seedsAsked(args, DEFAULT_SEEDS, isHarmless || !isWholeHunt(args));
  const { firstSeed, seeds, which, limitMs } = asked;
  const nodes = args.integer('nodes');
  const liars = args.integer('liars');
  if (liars !== undefined && nodes !== undefined && liars >= nodes && liars > 0)
    throw usageError(`--liars ${liars} of --nodes ${nodes} leaves no honest node to check: take fewer`, { liars, nodes });
  const faults = faultsAsked(args.text('faults'), faultKinds);
  const blackBox = args.has('black-box');
  const subject = protocol.subject(mutant, blackBox);
  const promised = subject.tolerates(protocol.defaultSettings);
  // Liars are drawn by number where some are survived.
  const own = (kind: FaultKind): boolean => promised.includes(kind) || (kind === 'adversary' && subject.survivesLiars !== undefined);
  const extraFaults = faults?.filter((kind) => !own(kind)) ?? [];
  const same = { nodes, liars, faults: args.text('faults'), mutant, 'black-box': blackBox };
  const again = (one: number): string => rerunCommand(['simulate', protocol.called], { seed: one, ...same });
  for (const file of ['save', 'html']) refuseUnwritable(args.text(file));
  const json = args.has('json');
  if (!json) {
    announceSearch(io, `${protocol.name}${mutant === undefined ? '' : `, mutant ${mutant}`}`, which);
    for (const kind of extraFaults) io.out(`Beyond what ${protocol.name} promises to survive: ${kind}.`);
  }
  const startMs = io.nowMs();
  const options = {
    ...(mutant === undefined ? {} : { mutant }),
    ...(nodes === undefined ? {} : { nodes }),
    ...(liars === undefined ? {} : { liars }),
    ...(faults === undefined ? {} : { faults }),
    ...(extraFaults.length === 0 ? {} : { extraFaults }),
  };
  const onSeed = ({ runs, steps, failures }: CampaignResult): boolean => {
    io.progress(`${counted(runs, 'seed')}, ${counted(steps, 'step')}, ${failures.length === 0 ? 'no violation' : 'a violation'}`);
    return !io.signal.aborted && io.nowMs() - startMs < limitMs;
  };
  const data = { called: protocol.called, blackBox, options };
  const result = await searchProtocol(subject, data, { firstSeed, seeds, onSeed }, asked.threads, () => io.nowMs());
  const seconds = (io.nowMs() - startMs) / 1000;
  const [failure] = result.failures;
  if (failure !== undefined) return failed(protocol, failure, { io, args, again: again(failure.seed), seeds: result.runs });
  const namesSeed = args.has('seed') || args.has('shard');
  const ran = { seed: namesSeed ? firstSeed : undefined, seeds: namesSeed && result.runs === 1 ? undefined : result.runs };
  const all = rerunCommand(['simulate', protocol.called], { ...ran, ...same });
  const limits = blackBox ? ["the protocol's own invariants, because of --black-box"] : [];
  const left = asked.isDefaultLimit && !io.signal.aborted ? tooFewSeeds(result.runs, seeds) : [];
  const gaps = left.map((what) => `the search was stopped before it had covered ${what}`);
  const conclusion = concludeCampaign(result, { needsFaults: namesFaults(options), limits, gaps });
  const exitCode = reportSearched(io, args, { ...result, ...conclusion }, { asked, seconds, again: all });
  if (exitCode !== exitCodes.pass || json || !isWholeHunt(args) || result.runs < seeds) return exitCode;
  // The whole budget of a hunt ends with small worlds.
  const explored = exploreProtocolOnce(protocol, args, io, Number.POSITIVE_INFINITY, huntBudget);
  return explored === exitCodes.violation || explored === exitCodes.interrupted ? explored : exitCodes.pass;
}

interface FailureContext {
  readonly io: Io;
  readonly args: Arguments;
  readonly again: string;
  readonly seeds: number;
}

function failed(protocol: CalledProtocol, failure: Failure, { io, args, again, seeds }: FailureContext): number {
  const subject = protocol.subject(args.text('mutant'), args.has('black-box'));
  noteViolation(failure.seed);
  io.progress(`shrinking the failure of seed ${failure.seed}`);
  const startMs = io.nowMs();
  const small = makeSmall(subject, failure);
  const seconds = (io.nowMs() - startMs) / 1000;
  const html = args.text('html');
  if (args.has('json')) io.out(JSON.stringify(failureJson(failure, small, again, seeds), null, 2));
  else showFailure(io, subject, { failure, small, again, seeds, seconds });
  annotate(io, `lightcone simulate ${protocol.called}`, failure.result.violation?.message ?? 'violation');
  if (isModule(protocol.called) && simulate(subject, failure.plan).hash !== failure.result.hash)
    io.err(`Seed ${failure.seed} ran differently the second time: nodes must not use Math.random, Date or variables outside their state.`);
  saveFailure(io, args, protocol.called, small);
  if (html !== undefined) writeOutput(html, htmlReport(failureDocument(subject, small, protocol.name, again)));
  return exitCodes.violation;
}

function checkModes(args: Arguments): void {
  for (const [mode, others] of [
    ['scenario', ['nodes', 'liars', 'seeds', 'faults', 'explore', 'until', 'save', 'black-box', 'parallel', 'shard']],
    ['explore', ['liars', 'seeds', 'faults', 'save', 'html', 'black-box', 'parallel', 'shard']],
  ] as const) {
    if (!args.has(mode)) continue;
    for (const other of others) if (args.has(other)) throw usageError(`--${mode} and --${other} do not go together: leave one out`);
  }
}

async function run(args: Arguments, io: Io): Promise<number> {
  const [name = ''] = args.positionals;
  if (!isModule(name)) return simulateProtocol((await import('./protocols.ts')).protocolNamed(name), args, io);
  startReadLog();
  const exported = await defaultExportOf(name);
  if (isExercise(exported)) {
    const stray = simulateVerb.options.find((option) => args.has(option.name) && !exerciseOptions.includes(option.name));
    if (stray !== undefined) throw usageError(`${name} is an exercise, whose stages choose the runs: leave --${stray.name} out`);
    return simulateExercise(name, exported, args, io);
  }
  if (isProtocol(exported)) return simulateProtocol({ ...exported, called: name }, args, io);
  if (!isProgram(exported))
    throw usageError(`${name} needs \`export default defineProtocol({ ... })\` or \`export default defineProgram({ ... })\``);
  return simulateProgram(
    name,
    exported,
    { ...seedsAsked(args, PROGRAM_SEEDS), faults: faultsAsked(args.text('faults'), [...new Set([...faultKinds, ...allProgramFaults])]) },
    args,
    io,
  );
}

async function simulateProtocol(protocol: CalledProtocol, args: Arguments, io: Io): Promise<number> {
  if (args.has('jitter'))
    throw usageError(`--jitter is for programs, not for ${protocol.called}, which has no clock of its own: leave it out`);
  for (const option of ['junit', 'sarif', 'write-test'])
    if (args.has(option)) throw usageError(`--${option} is for programs, not for ${protocol.called}: leave it out`);
  if (args.has('queue')) throw usageError(`--queue is for programs, not for ${protocol.called}: split its seeds with --shard instead`);
  if (args.has('verbose')) throw usageError(`--verbose is for programs, not for ${protocol.called}, whose report is whole: leave it out`);
  refuseOptionsOfOperations(args, protocol.called);
  if (args.text('mutant') === 'list') return listMutants(protocol, io, args.has('json'));
  await protocol.load?.();
  checkModes(args);
  if (args.has('scenario')) return (await import('./simulate-scenario.ts')).runScenarioFile(protocol, args, io);
  if (args.has('explore')) return exploreProtocolOnce(protocol, args, io, untilMs(args.text('until') ?? '30s'));
  return searchSeeds(protocol, args, io);
}

export const simulateVerb: Verb = {
  ...listed.simulate,
  positionals: [
    {
      name: 'protocol',
      label: 'program|protocol',
      required: true,
      choices: protocolNames,
      orModule: true,
      summary: 'the file that defines your service (lightcone/program.mjs) or your protocol, or a built-in protocol',
    },
  ],
  options: simulateOptions,
  optionGroups: simulateOptionGroups,
  examples: [
    ['simulate lightcone/program.mjs', 'tests your Node.js service; `lightcone init program` writes the file'],
    ['simulate lightcone/program.mjs --upgrade-from main', 'tests whether it is safe to roll out over the release on main'],
    ['simulate lightcone/program.mjs --queue nats://10.0.0.5:4222', 'spreads the search over the machines that run `lightcone worker`'],
    ['simulate ./my-protocol.ts', 'tests a protocol of your own; `lightcone init protocol` writes the file'],
    ['simulate raft --mutant ack-before-persist', 'finds a known bug'],
    ['simulate raft --explore --nodes 3', 'searches all runs of a small cluster'],
    ['simulate 2pc --faults kill,partition', 'tests two-phase commit with crashes and partitions'],
  ],
  run,
};
