/** The slower cases of servers that refuse the watcher something, and alerts across a restart of `lightcone watch`. */
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { commandIn } from '../../src/cli/testing.ts';
import { replicaSet } from '../../tools/drills/table/mongodb-servers.ts';
import { MysqlServer } from '../../tools/drills/table/mysql-servers.ts';
import { PASSWORD, PostgresServer } from '../../tools/drills/table/postgres-servers.ts';
import { RedisServer, redisProgram, SENTINEL_PASSWORD } from '../../tools/drills/table/redis-servers.ts';
import { condaBinary } from '../../tools/further-servers.ts';
import { hasPostgres } from '../support/own-postgres.ts';
import { stageOfTest } from '../support/split-postgres.ts';
import { verdictOf, watcherOf } from '../support/watched-servers.ts';

const environment = { PGPASSWORD: PASSWORD, MYSQL_PWD: PASSWORD, MONGODB_PASSWORD: PASSWORD };
const addressOf = ({ port }: RedisServer, login = ''): string => `redis://${login}127.0.0.1:${port}`;

describe.skipIf(!hasPostgres)('PostgreSQL (needs its server: npx lightcone doctor)', () => {
  it('no single refused function makes an outage or a loss, and each is read again once it is granted', async () => {
    const primary = await PostgresServer.primary(stageOfTest());
    const standby = await primary.standby();
    const poll = watcherOf([primary.address(), standby.address()], environment);
    const names = `pg_control_system pg_control_checkpoint pg_control_recovery pg_postmaster_start_time inet_server_addr pg_current_wal_lsn
      pg_last_wal_replay_lsn pg_last_wal_receive_lsn pg_walfile_name txid_current_snapshot pg_stat_get_wal_receiver pg_stat_get_wal_senders
      pg_get_replication_slots pg_stat_get_subscription pg_stat_get_activity pg_show_all_settings pg_is_wal_replay_paused pg_stat_get_archiver`;
    for (const name of names.split(/\s+/)) {
      await primary.sql(`REVOKE EXECUTE ON FUNCTION ${name} FROM PUBLIC`);
      await standby.catchUp(primary);
      const finding = await poll();
      expect(finding.state, `${name}: ${finding.sentence}`).toMatch(/^(one-truth|unverified)$/);
      expect(JSON.stringify(finding)).toContain(`GRANT EXECUTE ON FUNCTION ${name} TO watcher`);
      await primary.sql(`GRANT EXECUTE ON FUNCTION ${name} TO PUBLIC`);
      await expect.poll(() => verdictOf(poll)).toMatch(/^one-truth: .* 1 standby agrees\.$/);
    }
  });

  it('a primary whose postmaster is frozen cannot write, although its other processes run', async () => {
    const primary = await PostgresServer.primary(stageOfTest());
    const standby = await primary.standby();
    const postmaster = Number.parseInt(readFileSync(join(primary.data, 'postmaster.pid'), 'utf8'), 10);
    process.kill(postmaster, 'SIGSTOP');
    const { evidence } = await watcherOf([primary.address(), standby.address()], environment, 1000)();
    process.kill(postmaster, 'SIGCONT');
    expect(evidence[0]).toEqual({ node: primary.node, silence: 'did not answer in time', cause: 'full' });
  });
});

