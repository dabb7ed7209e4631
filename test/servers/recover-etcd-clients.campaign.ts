/** What `lightcone recover` does for the clients of a losing etcd member, and about a member that is forced or does not start. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { commandIn } from '../../src/cli/testing.ts';
import { findBinary } from '../../src/clusters/adapters/index.ts';
import { commandsFor, forceNewCluster, nodeOf } from '../../tools/drills/recover/etcd-scenes.ts';
import { EtcdServer, etcdProgram } from '../../tools/drills/table/etcd-servers.ts';
import { stageOfTest } from '../support/split-postgres.ts';

const etcdctl = findBinary({ binary: 'etcdctl', package: 'etcd-client' });

describe.skipIf(etcdProgram === null || etcdctl === null)('recover on etcd (needs etcd and etcdctl)', { timeout: 240_000 }, () => {
  it('a new member that ended before it joined is started again by the next run', async () => {
    const stage = stageOfTest();
    const all = await EtcdServer.cluster(stage);
    const [winner, , loser] = all;
    await forceNewCluster(stage, loser);
    await loser.takesWrites();
    await winner.takesWrites();
    const commands = commandsFor(stage, loser)[nodeOf(loser)] as object;
    const recover = (changed: object) => {
      stage.write('hosts.json', JSON.stringify({ recover: 1, hosts: { [nodeOf(loser)]: { ...commands, ...changed } } }));
      const flags = `--apply --keep ${nodeOf(winner)} --hosts hosts.json --wait 20s --timeout 20s`;
      return commandIn(stage.folder).started(`recover ${all.map(({ url }) => url).join(' ')} ${flags}`).ended;
    };
    expect((await recover({ start: ['true'] })).err).toContain('it has not joined');
    const { code, out, err } = await recover({});
    expect(code, out + err).toBe(0);
  });

  it("the winner's history is copied before the compaction, and a resumed run keeps that copy", async () => {
    const stage = stageOfTest();
    const all = await EtcdServer.cluster(stage);
    const [winner, , loser] = all;
    await forceNewCluster(stage, loser);
    await loser.takesWrites();
    await winner.takesWrites();
    for (const value of ['overwritten value', 'current value']) await winner.put('config', value);
    for (let i = 0; i < 10; i++) await loser.put('filler', 'x');
    stage.write('hosts.json', JSON.stringify({ recover: 1, hosts: { [nodeOf(loser)]: { stop: ['false'] } } }));
    const flags = `--apply --keep ${nodeOf(winner)} --hosts hosts.json --timeout 20s`;
    const recover = () => commandIn(stage.folder).started(`recover ${all.map(({ url }) => url).join(' ')} ${flags}`).ended;
    const folder = stage.path('lightcone-recovery/1');
    const histories = () =>
      readdirSync(`${folder}/saved`).flatMap((name) => (name.includes('.history-') ? [readFileSync(`${folder}/saved/${name}`)] : []));

    const { out, err } = await recover();
    expect(out, err).toContain('is compacted up to');
    const copied = histories();
    expect(copied.map((bytes) => bytes.includes('overwritten value'))).toEqual([true]);
    expect(out).toContain('The compaction cannot be undone');

    // The journal of a run that was killed just after the compaction.
    const journal = readFileSync(`${folder}/journal.jsonl`, 'utf8');
    writeFileSync(`${folder}/journal.jsonl`, journal.slice(0, journal.lastIndexOf('\n', journal.indexOf('is compacted up to')) + 1));
    expect((await recover()).out).toContain('is compacted up to');
    expect(histories()).toEqual(copied);
  });

  it.for(['loser', 'winner'])('clients learn of discarded values if the %s has the higher revision', async (ahead) => {
    const stage = stageOfTest();
    const all = await EtcdServer.cluster(stage);
    const [winner, , loser] = all;
    for (const ID of [1, 2, 3]) await loser.call('lease/grant', { ID, TTL: 3600 });
    await loser.call('kv/put', { key: btoa('kept'), lease: 2 });
    await forceNewCluster(stage, loser);
    await loser.takesWrites();
    for (const lease of [1, 2]) await loser.call('kv/put', { key: btoa(`lock ${lease}`), lease });
    for (let i = 0; i < 60; i++) await (ahead === 'loser' ? loser : winner).put('filler', 'x');
    const revision = await loser.put('config', 'discarded');
    await stage.start('client', etcdctl as string, ['--endpoints', loser.url, 'watch', 'config', '--rev', String(revision)]);
    const clientSees = (text: string) =>
      stage.until(`the client sees "${text}"`, () => readFileSync(stage.path('client.log'), 'utf8').includes(text));
    await clientSees('discarded');

    const hosts = commandsFor(stage, loser);
    if (ahead === 'loser') (hosts[nodeOf(loser)] as { start: string[] }).start.push('--force-new-cluster');
    stage.write('hosts.json', JSON.stringify({ recover: 1, hosts }));
    const flags = `--apply --keep ${nodeOf(winner)} --hosts hosts.json --wait 90s --timeout 20s`;
    const { code, out, err } = await commandIn(stage.folder).started(`recover ${all.map(({ url }) => url).join(' ')} ${flags}`).ended;
    expect(code, out + err).toBe(0);

    await clientSees('required revision has been compacted');
    const { leases } = await winner.call('lease/leases');
    expect((leases as { ID: string }[]).map(({ ID }) => ID).sort()).toEqual(['2', '3']);
    expect(out).toContain('the lease 2 has lost keys');
    const { kvs } = await winner.call('kv/range', { key: btoa('k'), range_end: btoa('m') });
    expect(kvs).toMatchObject([{ key: btoa('kept') }]);
    const warnings = out.split('\n').filter((line) => line.includes('remove --force-new-cluster'));
    expect(warnings).toEqual(ahead === 'loser' ? [expect.stringContaining(`${nodeOf(loser)} runs with`)] : []);
  });
});
