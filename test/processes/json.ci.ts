/** With `--json`, standard output is one document, however `record`, `check` or `simulate` ends. */
import { describe, expect, it } from 'vitest';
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

describe.skipIf(whyNoFence() !== null)('on real processes (needs the fence)', () => {
  it.each(['record', 'check'])('`%s` reports a failed start with the output of the service, and without its secrets', async (verb) => {
    const { code, document } = await documentOf(writeProject(BROKEN), [verb, './program.mjs']);
    expect([code, document.error]).toEqual([2, { code: 'LC_USAGE', message: expect.stringMatching(/does not start.*no licence for/s) }]);
    expect(JSON.stringify(document)).not.toContain(SECRET);
  });

  it('`record` names the file, its operations, the failure of its script and the next command, and keeps the printed lines', async () => {
    const folder = writeProject({
      'server.cjs': "require('node:http').createServer((request, response) => response.end()).listen(process.env.PORT);",
      'program.mjs': "export default { entry: './server.cjs' };",
    });
    expect(await documentOf(folder, ['record', './program.mjs', '--run', 'curl -s -d n=1 $BASE_URL/buy; exit 7'])).toEqual({
      code: 0,
      document: {
        recording: 'program.recording.har',
        operations: ['buy'],
        replays: true,
        problem: expect.stringContaining('7'),
        next: 'npx lightcone check ./program.mjs --quick --json',
        messages: expect.arrayContaining([expect.stringContaining('POST /buy'), 'The saved recording replays.']),
      },
    });
  });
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