describe.skipIf(redisProgram === null)('Redis (needs its server: npx lightcone doctor)', () => {
  it("a primary that stops listening cannot write, although the watcher's and the replica's connections stay open", async () => {
    const stage = stageOfTest();
    const primary = await RedisServer.primary(stage);
    const poll = watcherOf([primary, await primary.replica()].map((server) => addressOf(server)));
    expect(await verdictOf(poll)).toMatch(/^one-truth/);
    await primary.call(`CONFIG SET port ${await stage.ports.take()}`);
    await expect.poll(() => verdictOf(poll)).toMatch(/^cannot-write: .*refuses connections/);
  });

  it('a Redis Cluster that refuses CLUSTER commands has no rival primaries, and unowned slots are found with the rest', async () => {
    const servers = await RedisServer.cluster(stageOfTest());
    const verdictWith = async (rights: (i: number) => string): Promise<string> => {
      for (const [i, server] of servers.entries()) await server.call(`ACL SETUSER watcher reset on >example +info ${rights(i)}`.trim());
      return await verdictOf(watcherOf(servers.map((server) => addressOf(server, 'watcher:example@'))));
    };
    expect(await verdictWith(() => '')).toMatch(/^watcher-problem: .*\+cluster\|nodes/);
    expect(await verdictWith(() => '+cluster|nodes')).toMatch(/^watcher-problem: .*\+cluster\|info/);
    expect(await verdictWith((i) => (i === 0 ? '' : '+cluster'))).toMatch(/^watcher-problem: .*\+cluster\|nodes/);
    await servers[0].call('CLUSTER DELSLOTS 1');
    expect(await verdictWith((i) => (i === 1 ? '+cluster|nodes' : '+cluster'))).toMatch(/^cannot-write/);
  });

  it('a Sentinel that refuses two subcommands still names the primary', async () => {
    const primary = await RedisServer.primary(stageOfTest());
    const replica = await primary.replica();
    const sentinel = await primary.sentinel();
    await sentinel.call(`ACL SETUSER watcher on >${SENTINEL_PASSWORD} +info +sentinel|masters`);
    const address = `redis-sentinel://watcher:${SENTINEL_PASSWORD}@127.0.0.1:${sentinel.port}/shop`;
    const { sentence, evidence } = await watcherOf([addressOf(primary), addressOf(replica), address])();
    expect(sentence).toMatch(/SENTINEL REPLICAS .* and refuses the command SENTINEL CKQUORUM/);
    expect(evidence).toMatchObject([{ membership: 'monitor', faults: [] }]);
  });

  it('after kill -9, the alert that has ended is resolved, in a group that still fires', async () => {
    const stage = stageOfTest();
    const [first, second, third] = [await RedisServer.primary(stage), await RedisServer.primary(stage), await RedisServer.primary(stage)];
    await third.call(`REPLICAOF 127.0.0.1 ${first.port}`);
    await third.call('CONFIG REWRITE');
    await third.kill();
    const messages: string[] = [];
    const port = await stage.ports.take();
    const hook = createServer(async (request, response) => {
      const { status, alerts } = JSON.parse(Buffer.concat(await request.toArray()).toString());
      const told = alerts.map((alert: { status: string; labels: { alertname: string } }) => `${alert.labels.alertname} ${alert.status}`);
      messages.push(`${status}: ${told.sort().join(', ')}`);
      response.end();
    }).listen(port, '127.0.0.1');
    onTestFinished(() => void hook.close());
    const line = `watch --timeout 10s --alert webhook=http://127.0.0.1:${port}/ ${[first, second, third].map((one) => addressOf(one)).join(' ')}`;
    const watchUntil = async (message: string): Promise<void> => {
      const watch = commandIn(stage.folder).started(line, { XDG_STATE_HOME: stage.path('state') });
      try {
        await expect.poll(() => messages, { timeout: 150_000 }).toContain(message);
      } finally {
        watch.child.kill('SIGKILL');
        await watch.ended;
      }
    };
    await watchUntil('firing: LightconeServerSilent firing, LightconeSplitBrain firing');
    await third.start();
    await watchUntil('firing: LightconeServerSilent resolved, LightconeSplitBrain firing');
    expect(messages.join()).not.toContain('LightconeSplitBrain resolved');
  });
});

it.skipIf(condaBinary('mysql') === null)('a MySQL source that admits only an administrator cannot write (needs MySQL)', async () => {
  const source = await MysqlServer.start(stageOfTest(), 'mysql');
  const poll = watcherOf([source.address('admin')], environment);
  expect(await verdictOf(poll)).toMatch(/^one-truth/);
  await source.hold('SET GLOBAL max_connections = 1');
  await expect.poll(() => verdictOf(poll)).toMatch(/^cannot-write: .*except that of an administrator/);
});

it.skipIf(condaBinary('mongodb') === null)('a MongoDB primary that refuses currentOp is judged on the rest (needs MongoDB)', async () => {
  const servers = await replicaSet(stageOfTest());
  const actions = ['replSetGetStatus', 'replSetGetConfig', 'serverStatus', 'getDefaultRWConcern'];
  await servers[0].run({ createRole: 'partial', privileges: [{ resource: { cluster: true }, actions }], roles: [] });
  await servers[0].run({ grantRolesToUser: 'guest', roles: ['partial'], writeConcern: { w: 3 } });
  const poll = watcherOf([`mongodb://guest@${servers.map(({ host }) => host).join(',')}/?authSource=admin`], environment);
  await expect.poll(() => verdictOf(poll)).toMatch(/^unverified: .*refuses currentOp \(MONGODB_13\)/);
  await servers[0].run({ setUserWriteBlockMode: 1, global: true });
  await expect.poll(() => verdictOf(poll)).toMatch(/^cannot-write: .*setUserWriteBlockMode/);
});
