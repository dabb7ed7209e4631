/** `lightcone record` makes the operations of a program from the requests of a browser, a script or the project's tests. */
import { databaseOption } from '../findings/search-options.ts';
import { listed } from '../shell/listed.ts';
import type { Verb } from '../shell/verb.ts';

export const recordVerb: Verb = {
  ...listed.record,
  positionals: [
    { name: 'file', required: false, summary: 'the definition; default: lightcone/program.mjs, which is written if it is missing' },
  ],
  options: [
    {
      name: 'from',
      kind: 'text',
      value: 'SOURCE',
      repeats: true,
      summary: 'record on a private copy of what you have: the port of a running service, the URL of a database, or a dump',
    },
    {
      name: 'run',
      kind: 'text',
      value: 'CMD',
      summary: "record this command in place of a browser: a client that uses BASE_URL, or the project's tests",
    },
    {
      name: 'keep',
      kind: 'text',
      value: 'PATH',
      repeats: true,
      summary: 'with --run: write this file or folder, such as a test report, to your disk; default: a copy in .lightcone/output',
    },
    { name: 'fresh', kind: 'flag', summary: 'replace the recording; default: add to it, unless the same --run command has made it' },
    { name: 'port', kind: 'integer', value: 'N', min: 1, max: 65_535, summary: 'the port to open; default: the usual port of the service' },
    {
      name: 'host',
      kind: 'text',
      value: 'ADDRESS',
      summary: 'the address of that port, such as 0.0.0.0 in a container; default: loopback',
    },
    {
      name: 'command',
      kind: 'text',
      value: 'CMD',
      summary: 'for a new definition: the command that starts the service on $PORT; default: what the project says',
    },
    {
      name: 'migrate',
      kind: 'text',
      value: 'CMD',
      summary: 'for a new definition: the command or SQL file that creates the tables; default: what the project says',
    },
    databaseOption,
    {
      name: 'no-fence',
      kind: 'flag',
      summary: 'run without namespaces, so that the services and the command can reach your real servers and files',
    },
    { name: 'json', kind: 'flag', summary: 'print the result as JSON' },
  ],
  examples: [
    ['record', 'starts your application on temporary databases, and records your clicks until Ctrl-C'],
    ['record --from 8000', 'records on a private copy of your development server and its databases'],
    ["record --run 'npx playwright test'", 'records a client that opens BASE_URL'],
    ["record --run 'npm test'", "records the project's own tests"],
  ],
  async run(args, io) {
    const progress = io.phase ?? io.progress;
    progress('reading the project');
    return (await import('./record-program.ts')).recordProgram(args, { ...io, progress });
  },
};
