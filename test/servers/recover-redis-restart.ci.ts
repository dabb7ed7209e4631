/** After `lightcone recover`, every Redis server and Sentinel starts from its own configuration, in the right role. */
import { execSync } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, chmodSync, readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { describe, expect, it, onTestFinished } from 'vitest';
import { run } from '../../src/cli/index.ts';
import { recordingIo, runInProcess } from '../../src/cli/testing.ts';
import { FENCE_REPLICAS } from '../../src/production/watch/index.ts';
import { type RedisServer, redisProgram, SENTINEL_PASSWORD } from '../../tools/drills/table/redis-servers.ts';
import type { Stage } from '../../tools/drills/table/stage.ts';
import { stageOfTest } from '../support/split-postgres.ts';
import { nodeOf, redisPair } from '../support/split-redis.ts';

const DEFAULT_USER = 'user default on nopass ~* &* +@all';

const pathOf = async (server: RedisServer) => (await server.info()).config_file as string;
const readFiles = (...servers: RedisServer[]) => Promise.all(servers.map(async (server) => readFileSync(await pathOf(server), 'utf8')));

async function restart(...servers: RedisServer[]) {
  for (const server of servers) await server.kill();
  for (const server of servers) await server.start();
}

const hostsWith = (stage: Stage, server: RedisServer, replace: string[]) =>
  stage.write('hosts.json', JSON.stringify({ recover: 1, hosts: { [nodeOf(server)]: { replace } } }));

/** Follows the warnings at the end of the output: it removes `replicaof` from each file, and adds the quoted lines. */
function makePrintedEdits(out: string) {
  const warnings = out
    .replace(/\s+/g, ' ')
    .matchAll(/Warning: before \S+ restarts, remove every replicaof and slaveof from (\S+),(.*?)(?=Warning|The verified copy)/g);
  for (const [, path = '', rest = ''] of warnings) {
    const added = [...rest.matchAll(/`(.*?)`/g)].map(([, line]) => line);
    writeFileSync(path, [readFileSync(path, 'utf8').replace(/^replicaof .*/m, ''), ...added].join('\n'));
  }
}

/** Interrupts a recovery while the loser, whose role is stored, waits for its snapshot. */
async function interruptedDuringResync() {
  const pair = await redisPair('min-replicas-max-lag 7');
  const { stage, loser, winner } = pair;
  await pair.fork();
  // Without a write of its own, the loser needs no snapshot.
  await loser.call('SET lost 1');
  const syncsBefore = (await winner.info()).sync_full;
  await winner.call('CONFIG SET repl-diskless-sync yes');
  await winner.call('CONFIG SET repl-diskless-sync-delay 3600');
  const io = recordingIo();
  const options = ['--apply', '--keep', nodeOf(winner), '--folder', stage.path('lightcone-recovery')];
  const interrupted = run(['recover', `redis://${nodeOf(loser)}`, `redis://${nodeOf(winner)}`, ...options], io);
  await stage.until('the file has the role', async () => /^replicaof/m.test(String(await readFiles(loser))));
  await stage.until('the loser has asked for a snapshot', async () => (await winner.info()).sync_full !== syncsBefore);
  io.interrupt();
  expect(await interrupted, io.errText()).toBe(130);
  await winner.call('CONFIG SET repl-diskless-sync-delay 0');
  return pair;
}

