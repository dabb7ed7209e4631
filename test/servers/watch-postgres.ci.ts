/** `lightcone watch` on real PostgreSQL servers. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { run } from '../../src/cli/index.ts';
import { recordingIo } from '../../src/cli/testing.ts';
import { systemNamed } from '../../src/clusters/adapters/index.ts';
import { startForTest } from '../../src/clusters/adapters/testing.ts';
import { sqlSession } from '../../src/libraries/event-store/testing.ts';
import { statusStatements } from '../../src/production/watch/index.ts';
import { server as monitored, observed } from '../../src/production/watch/testing.ts';
import { addressOf } from '../../tools/drills/postgres-two-primaries.ts';
import { hasPostgres, type OwnPostgres, ownPostgres } from '../support/own-postgres.ts';

const TIMEOUT_MS = 120_000;

describe.skipIf(!hasPostgres)('watching PostgreSQL (needs its server: npx lightcone doctor)', () => {
  let server: OwnPostgres;
  let address: string;
  beforeAll(async () => {
    server = await ownPostgres();
    address = await server.database('watched');
  }, TIMEOUT_MS);
  afterAll(() => server.end(), TIMEOUT_MS);

  async function watched(...servers: readonly string[]): Promise<readonly [code: number, sentence: string]> {
    const io = recordingIo();
    const code = await run(['watch', '--once', '--timeout', '10s', ...(servers.length === 0 ? [address] : servers)], io);
    return [code, io.outText().trim().split('\n').at(-1) ?? ''];
  }

  async function execute(...statements: readonly string[]): Promise<void> {
    const session = await sqlSession(address);
    for (const statement of statements) await session.query(statement);
    await session.close();
  }

  it(
    'a fail-over: the old primary has lost its synchronous standby, and is told from a second one',
    async () => {
      const cluster = await startForTest(systemNamed('postgres'), { synchronous: 'any-1' }, 2);
      try {
        await cluster.system.actions?.promote?.('n2');
        const both = cluster.nodes.map((node) => addressOf(cluster, node));
        // The new primary has inherited the setting, and has no standby either.
        await expect.poll(() => watched(...both)).toEqual([3, expect.stringMatching(/^Cannot write: \S+ \(timeline 2\)/)]);
        const promoted = await sqlSession(`${both[1]}/postgres`);
        for (const statement of ['ALTER SYSTEM SET synchronous_commit = local', 'SELECT pg_reload_conf()']) await promoted.query(statement);
        await promoted.close();
        await expect.poll(() => watched(...both)).toEqual([3, expect.stringMatching(/^Failover under way: \S+ \(timeline 2\)/)]);
      } finally {
        await cluster.system.stop();
        await cluster.end();
      }
    },
    TIMEOUT_MS,
  );

  it('a user without any rights may ask, and its own settings are not taken for those of the server', async () => {
    await execute('CREATE ROLE guest LOGIN');
    const [code, sentence] = await watched(address.replace('postgres@', 'guest@'));
    expect([code, sentence]).toEqual([
      0,
      expect.stringMatching(/^One truth: \S+ \(timeline 1\) is the primary\. .* waiting writers: .*\(GRANT pg_monitor TO guest\)\.$/),
    ]);
    await execute('ALTER ROLE guest SET default_transaction_read_only = on');
    expect(await watched(address.replace('postgres@', 'guest@'))).toEqual([
      3,
      expect.stringMatching(/^Not known: .*ALTER ROLE guest RESET default_transaction_read_only/),
    ]);
    expect((await watched(address.replace('postgres@', 'nobody@')))[1]).toMatch(/^Not known: \S+ refuses this user/);
  });

  it('a table says what was seen, if a configuration asks for it', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'lightcone-status-'));
    const config = join(folder, 'watch.yaml');
    writeFileSync(config, `{ watch: 1, timeoutMs: 10000, clusters: { orders: { servers: ["${address}"], statusTable: true } } }`);
    const io = recordingIo();
    const ended = run(['watch', '--config', config], io);
    const session = await sqlSession(address);
    const primaries = async (): Promise<unknown> => {
      const [[table] = []] = await session.query("SELECT to_regclass('cluster_status')");
      return table == null ? null : (await session.query("SELECT count(*) FROM cluster_status WHERE role = 'primary'"))[0]?.[0];
    };
    await expect.poll(primaries).toBe('1');
    io.interrupt();
    expect([await ended, io.errText()]).toEqual([130, expect.stringMatching(/^interrupted: after \d+ looks\n$/)]);
    const odd = observed(0, [monitored("it's \\", 'primary'), { node: 'b', silence: 'did not answer in time' }]);
    await session.query(statusStatements(odd));
    expect(await session.query('SELECT node, role, epoch FROM cluster_status ORDER BY node')).toEqual([
      ['b', 'unknown', null],
      ["it's \\", 'primary', '1'],
    ]);
    await session.close();
    rmSync(folder, { recursive: true });
  });

  it('a primary that acknowledges nothing is told from one that does', async () => {
    const set = (name: string, value: string): Promise<void> => execute(`ALTER SYSTEM SET ${name} = ${value}`, 'SELECT pg_reload_conf()');
    await set('synchronous_standby_names', "'absent'");
    await expect
      .poll(() => watched())
      .toEqual([3, expect.stringContaining('is the primary, but waits for a synchronous standby that is not there.')]);
    await set('synchronous_standby_names', "''");
    await set('default_transaction_read_only', 'on');
    await expect.poll(() => watched()).toEqual([3, expect.stringContaining('is the primary, but is set to read-only.')]);
  });
});
