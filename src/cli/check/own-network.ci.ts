import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { enterLoopbackNetwork, whyNoFence } from '../../services/real-runner/index.ts';
import { commandIn } from '../testing.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-own-database-'));
let connections = 0;
/** It stands for the developer's own database. */
const decoy = createServer((socket) => {
  connections++;
  socket.destroy();
});
beforeAll(() => new Promise<void>((resolve) => decoy.listen(0, '127.0.0.1', resolve)));
afterAll(() => {
  decoy.close();
  rmSync(folder, { recursive: true, force: true });
});

/** The seed script and the service each connect to the port that the code `port` gives. The service then ends, and with it the run. */
async function checkWith(port: string, options: string, setup: unknown = './seed.mjs'): Promise<string> {
  const connect = `import { connect } from 'node:net';
process.loadEnvFile('.env');
const outcome = await new Promise((resolve) =>
  connect(${port}, process.env.REDIS_HOST, () => resolve('connected')).on('error', ({ code }) => resolve(code)).unref());`;
  const files = {
    '.env': `REDIS_HOST=127.0.0.1\nREDIS_PORT=${(decoy.address() as AddressInfo).port}`,
    'seed.mjs': connect,
    'server.mjs': `${connect}\nthrow new Error('the service: ' + outcome);`,
    'program.mjs': `export default { entry: './server.mjs', cwd: '.', nodes: 1, databases: ['redis'], setup: ${JSON.stringify(setup)}, model: 'kv', write() {}, read() {} };`,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return (await commandIn(folder).lightcone(`check ./program.mjs --time 1s ${options}`.trim())).err;
}

it('a key-value program gets the temporary database in place of the one that .env names', async () => {
  expect(await checkWith('process.env.REDIS_PORT', '--no-fence')).toContain('the service: connected');
  expect(connections).toBe(0);
});

it.skipIf(enterLoopbackNetwork() === null)('an address in the code of a key-value program leads nowhere', async () => {
  expect(await checkWith(String((decoy.address() as AddressInfo).port), '')).toContain('the service: ECONNREFUSED');
  expect(connections).toBe(0);
});

it.skipIf(whyNoFence() !== null)('a setup command runs in the fence, and the nodes find its files and addresses', async () => {
  const socketDecoy = createServer((socket) => decoy.emit('connection', socket)).listen(join(folder, 'own.sock'));
  const script = `require('net').connect('own.sock').on('error', () => {});
require('net').connect(process.env.REDIS_PORT, '127.0.0.1').on('data', (reply) => {
  require('fs').writeFileSync('port.txt', process.env.REDIS_PORT);
  process.exit(String(reply) === '+PONG\\r\\n' ? 0 : 1);
}).write('*1\\r\\n$4\\r\\nPING\\r\\n');`;
  writeFileSync(join(folder, 'make.cjs'), script);
  const port = "process.getBuiltinModule('fs').readFileSync('port.txt', 'utf8')";
  const printed = await checkWith(port, '', { command: 'node make.cjs' }).finally(() => socketDecoy.close());
  expect(printed).toContain('the service: connected');
  expect(connections).toBe(0);
});
