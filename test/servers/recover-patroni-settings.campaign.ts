/** The resync of a member of Patroni. Patroni is paused before the fork and may not rewind, so the test does not race against it. */
import { expect, it } from 'vitest';
import { commandIn } from '../../src/cli/testing.ts';
import { commandsFor } from '../../tools/drills/recover/postgres-scenes.ts';
import { HOST, leader, member, missingForPatroni, request } from '../../tools/drills/table/patroni-servers.ts';
import { connect, stageOfTest } from '../support/split-postgres.ts';

it.skipIf(missingForPatroni().length > 0)('a resynced member keeps its name and slot (needs Patroni)', { timeout: 400_000 }, async () => {
  const stage = stageOfTest();
  const [winner, etcd] = await leader(stage);
  const loser = await member(stage, etcd, '/replica');
  const client = await connect(winner);
  const query = 'SELECT application_name, usename, slot_name FROM pg_stat_replication JOIN pg_replication_slots ON active_pid = pid';
  const standbys = async () => (await client.query(query)).rows;
  await stage.until('the replica streams', async () => (await standbys()).length === 1);
  const before = await standbys();
  await request(winner, '/config', { pause: true });
  await stage.until('the replica is paused', async () => (await request(loser, '/patroni')).includes('"pause": true'));
  await (await connect(loser)).query('SELECT pg_promote()');
  stage.write('hosts.json', JSON.stringify({ recover: 1, hosts: commandsFor(stage, loser.port, stage.path(loser.name)) }));
  const addresses = [winner, loser].map(({ port, api }) => `postgres://postgres@${HOST}:${port} patroni://${HOST}:${api}`).join(' ');
  const { lightcone } = commandIn(stage.folder);
  const { code, out, err } = await lightcone(`recover ${addresses} --apply --keep ${HOST}:${winner.port} --hosts hosts.json --timeout 20s`);
  expect(code, out + err).toBe(0);
  expect(await standbys()).toEqual(before);
});
