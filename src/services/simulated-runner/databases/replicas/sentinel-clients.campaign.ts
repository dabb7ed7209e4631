/** The Sentinel code of ioredis and node-redis follows the fail-overs of real Sentinels. It installs both with npm. */
import { expect, it } from 'vitest';
import type { Ended } from '../../../../../test/support/installed-package.ts';
import { installProject, type Strings, simulateIn } from '../../../../../test/support/npm-project.ts';

/** `client` defines `redis`. */
const api = (client: string): string => `import { createServer } from 'node:http';
const name = process.env.REDIS_SENTINEL_NAME;
const sentinels = process.env.REDIS_SENTINELS.split(',').map((address) => {
  const [host, port] = address.split(':');
  return { host, port: Number(port) };
});
const log = (error) => console.log(error.message);
${client}
createServer((request, response) =>
  redis.set(request.url.slice(1), 'written').then(
    () => response.end(),
    (error) => response.writeHead(500).end(error.message),
  ),
).listen(process.env.PORT);`;

/** `redis` of `check` asks the surviving primary. */
const PROGRAM = `import assert from 'node:assert/strict';
const write = (url, key) => fetch(url + '/' + key, { method: 'PUT', signal: AbortSignal.timeout(10_000) });
export default {
  services: { api: { entry: './api.js' } },
  databases: ['redis'],
  replicas: { redis: { count: 1, sentinels: 3 } },
  operations: { write: ({ url, id }) => write(url, id) },
  check: ({ url, redis, eventually }) =>
    eventually(async () => {
      await write(url, 'last').then((response) => response.text(), () => {});
      assert.equal(await redis('GET', 'last'), 'written', 'the service does not write to the new primary');
    }),
};`;

const FAULTS = ['switchover', 'failover', 'split-brain'];
const IOREDIS = { ioredis: '6.2.0' };

const install = (dependencies: Strings, client: string): string =>
  installProject(dependencies, { 'api.js': api(client), 'program.mjs': PROGRAM });
const search = (folder: string, fault: string): Ended => simulateIn(folder, './program.mjs', '--faults', fault, '--seeds', '4');

function expectToFollow(folder: string): void {
  for (const fault of FAULTS) {
    const { code, out, err } = search(folder, fault);
    expect(code, `${fault}: ${out}${err}`).toBe(0);
    expect(out, fault).toMatch(/^PASS/m);
    expect(out, fault).toMatch(/the primary changed in [1-9]/);
  }
}

it('ioredis follows a switchover, a crash and a partition of the primary', () => {
  const client = "import { Redis } from 'ioredis';\nconst redis = new Redis({ name, sentinels }).on('error', log);";
  expectToFollow(install(IOREDIS, client));
});

it('node-redis follows a switchover, a crash and a partition of the primary', () => {
  const client = `import { createSentinel } from 'redis';
const redis = await createSentinel({ name, sentinelRootNodes: sentinels }).on('error', log).connect();`;
  expectToFollow(install({ redis: '6.4.0' }, client));
});

it('a client that asks a Sentinel only at its start stays on the old primary', () => {
  const client = `import { Redis } from 'ioredis';
const [host, port] = await new Redis(sentinels[0]).on('error', log).call('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', name);
const redis = new Redis({ host, port }).on('error', log);`;
  const { code, out, err } = search(install(IOREDIS, client), 'failover');
  expect(code, out + err).toBe(1);
  expect(out).toContain('the service does not write to the new primary');
});
