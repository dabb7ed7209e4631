/** After `lightcone recover`, every Redis server and Sentinel starts from its own configuration, in the right role. */
import { execSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { runInProcess } from '../../src/cli/testing.ts';
import { type RedisServer, redisProgram, SENTINEL_PASSWORD } from '../../tools/drills/table/redis-servers.ts';
import { stageOfTest } from '../support/split-postgres.ts';
import { nodeOf, redisPair } from '../support/split-redis.ts';

const pathOf = async (server: RedisServer) => (await server.info()).config_file as string;
const readFiles = (...servers: RedisServer[]) => Promise.all(servers.map(async (server) => readFileSync(await pathOf(server), 'utf8')));

async function restart(...servers: RedisServer[]) {
  for (const server of servers) await server.kill();
  for (const server of servers) await server.start();
}

describe.skipIf(redisProgram === null)('restarts after a recovery of Redis (needs redis-server)', { timeout: 120_000 }, () => {
  // Without its process title, a server looks like one on another machine.
  it.each([
    ['user default on nopass ~* &* +@all', 'set-proc-title yes', 'includes other files'],
    ['user shop on >secret ~* +@all', 'set-proc-title no', 'may declare the user shop a second time'],
  ])('with an included `%s` and %s, no file is rewritten, and the printed edits store the roles', async (user, title, reason) => {
    const { loser, winner, fork, recover } = await redisPair(title, `include ${stageOfTest().write('users.conf', user)}`);
    await fork();
    const before = await readFiles(loser, winner);
    expect((await recover('--apply')).err).toMatch(new RegExp(`nothing was changed.*${reason}.*--manual-roles`));
    const { code, out, err } = await recover('--apply --manual-roles');
    expect(code, out + err).toBe(0);
    expect(await readFiles(loser, winner)).toEqual(before);
    expect(out).toMatch(new RegExp(`before ${nodeOf(winner)} restarts.*LOSE ITS DATA`));
    const [steps = '', result] = out.split('What to do next');
    expect(result).toContain(`Warning: before ${nodeOf(winner)} restarts`);
    for (const [, path = '', added = ''] of steps.matchAll(/remove every replicaof and slaveof from (\S+),(?:.*add `(.*)`)?/g))
      writeFileSync(path, `${readFileSync(path, 'utf8').replace(/^replicaof .*/m, '')}\n${added}`);
    await restart(winner, loser);
    expect([(await winner.info()).role, (await loser.info()).master_port]).toEqual(['master', `${winner.port}`]);
  });

  it('a winner whose command line has --replicaof is an obstacle', async () => {
    const { loser, winner, fork, recover } = await redisPair();
    writeFileSync(await pathOf(winner), String(await readFiles(winner)).replace(/^replicaof .*/m, ''));
    await winner.kill();
    await winner.spawn('--replicaof', '127.0.0.1', `${loser.port}`);
    await winner.isLinked();
    await fork();
    expect((await recover('--apply')).err).toMatch(/nothing was changed.*--replicaof on its command line/);
  });

  it('a configuration file that two servers share is an obstacle', async () => {
    const { loser, winner, fork, recover } = await redisPair('set-proc-title no');
    const path = await pathOf(loser);
    await winner.kill();
    const options = ['--port', `${winner.port}`, '--replicaof', '127.0.0.1', `${loser.port}`];
    await stageOfTest().start('second', redisProgram as string, [path, ...options]);
    await winner.isLinked();
    await fork();
    expect((await recover('--apply')).err).toMatch(/nothing was changed.*may share its configuration file/);
  });

  it('a winner that has always been the primary keeps its file, and a rewritten loser starts', async () => {
    const { loser: primary, winner: promoted, stage, fork } = await redisPair('set-proc-title no');
    await fork();
    const before = await readFiles(primary);
    const { code, out, err } = await runInProcess(
      `recover redis://${nodeOf(primary)} redis://${nodeOf(promoted)} --apply --keep ${nodeOf(primary)} --folder ${stage.path('recovery')}`,
    );
    expect(code, out + err).toBe(0);
    expect(await readFiles(primary)).toEqual(before);
    await restart(primary, promoted);
    expect((await promoted.info()).master_port).toBe(`${primary.port}`);
  });

  it('a Sentinel that knows only the loser is a split brain for watch, and an obstacle that the printed command removes', async () => {
    const { loser, winner, fork, recover } = await redisPair();
    await fork();
    const sentinels = [await winner.startSentinel(), await loser.startSentinel()];
    const addresses = sentinels.map((sentinel) => `redis-sentinel://:${SENTINEL_PASSWORD}@${nodeOf(sentinel)}/shop`).join(' ');
    const watched = await runInProcess(`watch --once --timeout 20s redis://${nodeOf(loser)} redis://${nodeOf(winner)} ${addresses}`);
    expect(watched.out).toMatch(/^Split brain/m);
    const refusal = (await recover(`${addresses} --apply --wait 10s`)).err;
    expect(refusal).toMatch(/nothing was changed, because the Sentinel \S+ does not know/);
    execSync(/`(redis-cli .*)`/.exec((await recover(addresses)).out)?.[1] as string, {
      env: { ...process.env, REDISCLI_AUTH: SENTINEL_PASSWORD },
    });
    const { code, out, err } = await recover(`${addresses} --apply`);
    expect(code, out + err).toBe(0);
    await restart(winner, loser, ...sentinels);
    expect([(await winner.info()).role, (await loser.info()).role]).toEqual(['master', 'slave']);
    for (const file of await readFiles(...sentinels)) {
      expect(file).toContain(`monitor shop 127.0.0.1 ${winner.port}`);
      expect(file).not.toContain('rename-command');
    }
  });
});
