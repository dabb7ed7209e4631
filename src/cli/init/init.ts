/**
 * `lightcone init` creates an example for the user to change: a service, its system, a scenario and a nightly workflow.
 * `lightcone init program` creates what simulates a Node.js service, the user's own where there is one. `lightcone init
 * protocol` creates an example protocol, and `lightcone init exercise` the starter of an exercise. No file is ever overwritten.
 */
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { pathToFileURL } from 'node:url';
import { LightconeError } from '../../core/index.ts';
import type { FoundService } from '../../project/index.ts';
import { type Project, readProject, usesSql } from '../../project/index.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { PROGRAM } from '../shell/help.ts';
import { listed } from '../shell/listed.ts';
import { writeOutput } from '../shell/output-file.ts';
import type { Io, Verb } from '../shell/verb.ts';
import { migrationScript } from './migration-template.ts';
import { operationsDefinition, startFields, variablesOf } from './operations-template.ts';
import { exerciseFiles, exerciseNames, type Files, programFiles, protocolFiles, systemFiles } from './templates.ts';

export const initVerb: Verb = {
  ...listed.init,
  positionals: [
    {
      name: 'folder',
      required: false,
      summary: 'folder of your project, `program` for a Node.js service, `protocol` or `exercise`; default: this folder',
    },
    {
      name: 'service',
      required: false,
      summary: 'after `program`: the file that starts your service (default: the one in package.json); after `exercise`: its name',
    },
  ],
  options: [],
  examples: [
    ['init', 'writes lightcone/my-system.ts, an example system, and its tests; existing files are kept'],
    ['init program', 'writes lightcone/program.mjs and a test for your Node.js service, or for an example'],
    ['init program src/server.js', 'the same for the service in src/server.js'],
    ['init protocol', 'writes lightcone/my-protocol.ts, an example protocol with a bug, and a test'],
    ['init exercise cart', 'writes lightcone/cart.ts, an exercise of the course; the others are election and bank'],
  ],
  run: async (args, io) => (kinds[args.positionals[0] ?? ''] ?? initSystem)(args, io),
};

const kinds: { readonly [name: string]: (args: Arguments, io: Io) => number } = {
  program: initProgram,
  protocol: initProtocol,
  exercise: initExercise,
};

const NEWER_NODE = 'After `npm install --save-dev node@24`, type `npx node` for `node`.';

function initSystem(args: Arguments, io: Io): number {
  const [folder = '.', more] = args.positionals;
  if (more !== undefined) throw usageError(`init takes one folder: what is ${JSON.stringify(more)}?`, { given: more });
  write(folder, systemFiles(), io);
  io.out(`Next${folder === '.' ? '' : `, in ${folder}`}: ${PROGRAM} check ./lightcone/my-system.ts`);
  return 0;
}

/** All or none. What is there already, word for word, stays. */
function write(folder: string, texts: Files, io: Io): void {
  const files = Object.entries(texts)
    .map(([path, text]) => ({ path, full: join(folder, path), text }))
    .filter(({ full, text }) => !existsSync(full) || readFileSync(full, 'utf8') !== text);
  const path = files.find(({ full }) => existsSync(full))?.full;
  if (path !== undefined) {
    const message = `${path} is there already, and nothing is overwritten: keep working on it, or move it away and run this command again`;
    throw new LightconeError('LC_FILE_EXISTS', message, { path });
  }
  for (const { full, text, path } of files) {
    mkdirSync(dirname(full), { recursive: true });
    writeOutput(full, text);
    io.out(`wrote ${path}`);
  }
}

function initProtocol(args: Arguments, io: Io): number {
  const [, more] = args.positionals;
  if (more !== undefined) throw usageError(`init protocol takes nothing more: what is ${JSON.stringify(more)}?`, { given: more });
  write('.', protocolFiles(), io);
  io.out(`Next: ${PROGRAM} simulate ./lightcone/my-protocol.ts (finds the bug in the example)`);
  io.out('As a test: node --test lightcone/my-protocol.test.ts');
  if (!process.features.typescript) io.out(`The test needs Node.js 22.18 or newer. ${NEWER_NODE}`);
  return 0;
}

