/** `lightcone init program`: reads the project, and chooses between the simulator, real processes and the example. */
import { existsSync } from 'node:fs';
import { LightconeError } from '../../base/core/index.ts';
import { createRedactor, envFilesAround } from '../../services/definition/index.ts';
import {
  type Backend,
  countReplayed,
  createSimulatedRunner,
  DEFINITION,
  envPathsOf,
  type Fields,
  findSourceVariables,
  type Project,
  readApiKnowledge,
  readBackend,
  readNodeBackend,
  readProject,
  repairDefinition,
  unreplacedSettingsOf,
} from '../../services/project-reader/index.ts';
import { importGuarded } from '../check/import-guard.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { PROGRAM } from '../shell/help.ts';
import { counted } from '../shell/report.ts';
import { registerUserHooks } from '../shell/user-module.ts';
import type { Io } from '../shell/verb.ts';
import { Checkpoint, removeCheckpoint } from './checkpoint.ts';
import { changesSource, OPERATIONS, operationsSource } from './definition-template.ts';
import { fenceOptionOf, initBackend, onRealProcesses, whyNotRun } from './init-backend.ts';
import { refusalOf, trySimulator, writeSimulated } from './init-simulated.ts';
import { recordingField, recordingFiles, recordingPathOf } from './recording-files.ts';
import { describeRepairs, reportMissingLogin } from './repair-advice.ts';
import { programFiles } from './templates.ts';
import { testFileFor } from './test-template.ts';
import { describeNextStep, describeTrial, describeUnreadable } from './trial-report.ts';
import { exploreWithProgress, generate, hasCommand, type Job, originsOf, verbOf } from './trial-steps.ts';
import { writeFiles } from './write-files.ts';

const EXAMPLE = 'lightcone/settings.mjs';
const EXAMPLE_TEST = 'lightcone/program.test.mjs';
/** A folder with such a file holds a project in another language, which the example would not help. */
const PROJECT_FILES = ['pyproject.toml', 'requirements.txt', 'Gemfile', 'composer.json', 'pom.xml', 'go.mod', 'mix.exs', 'Cargo.toml'];

const NO_STANDALONE = "of Next.js it runs only the standalone server, which `next build` writes with `output: 'standalone'`";

function commandOption(args: Arguments, name: string): string | undefined {
  const command = args.text(name);
  if (command?.trim() === '') throw usageError(`--${name} is empty: give a command in single quotes`, { option: name });
  if (command !== undefined && args.has('operations'))
    throw usageError(`--${name} and --operations do not go together: change the command in ${DEFINITION}`, { option: name });
  return command;
}

function checkEntry(given: string): void {
  if (!existsSync(given)) throw new LightconeError('LC_FILE', `${given} cannot be read: there is no such file`, { given });
  if (/\.(py|rb|ru|php|go|jar)$/.test(given))
    throw usageError(`${given} is no Node.js module: leave it out, or give the command that starts your service with --command`, { given });
}

/** `target` is the definition that the command is to write. */
function openCheckpoint(args: Arguments, { environment }: Io, folders: readonly string[], target: string): Checkpoint {
  const named = [args.positionals[1], args.text('openapi'), args.text('har')].filter((path) => path !== undefined);
  const tests = (['node', 'jest', 'vitest'] as const).map((runner) => testFileFor(runner).path);
  const flags = [target, args.positionals, args.has('no-fence'), ['openapi', 'har', 'command', 'migrate'].map((name) => args.text(name))];
  return new Checkpoint({ folders: ['.', ...folders], named, outputs: [target, recordingPathOf(target), ...tests], environment }, flags);
}

type Sources = Pick<Project, 'folders' | 'envChoices'>;

/** The files whose secrets no output may show. */
export const secretFilesOf = ({ folders, envChoices }: Sources): readonly string[] => [
  ...folders.flatMap(envFilesAround),
  ...envChoices.flatMap(envPathsOf),
];

async function createJob(args: Arguments, io: Io, sources: readonly Sources[], target = DEFINITION): Promise<Job> {
  const folders = sources.flatMap((source) => source.folders);
  const checkpoint = openCheckpoint(args, io, folders, target);
  if (checkpoint.size > 0) io.err(`Going on after an interruption, with ${counted(checkpoint.size, 'finished trial run')}.`);
  await registerUserHooks();
  const redact = createRedactor(sources.flatMap(secretFilesOf));
  const api = await readApiKnowledge(folders, { openapi: args.text('openapi'), har: args.text('har') });
  for (const problem of api.problems) io.out(redact(problem));
  return { runner: createSimulatedRunner(), api, checkpoint, io, redact };
}

/** Projects in other languages have a package.json too, for their front end. */
export const isNodeService = ({ service, databases, startCommand }: Project): boolean =>
  service !== null && (databases.length > 0 || (startCommand !== null && service.note === undefined));

export async function initProgram(args: Arguments, io: Io): Promise<number> {
  try {
    await writeProgram(args, io);
  } catch (error) {
    if (!io.signal.aborted) removeCheckpoint();
    throw error;
  }
  removeCheckpoint();
  return 0;
}

