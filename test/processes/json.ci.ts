/** With `--json`, standard output is one document, however `record`, `check` or `simulate` ends. */
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { commandIn } from '../../src/cli/testing.ts';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { lightcone } from '../support/command-line.ts';
import { writeProject } from './projects.ts';

const SECRET = 'Zq7kW9xLm2RtVb4HnP5s';
const BROKEN = {
  '.env': `API_KEY=${SECRET}\n`,
  'program.mjs': `export default { command: 'echo "no licence for $API_KEY" >&2; exit 7', envFile: '.env', operations: { buy: ({ url }) => fetch(url) } };`,
};

async function documentOf(folder: string, words: readonly string[]) {
  const { code, out } = await lightcone(folder, [...words, '--json']);
  return { code, document: JSON.parse(out) };
}

/** Starts the command, and waits until its standard error has the text. */
async function startUntil(text: string, folder: string, line: string) {
  const command = commandIn(folder).started(`${line} --json`);
  let printed = '';
  command.child.stderr?.on('data', (piece) => (printed += piece));
  await expect.poll(() => printed).toContain(text);
  return command;
}

describe.skipIf(whyNoFence() !== null)('on real processes (needs the fence)', () => {
  it.each(['record', 'check'])('`%s` reports a failed start with the output of the service, and without its secrets', async (verb) => {
    const { code, document } = await documentOf(writeProject(BROKEN), [verb, './program.mjs']);
    expect([code, document.error]).toEqual([2, { code: 'LC_USAGE', message: expect.stringMatching(/does not start.*no licence for/s) }]);
    expect(JSON.stringify(document)).not.toContain(SECRET);
  });

  it('`record` fails if its script fails, names the file and its operations, and keeps the printed lines', async () => {
    const folder = writeProject({
      'server.cjs': "require('node:http').createServer((request, response) => response.end()).listen(process.env.PORT);",
      'program.mjs': "export default { entry: './server.cjs' };",
    });
    expect(await documentOf(folder, ['record', './program.mjs', '--run', 'curl -s -d n=1 $BASE_URL/buy; exit 7'])).toEqual({
      code: 3,
      document: {
        recording: 'program.recording.har',
        operations: ['buy'],
        replays: true,
        problem: expect.stringContaining('7'),
        next: null,
        messages: expect.arrayContaining([expect.stringContaining('POST /buy'), 'The saved recording replays.']),
      },
    });
  });

  it('`record` names the saved file if its replay is interrupted', async () => {
    // Only the recorded call gets an answer, so the replay waits.
    const stub = '() => ++calls === 1 ? new Response() : new Promise(() => {})';
    const handler =
      "(request, response) => request.method === 'POST' ? fetch('http://bank.example').then(() => response.end()) : response.end()";
    const folder = writeProject({
      'server.cjs': `require('node:http').createServer(${handler}).listen(process.env.PORT);`,
      'use.sh': 'curl -s -d n=1 $BASE_URL/buy',
      'program.mjs': `let calls = 0; export default { entry: './server.cjs', hosts: { 'http://bank.example': ${stub} } };`,
    });
    chmodSync(join(folder, 'use.sh'), 0o755);
    const { child, ended } = await startUntil('Saved 1 operation', folder, 'record ./program.mjs --run ./use.sh');
    child.kill('SIGINT');
    const { code, out } = await ended;
    expect([code, JSON.parse(out)]).toMatchObject([
      130,
      { error: { code: 'LC_INTERRUPTED' }, recording: 'program.recording.har', replays: false, next: null },
    ]);
  });
});

it.each(['SIGTERM', 'SIGHUP', 'SIGINT'] as const)('a command that %s ends before it has a result gets a document', async (signal) => {
  const folder = writeProject({ 'program.mjs': "(await import('node:fs')).writeSync(2, 'loading'); for (;;);" });
  const { child, ended } = await startUntil('loading', folder, 'simulate ./program.mjs');
  // The first Ctrl-C only asks the command to stop.
  const timer = setInterval(() => child.kill(signal), 100);
  const { out } = await ended.finally(() => clearInterval(timer));
  expect([child.signalCode, JSON.parse(out)]).toEqual([signal, { error: { code: 'LC_INTERRUPTED', message: `ended by ${signal}` } }]);
});

it('what a definition prints goes to standard error', async () => {
  const folder = writeProject({
    'program.mjs': "console.log('loading'); await new Promise((resolve) => process.stdout.write('\\n', resolve));",
  });
  const { out, err } = await lightcone(folder, ['simulate', './program.mjs', '--json']);
  expect([JSON.parse(out).error.code, err]).toEqual(['LC_USAGE', expect.stringContaining('loading')]);
});

it('a wrong option gets a document', async () => {
  expect(await documentOf(writeProject({}), ['simulate', 'raft', '--sedes', '1'])).toEqual({
    code: 2,
    document: { error: { code: 'LC_USAGE', message: expect.stringContaining('--sedes') } },
  });
});

it('a definition that ends the thread of the command gets a document', async () => {
  expect(await documentOf(writeProject({ 'program.mjs': 'process.exit(0);' }), ['simulate', './program.mjs'])).toEqual({
    code: 3,
    document: { error: { code: 'LC_NO_VERDICT', message: expect.stringMatching(/^the command ended .*process.exit/) } },
  });
});