function initExercise(args: Arguments, io: Io): number {
  const [, name] = args.positionals;
  const names = exerciseNames.join(', ');
  if (name === undefined) {
    // Released versions take this word for a folder.
    io.out(`Writing into the folder "exercise". For an exercise of the course, add its name: ${names}.`);
    return initSystem(args, io);
  }
  if (!exerciseNames.includes(name)) throw usageError(`there is no exercise ${JSON.stringify(name)}: choose one of ${names}`);
  write('.', exerciseFiles(name), io);
  io.out(`The task is at the top of the file. Next: ${PROGRAM} simulate ./lightcone/${name}.ts (grades it)`);
  return 0;
}

const EXAMPLE = 'lightcone/settings.mjs';
const DEFINITION = 'lightcone/program.mjs';
const TEST = 'lightcone/program.test.mjs';
const MIGRATION = 'lightcone/migrate.mjs';

function initProgram(args: Arguments, io: Io): number {
  const [, given] = args.positionals;
  if (given !== undefined && !existsSync(given))
    throw new LightconeError('LC_FILE', `${given} cannot be read: there is no such file`, { given });
  const project = readProject(given);
  const { service } = project;
  if (service === null) refuseExample(project);
  write('.', filesFor(project), io);
  for (const line of service === null ? [] : findingsOf(service, project)) io.out(line);
  io.out(`Next: ${PROGRAM} simulate ./${DEFINITION}${service === null ? ' (finds the bug in the example)' : ''}`);
  io.out(`As a test: ${project.runsVitest ? 'npx vitest run' : 'node --test'} ${TEST}`);
  return 0;
}

/** The example is only for a project that shows no sign of a service of its own. */
function refuseExample({ startCommand, databases }: Project): void {
  if (startCommand === null && databases.length === 0) return;
  const why =
    startCommand === null
      ? 'package.json has no start script'
      : `the start script runs \`${startCommand}\`, which names no file that exists`;
  throw usageError(`${why}: name the file that node starts in production, as in \`${PROGRAM} init program src/server.js\``, {});
}

/** What the user has to know about the definition. */
function findingsOf(service: FoundService, { worker, others, databases, setup, migrator, unsupported }: Project): readonly string[] {
  const fields = databases.length === 0 ? '`env`, `write` and `read`' : '`env`, `operations` and `check`';
  const command = [...service.execArgv, service.entry, ...service.args].join(' ');
  const dropped = [...new Set([...service.dropped, ...(databases.length === 0 ? [] : (worker?.dropped ?? []))])];
  const hasNoSchema = usesSql(databases) && (setup ?? migrator) === null;
  return [
    `It starts ${command === service.entry ? command : `\`node ${command}\``}. Change ${fields} in ${DEFINITION} to what that service expects.`,
    service.note ?? [],
    dropped.length === 0 ? [] : `Left out of the start command: ${dropped.join(', ')}.`,
    others.length === 0 ? [] : `Not started: ${others.join(', ')}. Add to \`services\` what takes part.`,
    hasNoSchema
      ? 'No migrations were found. Unless the service creates its tables, name SQL files or a script that migrates in `setup`.'
      : [],
    unsupported.length === 0 ? [] : `Not simulated: ${unsupported.join(', ')}. Switch what uses that off, with a variable in \`env\`.`,
  ].flat();
}

/** The example, or its definition and test for a service that is there. */
function filesFor(project: Project): Files {
  const { service } = project;
  const { [EXAMPLE]: example = '', [DEFINITION]: definition = '', [TEST]: written = '' } = programFiles();
  const test = project.runsVitest ? written.replace("'node:test'", "'vitest'") : written;
  if (service === null) return { [EXAMPLE]: example, [DEFINITION]: definition, [TEST]: test };
  if (project.databases.length === 0) {
    const started = definition
      .replace(/entry: .*(?=,)/, () => startFields(service, fromDefinition).join(',\n  '))
      .replace('SELF:', (next) => variablesOf(service) + next);
    return { [DEFINITION]: started, [TEST]: test };
  }
  const { migrator } = project;
  return {
    ...(migrator === null ? {} : { [MIGRATION]: migrationScript(migrator, fromDefinition) }),
    [DEFINITION]: operationsDefinition(service, migrator === null ? project : { ...project, setup: MIGRATION }, fromDefinition),
    [TEST]: test.replace('every read finds the newest acknowledged write', 'the invariant holds under faults'),
  };
}

/** As a relative URL, which has no quotes and no spaces. */
function fromDefinition(service: string): string {
  const [from, to] = [DEFINITION, service].map((path) => pathToFileURL(path).pathname) as [string, string];
  return posix.relative(posix.dirname(from), to).replaceAll("'", '%27') || '.';
}
