/** The resync of a member of Patroni. Patroni is paused before the fork, so the fence does not race against it. */
import { expect, it } from 'vitest';
import { commandIn } from '../../src/cli/testing.ts';
import { AS_OWNER, commandsFor, postgresTool } from '../../tools/drills/recover/postgres-scenes.ts';
import { HOST, leader, member, missingForPatroni, request } from '../../tools/drills/table/patroni-servers.ts';
import { connect, stageOfTest } from '../support/split-postgres.ts';

/** After the first stop, the server is started as a standby with a delay, as by a cycle of Patroni that has met the exiting server. */
const STOP_AND_RESTART = `"$1" stop -m fast -D "$2"; mkdir "$2.once" || exit 0
  (sleep 1; touch "$2/standby.signal"; "$1" start -D "$2" -l "$2.restarted") >/dev/null 2>&1 &`;

it.skipIf(missingForPatroni().length > 0).for(['stays stopped', 'is restarted'])(
  'a member that %s keeps its name and slot (needs Patroni)',
  { timeout: 400_000 },
  async (fate) => {
    const stage = stageOfTest();
    const [winner, etcd] = await leader(stage, { postgresql: { use_pg_rewind: true } });
    const loser = await member(stage, etcd, '/replica');
    const client = await connect(winner);
    const query = 'SELECT application_name, usename, slot_name FROM pg_stat_replication JOIN pg_replication_slots ON active_pid = pid';
    const standbys = async () => (await client.query(query)).rows;
    await stage.until('the replica streams', async () => (await standbys()).length === 1);
    const before = await standbys();
    await request(winner, '/config', { pause: true });
    await stage.until('the replica is paused', async () => (await request(loser, '/patroni')).includes('"pause": true'));
    const config = JSON.parse(await request(loser, '/config'));
    await (await connect(loser)).query('SELECT pg_promote()');
    const data = stage.path(loser.name);
    const [commands] = Object.values(commandsFor(stage, loser.port, data));
    if (fate === 'is restarted') commands.stop = [...AS_OWNER, 'sh', '-c', STOP_AND_RESTART, 'sh', postgresTool('pg_ctl'), data];
    stage.write('hosts.json', JSON.stringify({ recover: 1, hosts: { [`${HOST}:${loser.port}`]: commands } }));
    const addresses = [winner, loser].map(({ port, api }) => `postgres://postgres@${HOST}:${port} patroni://${HOST}:${api}`).join(' ');
    const { lightcone } = commandIn(stage.folder);
    const { code, out, err } = await lightcone(
      `recover ${addresses} --apply --keep ${HOST}:${winner.port} --hosts hosts.json --timeout 20s`,
    );
    expect(code, out + err).toBe(0);
    expect(await standbys()).toEqual(before);
    expect(out).not.toContain('failed');
    if (fate === 'is restarted') expect(out).toContain('is running again');
    expect(JSON.parse(await request(winner, '/config'))).toEqual(config);
  },
);
