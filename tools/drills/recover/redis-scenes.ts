/** Split brains of Redis, with and without Sentinel. */
import { dirname } from 'node:path';
import { RedisServer, redisProgram, SENTINEL_PASSWORD } from '../table/redis-servers.ts';
import type { Stage } from '../table/stage.ts';
import { PADDING, type RecoveryDrill, type Scene, savedFiles, savedLines, Writers } from './scene.ts';

const addressOf = ({ port }: RedisServer): string => `redis://127.0.0.1:${port}`;
const keysOf = async (server: RedisServer): Promise<readonly string[]> => (await server.call('KEYS side*')) as readonly string[];

async function sceneOf(
  stage: Stage,
  winner: RedisServer,
  loser: RedisServer,
  others: readonly RedisServer[],
  sentinel?: RedisServer,
): Promise<Scene> {
  const servers = [winner, loser, ...others].map(addressOf);
  const sentinels = (login: string): string[] =>
    sentinel === undefined ? [] : [`redis-sentinel://${login}127.0.0.1:${sentinel.port}/shop`];
  const writeAt = (server: RedisServer) => (name: string) => server.call(`SET ${name} ${PADDING}`);
  return {
    addresses: [...servers, ...sentinels(`:${SENTINEL_PASSWORD}@`)],
    watched: { servers: [...servers, ...sentinels('')], sentinelPasswordFile: stage.write('sentinel-password', SENTINEL_PASSWORD, 0o600) },
    keep: `127.0.0.1:${winner.port}`,
    hosts: {},
    writers: await Writers.start(stage, [writeAt(winner), writeAt(loser)]),
    async lost(acknowledged, folder) {
      const kept = await keysOf(winner);
      const commands = savedLines<{ command: string[] }>(folder, 'commands.jsonl').map(({ command }) => command[1]);
      const copied = new Set(kept);
      for (const copy of savedFiles(folder, 'dump.rdb'))
        for (const key of await keysOf(await RedisServer.primary(stage, `dir ${dirname(copy)}`))) copied.add(key);
      // The copy must have every write that the winner lacks. Where there are commands, so must they.
      return acknowledged.filter((name) => !copied.has(name) || (commands.length > 0 && !kept.includes(name) && !commands.includes(name)));
    },
  };
}

async function split(stage: Stage, ...settings: readonly string[]): Promise<Scene> {
  const old = await RedisServer.primary(stage, ...settings);
  const [promoted, follower] = [await old.replica(...settings), await old.replica()];
  await old.call('SET shared 1');
  await old.call('WAIT 2 5000');
  await promoted.call('REPLICAOF NO ONE');
  return await sceneOf(stage, promoted, old, [follower]);
}

async function underSentinel(stage: Stage, keepsPrimary: boolean): Promise<Scene> {
  const primary = await RedisServer.primary(stage);
  const [promoted, follower] = [await primary.replica(), await primary.replica()];
  const sentinel = await primary.sentinel();
  await promoted.call('REPLICAOF NO ONE');
  const [winner, loser] = keepsPrimary ? [primary, promoted] : [promoted, primary];
  return await sceneOf(stage, winner, loser, [follower], sentinel);
}

const missing = (): readonly string[] => (redisProgram === null ? ['redis-server'] : []);

export const redisScenes: readonly RecoveryDrill[] = [
  { name: 'recover-redis', situation: 'a replica was promoted and is kept; the old primary has another replica', missing, build: split },
  {
    name: 'recover-redis-short-backlog',
    situation: 'the same, but the backlog no longer reaches the fork',
    missing,
    build: (stage) => split(stage, 'repl-backlog-size 16kb', 'rdbcompression no'),
  },
  {
    name: 'recover-redis-sentinel',
    situation: "a replica was promoted behind Sentinel's back; Sentinel's primary is kept",
    missing,
    build: (stage) => underSentinel(stage, true),
  },
  {
    name: 'recover-redis-sentinel-switch',
    situation: 'the same, but the promoted replica is kept, and Sentinel must name it',
    missing,
    build: (stage) => underSentinel(stage, false),
  },
];