describe.skipIf(redisProgram === null)('restarts after a recovery of Redis (needs redis-server)', { timeout: 120_000 }, () => {
  it('with an included file, no file is edited, and the printed edits store the roles', async () => {
    const { loser, winner, fork, recover } = await redisPair(`include ${stageOfTest().write('users.conf', DEFAULT_USER)}`);
    await fork();
    const before = await readFiles(loser, winner);
    expect((await recover('--apply')).err).toMatch(/nothing was changed.*includes other files.*--manual-roles/);
    const { code, out, err } = await recover('--apply --manual-roles');
    expect(code, out + err).toBe(0);
    expect(await readFiles(loser, winner)).toEqual(before);
    expect(out).toMatch(new RegExp(`before ${nodeOf(winner)} restarts.*LOSE ITS DATA`));
    makePrintedEdits(out);
    await restart(winner, loser);
    expect([(await winner.info()).role, (await loser.info()).master_port]).toEqual(['master', `${winner.port}`]);
  });

  it.each(['yes', 'no'])('with --user default on its command line and set-proc-title %s, a loser keeps its file', async (title) => {
    const { loser, winner, fork, recover } = await redisPair(`set-proc-title ${title}`);
    await fork();
    await loser.kill();
    await loser.start(...`--${DEFAULT_USER}`.split(' '));
    const before = await readFiles(loser, winner);
    expect((await recover('--apply --same-cluster')).err).toMatch(/nothing was changed.*its command line may have options.*--manual-roles/);
    expect(await readFiles(loser, winner)).toEqual(before);
  });

  it.each([
    ['only on its command line', '', 'seems to have --replicaof on its command line'],
    ['in its file and on its command line', '$&', 'its command line may have options'],
    ['on its command line, and a rewritten file', '# Generated by CONFIG REWRITE', 'its command line may have options'],
  ])('a winner with replicaof %s is an obstacle, because a restart would leave two replicas', async (_where, line, reason) => {
    const { loser, winner, fork, recover } = await redisPair();
    writeFileSync(await pathOf(winner), String(await readFiles(winner)).replace(/^replicaof .*/m, line));
    await winner.kill();
    await winner.start('--replicaof', '127.0.0.1', `${loser.port}`);
    await winner.isLinked();
    await fork();
    const before = await readFiles(loser, winner);
    expect((await recover('--apply')).err).toMatch(new RegExp(`nothing was changed.*role of ${nodeOf(winner)}.*${reason}`));
    expect(await readFiles(loser, winner)).toEqual(before);
  });

  it('a server that is not known to be on this machine is an obstacle', async () => {
    // The address 127.0.0.2 belongs to no interface.
    const { stage, loser, winner, fork } = await redisPair('bind 127.0.0.1 127.0.0.2');
    await fork();
    const addresses = `redis://127.0.0.2:${loser.port} redis://${nodeOf(winner)}`;
    const { err } = await runInProcess(`recover ${addresses} --apply --keep ${nodeOf(winner)} --folder ${stage.path('recovery')}`);
    expect(err).toMatch(/nothing was changed.*can be read only on its own Linux machine.*--manual-roles/);
  });

  it('a server behind a tunnel is an obstacle, because its process id may be that of another machine', async () => {
    const { stage, loser, winner, fork } = await redisPair();
    await fork();
    const tunnel = createServer((client) => pipeline(client, connect(loser.port, '127.0.0.1'), client, () => {})).listen(0, '127.0.0.1');
    onTestFinished(() => void tunnel.close());
    await once(tunnel, 'listening');
    const addresses = `redis://127.0.0.1:${(tunnel.address() as AddressInfo).port} redis://${nodeOf(winner)}`;
    const before = await readFiles(loser, winner);
    const { err } = await runInProcess(`recover ${addresses} --apply --keep ${nodeOf(winner)} --folder ${stage.path('recovery')}`);
    expect(err).toMatch(/nothing was changed.*through another port than its own.*--manual-roles/);
    expect(await readFiles(loser, winner)).toEqual(before);
  });

  it('a role that is lost from a file during the recovery is stored again at the end', async () => {
    const { stage, loser, winner, fork, recover } = await redisPair();
    await fork();
    const [original = ''] = await readFiles(winner);
    expect((await recover(`--apply --hosts ${hostsWith(stage, loser, ['false'])}`)).err).toContain('the command `replace`');
    writeFileSync(await pathOf(winner), original);
    const { code, out, err } = await recover('--apply');
    expect(code, out + err).toBe(0);
    expect(out).not.toContain('Warning');
    await restart(winner, loser);
    expect([(await winner.info()).role, (await loser.info()).master_port]).toEqual(['master', `${winner.port}`]);
  });

  it('only the roles and the login change in the files, also beside a quoted key pattern and an edit that waits for a restart', async () => {
    const password = `it's "ü" \\ 1`;
    const { loser, winner, own, other, fork, recover } = await redisPair(`user app on >secret "~tenant:o'brien:*" +@all`);
    await fork();
    await other.acl('SETUSER', 'copier', 'on', `>${password}`, '+@all');
    await own.config('SET', 'masteruser', 'copier', 'masterauth', password);
    appendFileSync(await pathOf(winner), '\nmaxmemory 2gb');
    const [ofLoser, ofWinner = ''] = await readFiles(loser, winner);
    const { code, out, err } = await recover('--apply');
    expect(code, out + err).toBe(0);
    const added = [
      'masteruser "copier"',
      String.raw`masterauth "it\x27s\x20\x22\xc3\xbc\x22\x20\x5c\x201"`,
      `replicaof 127.0.0.1 ${winner.port}`,
    ];
    expect(await readFiles(loser, winner)).toEqual([
      [ofLoser, '# Added by lightcone recover', ...added, ''].join('\n'),
      ofWinner.replace('replicaof', '# was:   '),
    ]);
    await restart(loser);
    await loser.isLinked();
    await restart(winner);
    expect((await winner.info()).role).toBe('master');
  });

  it.each([
    ['read-only', (path: string) => chmodSync(path, 0o444)],
    [
      'a symbolic link',
      (path: string) => {
        renameSync(path, `${path}.target`);
        symlinkSync(`${path}.target`, path);
      },
    ],
  ])('a file that is %s is an obstacle', async (_kind, change) => {
    const { loser, fork, recover } = await redisPair();
    await fork();
    change(await pathOf(loser));
    expect((await recover('--apply')).err).toMatch(/nothing was changed.*is read-only, a symbolic link.*--manual-roles/);
  });

  it.each(['', ' --manual-roles'])('the fence that an earlier release has stored is removed by a resumed --apply%s', async (flag) => {
    const { loser, recover, folder } = await interruptedDuringResync();
    await loser.call('CONFIG REWRITE');
    const fact = { at: new Date().toISOString(), type: 'fact', key: `rewrote the file of ${nodeOf(loser)}`, value: true };
    appendFileSync(`${folder}/journal.jsonl`, `${JSON.stringify(fact)}\n`);
    expect(String(await readFiles(loser))).toContain(`to-write ${FENCE_REPLICAS}`);
    const { code, out, err } = await recover(`--apply${flag}`);
    expect(code, out + err).toBe(0);
    makePrintedEdits(out);
    await restart(loser);
    await loser.call('REPLICAOF NO ONE');
    expect(await loser.call('SET after-a-later-failover 1')).toBe('OK');
    expect(await loser.call('CONFIG GET min-replicas-max-lag')).toEqual(['min-replicas-max-lag', '7']);
  });

  it('a restart of the winner during the resync is confirmed only by --accept-restart with the id of that restart', async () => {
    const { loser, winner, recover } = await interruptedDuringResync();
    await winner.call('MSET kept 1 other 2');
    await winner.call('SAVE');
    await restart(winner);
    const first = (await recover('--apply --same-cluster')).err;
    expect(first).toContain('has restarted during the recovery, and holds 2 keys, where the plan found 0 keys');
    await restart(winner);
    const flagIn = (text: string) => /--accept-restart \w{8}/.exec(text)?.[0];
    const second = (await recover(`--apply ${flagIn(first)}`)).err;
    expect(second).toContain('has restarted during the recovery');
    const { code, out, err } = await recover(`--apply ${flagIn(second)}`);
    expect(code, out + err).toBe(0);
    expect(await loser.call('EXISTS kept')).toBe(1);
    expect(await loser.call('CONFIG GET min-replicas-to-write')).toEqual(['min-replicas-to-write', '0']);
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

  it('a winner that has always been the primary keeps its file, and an edited loser starts', async () => {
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
    const { stage, loser, winner, fork, recover } = await redisPair();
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
    // The winner's role is stored before the loser follows it, or a stop during the sync would leave two replicas in the files.
    expect((await recover(`${addresses} --apply --hosts ${hostsWith(stage, loser, ['false'])}`)).err).toContain('the command `replace`');
    expect(String(await readFiles(winner))).not.toMatch(/^replicaof/m);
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