async function writeProgram(args: Arguments, io: Io): Promise<void> {
  const [, given] = args.positionals;
  if (given !== undefined) checkEntry(given);
  const commands = { command: commandOption(args, 'command'), migrate: commandOption(args, 'migrate') };
  const hasCommands = (commands.command ?? commands.migrate) !== undefined;
  const hasSource = args.has('openapi') || args.has('har');
  const isFenced = !args.has('no-fence');
  const project = readProject(given);
  for (const line of describeUnreadable(project.folders)) io.out(line);
  const { service, startCommand } = project;
  const start = async (backend: Backend, refusal?: string): Promise<void> =>
    initBackend(await createJob(args, io, [backend]), backend, { isFenced, refusal });
  const readOther = (): Backend | null => {
    const backend = given !== undefined || isNodeService(project) ? null : readBackend(commands);
    return backend?.name === null && (service ?? startCommand) !== null ? null : backend;
  };
  if (args.has('operations') || (hasSource && !hasCommands && existsSync(DEFINITION))) {
    const backend = readOther();
    await addOperations(await createJob(args, io, [project, backend ?? []].flat(), OPERATIONS), backend ?? project, isFenced);
    return;
  }
  const canRun = ({ embedded }: Backend): boolean => embedded === undefined || (isFenced && whyNotRun(true) === null);
  const other = readOther();
  const real = other ?? ((service ?? startCommand) === null ? null : readNodeBackend(project, commands));
  if (real !== null && (other !== null || hasCommands)) await start(real);
  else if (real !== null && (service === null || (!existsSync(service.entry) && canRun(real))))
    await start(real, service === null ? `the start script runs \`${startCommand}\`, which names no file that exists` : NO_STANDALONE);
  else if (service === null) writeExample(project, hasSource || hasCommands, io);
  else {
    const job = await createJob(args, io, [project]);
    const trial = await trySimulator(job, project, service);
    const isWrongGuess =
      trial.exploration.failure?.node !== undefined && service.note !== undefined && real?.starts.some(({ isUsual }) => !isUsual);
    const refusal =
      refusalOf(trial.exploration, project) ?? (isWrongGuess ? `no script names its file, and ${service.entry} does not start` : null);
    if (refusal === null || real === null || !canRun(real)) await writeSimulated(job, project, trial);
    else await initBackend(job, real, { isFenced, refusal });
  }
}

/** The example is only for a project that shows no sign of a service of its own. */
function writeExample({ databases, testRunner, servicesBelow }: Project, wantsService: boolean, io: Io): void {
  if (servicesBelow.length > 0)
    throw usageError(`this folder has no service: run the command in the folder of your backend (${servicesBelow.join(', ')})`, {});
  const advice = `give the command that starts your service, as in \`${PROGRAM} init program --command 'bin/server --port $PORT'\``;
  if (existsSync('package.json') && (databases.length > 0 || wantsService)) {
    const file = `name the file that node starts in production, as in \`${PROGRAM} init program src/server.js\``;
    throw usageError(`package.json has no start script: ${file}, or ${advice}`, {});
  }
  if (wantsService || PROJECT_FILES.some((name) => existsSync(name)))
    throw usageError(`no start command was found in this folder: ${advice}`, {});
  const { [EXAMPLE]: example = '', [DEFINITION]: definition = '', [EXAMPLE_TEST]: text = '' } = programFiles();
  const test = testRunner === 'node' ? { path: EXAMPLE_TEST, text, command: `node --test ${EXAMPLE_TEST}` } : testFileFor(testRunner);
  writeFiles('.', { [EXAMPLE]: example, [DEFINITION]: definition, [test.path]: test.text }, io);
  io.out(`${describeNextStep('simulate', DEFINITION)} (finds the bug in the example)`);
  io.out(`As a test: ${test.command}`);
}

/** For a definition that the user has corrected. */
async function addOperations(simulated: Job, project: Project | Backend, isFenced: boolean): Promise<void> {
  const { io, redact } = simulated;
  const definition = await importGuarded(DEFINITION, (exported) => hasCommand(Object(exported)));
  const { prepare: _prepare, operations: _operations, check: _check, ...own } = Object(definition) as Fields;
  const obstacle = hasCommand(own) ? whyNotRun(isFenced) : null;
  if (obstacle !== null) throw new LightconeError('LC_ENVIRONMENT', obstacle);
  const job = hasCommand(own) ? onRealProcesses(simulated, isFenced) : simulated;
  const verb = verbOf(job);
  const unreplaced = verb === 'check' && !isFenced ? unreplacedSettingsOf(own) : [];
  // A migration that the user has not chosen must not risk a real database.
  const schemas = unreplaced.length === 0 ? project.schemas : [];
  for (const line of unreplaced) io.err(redact(`No fence, and not replaced: ${line}`));
  const source = 'source' in project ? project.source : findSourceVariables(project.folders[0] ?? '.');
  let attempts = 0;
  const repaired = await repairDefinition(own, { ...project, schemas }, source, (each, added) =>
    exploreWithProgress(job, each, ++attempts, added),
  );
  const { fields, exploration: explored } = repaired;
  const changes = changesSource(repaired.changes, own);
  if (changes !== '') io.out(redact(`The trial made these repairs, on top of ${DEFINITION}:\n${changes}`));
  if (explored.failure !== null) throw new LightconeError(explored.failure.code, redact(explored.failure.message));
  const { exploration, rehearsal, ...generated } = await generate(job, fields, explored);
  const code = generated.code ?? (countReplayed(exploration.replay) > 0 ? recordingField(OPERATIONS, exploration.replay) : null);
  reportMissingLogin(job, exploration);
  const hosts = originsOf(exploration, rehearsal);
  if (code !== null)
    writeFiles('.', { [OPERATIONS]: operationsSource(verb, hosts, code, changes), ...recordingFiles(OPERATIONS, exploration.replay) }, io);
  io.out(redact(describeTrial(verb, exploration, rehearsal, hosts).join('\n')));
  const repairs = describeRepairs(verb, code === null ? DEFINITION : OPERATIONS, exploration, rehearsal);
  io.out(
    repairs === null
      ? describeNextStep(verb, OPERATIONS) + fenceOptionOf(isFenced || verb === 'simulate')
      : redact(['', ...repairs].join('\n')),
  );
  if (code === null) throw usageError(`no operation succeeded, so ${OPERATIONS} was not written: write them in ${DEFINITION}`, {});
}
