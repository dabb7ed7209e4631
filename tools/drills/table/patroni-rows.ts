/** The drills of Patroni. */
import { HOST, leader, type Member, member, missingForPatroni, request, tool, USER } from './patroni-servers.ts';
import { pages, quiet, type SystemDrills, ticket } from './row.ts';
import type { Stage } from './stage.ts';

const watch = (stage: Stage, ...members: readonly Member[]): Promise<void> =>
  stage.watch({ servers: members.map(({ api }) => `patroni://${HOST}:${api}`) });

export const patroniDrills: SystemDrills = {
  system: 'Patroni',
  missing: missingForPatroni,
  rows: [
    {
      name: 'patroni-strict-without-standby',
      situation: '`synchronous_mode_strict` is turned on, and there is no standby',
      expected: pages('cannot-write', 'cannot-write', { says: /synchronous standby/ }),
      async run(stage) {
        const [primary] = await leader(stage);
        await watch(stage, primary);
        await request(primary, '/config', { synchronous_mode: true, synchronous_mode_strict: true });
      },
    },
    {
      name: 'patroni-replica-not-streaming',
      situation: 'in a paused cluster, the replica can no longer log in for replication',
      expected: ticket('replica-detached', 'replica-detached'),
      async run(stage) {
        const [primary, etcd] = await leader(stage);
        const replica = await member(stage, etcd, '/replica');
        await watch(stage, primary, replica);
        await request(primary, '/config', { pause: true });
        const statements = ['ALTER ROLE replicator NOLOGIN', 'SELECT pg_terminate_backend(pid) FROM pg_stat_replication'];
        await tool(stage, 'psql', '-h', HOST, '-p', `${primary.port}`, '-U', USER, ...statements.flatMap((one) => ['-c', one]));
      },
    },
    {
      name: 'patroni-paused',
      situation: 'the cluster is paused',
      expected: ticket('degraded', 'degraded', { says: /Patroni is paused/ }),
      async run(stage) {
        const [primary, etcd] = await leader(stage);
        await watch(stage, primary, await member(stage, etcd, '/replica'));
        await request(primary, '/config', { pause: true });
      },
    },
    {
      name: 'patroni-standby-cluster',
      situation: 'a standby cluster',
      expected: quiet('no alert', /standby cluster/),
      async run(stage) {
        const [{ port }, etcd] = await leader(stage);
        const standby = await member(stage, etcd, '/standby-leader', 'copy', { standby_cluster: { host: HOST, port } });
        await watch(stage, standby);
      },
    },
  ],
};
