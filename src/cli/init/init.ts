/**
 * `lightcone init` creates an example for the user to change: a service, its system, a scenario and a nightly workflow.
 * `lightcone init program` creates the definition of a backend, the user's own where there is one. `lightcone init
 * protocol` creates an example protocol, and `lightcone init exercise` the starter of an exercise. No file is ever overwritten.
 */
import { type Arguments, usageError } from '../shell/arguments.ts';
import { PROGRAM } from '../shell/help.ts';
import { listed } from '../shell/listed.ts';
import type { Io, Verb } from '../shell/verb.ts';
import { exerciseFiles, exerciseNames, protocolFiles, systemFiles } from './templates.ts';
import { writeFiles } from './write-files.ts';

export const initVerb: Verb = {
  ...listed.init,
  positionals: [
    {
      name: 'folder',
      required: false,
      summary: 'folder of your project, `program` for a backend, `protocol` or `exercise`; default: this folder',
    },
    {
      name: 'service',
      required: false,
      summary: 'after `program`: the file that starts your Node.js service (default: the one in package.json); after `exercise`: its name',
    },
  ],
  options: [
    {
      name: 'openapi',
      kind: 'text',
      value: 'FILE',
      excludes: ['har'],
      summary: 'after `program`: write the operations from this description; default: the one that the project has or serves',
    },
    {
      name: 'har',
      kind: 'text',
      value: 'FILE',
      summary: "after `program`: write the operations from a recording of the browser's network tab",
    },
    {
      name: 'operations',
      kind: 'flag',
      summary: 'after `program`: start the services of lightcone/program.mjs as it is, and write lightcone/operations.mjs',
    },
    {
      name: 'command',
      kind: 'text',
      value: 'CMD',
      summary: 'after `program`: the command that starts a service in any language on the port $PORT; default: what the project says',
    },
    {
      name: 'migrate',
      kind: 'text',
      value: 'CMD',
      summary: 'after `program`: the command that creates the tables, for a trial on real processes; default: what the project says',
    },
    {
      name: 'no-fence',
      kind: 'flag',
      summary: 'after `program`: try real processes without namespaces, so that they can reach what their own settings name',
    },
    {
      name: 'workflow',
      kind: 'flag',
      excludes: ['openapi', 'har', 'operations', 'command', 'migrate', 'no-fence'],
      summary: 'after `program`: write a GitHub workflow for lightcone/program.mjs, or for the definition that you name',
    },
  ],
  examples: [
    ['init', 'writes lightcone/my-system.ts, an example system, and its tests; existing files are kept'],
    ['init program', 'tries your backend, and writes lightcone/program.mjs, for Node.js with a test; without a backend, an example'],
    ['init program src/server.js', 'the same for the service in src/server.js'],
    ['init program --har shop.har', 'the same with the requests of a recording'],
    ["init program --command 'bin/serve --port $PORT' --migrate bin/migrate", 'the same for a backend in any language'],
    ['init protocol', 'writes lightcone/my-protocol.ts, an example protocol with a bug, and a test'],
    ['init exercise cart', 'writes lightcone/cart.ts, an exercise of the course; the others are election and bank'],
  ],
  async run(args, io) {
    const [kind = ''] = args.positionals;
    // The simulator is loaded only for a program.
    if (kind === 'program' && args.has('workflow')) return (await import('./init-workflow.ts')).initWorkflow(args, io);
    if (kind === 'program') return (await import('./init-program.ts')).initProgram(args, io);
    const option = initVerb.options.find(({ name }) => args.has(name));
    if (option !== undefined) throw usageError(`--${option.name} belongs to \`${PROGRAM} init program\``, { given: option.name });
    return (kinds.get(kind) ?? initSystem)(args, io);
  },
};

const kinds = new Map([
  ['protocol', initProtocol],
  ['exercise', initExercise],
]);

const NEWER_NODE = 'After `npm install --save-dev node@24`, type `npx node` for `node`.';

function initSystem(args: Arguments, io: Io): number {
  const [folder = '.', more] = args.positionals;
  if (more !== undefined) throw usageError(`init takes one folder: what is ${JSON.stringify(more)}?`, { given: more });
  writeFiles(folder, systemFiles(), io);
  io.out(`Next${folder === '.' ? '' : `, in ${folder}`}: ${PROGRAM} check ./lightcone/my-system.ts`);
  return 0;
}

function initProtocol(args: Arguments, io: Io): number {
  const [, more] = args.positionals;
  if (more !== undefined) throw usageError(`init protocol takes nothing more: what is ${JSON.stringify(more)}?`, { given: more });
  writeFiles('.', protocolFiles(), io);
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
  writeFiles('.', exerciseFiles(name), io);
  io.out(`The task is at the top of the file. Next: ${PROGRAM} simulate ./lightcone/${name}.ts (grades it)`);
  return 0;
}
