/** `lightcone recover` on etcd after --force-new-cluster: with logins, with a person who stops the loser, and with --undo. */
import { describe, expect, it } from 'vitest';
import { commandIn } from '../../src/cli/testing.ts';
import { commandsFor, forceNewCluster, nodeOf } from '../../tools/drills/recover/etcd-scenes.ts';
import { savedLines } from '../../tools/drills/recover/scene.ts';
import { EtcdServer, etcdProgram, leaderAmong, PASSWORD } from '../../tools/drills/table/etcd-servers.ts';
import { stageOfTest } from '../support/split-postgres.ts';

/** The loser has taken the write `early`. */
async function splitCluster({ hasLogins = false } = {}) {
  const stage = stageOfTest();
  const all = await EtcdServer.cluster(stage);
  const [first, second, loser] = all;
  if (hasLogins) await loser.requireLogin();
  await forceNewCluster(stage, loser);
  for (const member of all)
    await stage.until(`${member.name} takes writes`, async () => {
      if (hasLogins) await member.logIn('root');
      return (await member.put(member === loser ? 'early' : 'other', 'x')) > 0;
    });
  const kept = await leaderAmong(stage, [first, second]);
  const follower = kept === first ? second : first;
  const environment = { ETCDCTL_USER: 'root', ETCDCTL_PASSWORD: PASSWORD };
  const recover = (flags: string) => {
    const started = commandIn(stage.folder).started(
      `recover ${all.map(({ url }) => url).join(' ')} ${flags}`,
      hasLogins ? environment : {},
    );
    stage.atEnd(() => started.child.kill('SIGKILL'));
    return started;
  };
  /** Only these of the loser's commands are configured. */
  const apply = (commands: object) => {
    stage.write('hosts.json', JSON.stringify({ recover: 1, hosts: { [nodeOf(loser)]: commands } }));
    return recover(`--apply --keep ${nodeOf(kept)} --hosts hosts.json --wait 90s`);
  };
  const savedKeys = () => savedLines<{ key: string }>(stage.path('lightcone-recovery/1'), 'keys.jsonl').map(({ key }) => key);
  return { stage, kept, follower, loser, commands: commandsFor(stage, loser)[nodeOf(loser)], recover, apply, savedKeys };
}

const asksToStop = (out: string) => out.trimEnd().endsWith('systemctl stop etcd');

describe.skipIf(etcdProgram === null)('recover on etcd (needs etcd)', { timeout: 240_000 }, () => {
  it('with logins, the new member is promoted although the kept member no longer leads', async () => {
    const { stage, kept, follower, loser, commands, apply, savedKeys } = await splitCluster({ hasLogins: true });
    const { out, ended } = apply({ ...commands, stop: undefined });
    await stage.until('a person is asked', () => asksToStop(out()));
    await kept.call('maintenance/transfer-leadership', { targetID: await follower.id() });
    await loser.stop();
    const { code, err } = await ended;
    expect(code, out() + err).toBe(0);
    expect(savedKeys()).toEqual(['early']);
  });

  it('--undo lifts the fence after the command that stops the loser has failed', async () => {
    const { loser, commands, recover, apply } = await splitCluster();
    expect((await apply({ ...commands, stop: ['false'] }).ended).err).toContain('the command `stop`');
    await expect(loser.put('late', 'x')).rejects.toThrow('corrupt cluster');
    const { code, out, err } = await recover('--undo').ended;
    expect(code, out + err).toBe(0);
    expect(await loser.put('late', 'x')).toBeGreaterThan(0);
  });

  it('a write is saved that the loser takes while a person is asked to stop it', async () => {
    const { stage, loser, commands, apply, savedKeys } = await splitCluster();
    const { child, out, ended } = apply({ ...commands, stop: undefined });
    await stage.until('a person is asked', () => asksToStop(out()));
    child.kill('SIGSTOP');
    const { alarms } = await loser.call('maintenance/alarm', { action: 'GET' });
    for (const alarm of alarms as object[]) await loser.call('maintenance/alarm', { ...alarm, action: 'DEACTIVATE' });
    await loser.put('late', 'x');
    child.kill('SIGCONT');
    await stage.until('the write is saved', () => savedKeys().includes('late') && asksToStop(out()));
    await loser.stop();
    const { code, err } = await ended;
    expect(code, out() + err).toBe(0);
  });
});
