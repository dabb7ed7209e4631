/** Split brains of etcd: a member that was forced into a cluster of its own, and a member with altered data. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { EtcdServer, etcdProgram } from '../table/etcd-servers.ts';
import type { Stage } from '../table/stage.ts';
import { PADDING, type RecoveryDrill, type Scene, savedFiles, savedLines, Writers } from './scene.ts';

export const nodeOf = ({ url }: EtcdServer): string => new URL(url).host;
const base64 = (text: string): string => Buffer.from(text).toString('base64');

export function commandsFor(stage: Stage, member: EtcdServer): { readonly [node: string]: object } {
  const { name, url, peerUrl, pid } = member;
  const pidFile = stage.path(`${name}.pid`);
  stage.atEnd(() => existsSync(pidFile) && process.kill(Number(readFileSync(pidFile, 'utf8')), 'SIGKILL'));
  const flags = `--name {name} --data-dir ${stage.path(name)} --listen-client-urls ${url} --advertise-client-urls ${url}
    --listen-peer-urls ${peerUrl} --initial-advertise-peer-urls {peerUrls} --initial-cluster {initialCluster} --initial-cluster-state existing`;
  return {
    [nodeOf(member)]: {
      stop: ['sh', '-c', `kill ${pid}; true`],
      replace: ['mv', stage.path(name), stage.path(`${name}.lost`)],
      start: ['sh', '-c', `"$@" >>${pidFile}.log 2>&1 & echo $! >${pidFile}`, 'sh', etcdProgram, ...flags.split(/\s+/)],
    },
  };
}

async function sceneOf(stage: Stage, winners: readonly EtcdServer[], losers: readonly EtcdServer[], write: typeof put): Promise<Scene> {
  const [winner, loser] = [winners[0], losers[0]] as [EtcdServer, EtcdServer];
  const servers = [...winners, ...losers].map(({ url }) => url);
  return {
    addresses: servers,
    watched: { servers, compareEveryMs: 60_000 },
    keep: nodeOf(winner),
    hosts: Object.assign({}, ...losers.map((member) => commandsFor(stage, member))),
    writers: await Writers.start(stage, [(name) => put(winner, name), (name) => write(loser, name)]),
    async lost(acknowledged, folder) {
      const { kvs = [] } = await winner.call('kv/range', { key: base64('side'), range_end: base64('sidf'), keys_only: true });
      const kept = (kvs as { key: string }[]).map(({ key }) => Buffer.from(key, 'base64').toString());
      const found = new Set([
        ...kept,
        ...savedLines<{ key: string; loser: unknown }>(folder, 'keys.jsonl').flatMap(({ key, loser: own }) => (own === null ? [] : [key])),
      ]);
      // The snapshot alone must also have every write that the winner lacks.
      const copies = savedFiles(folder, 'snapshot.db').map((path) => readFileSync(path));
      const isCopied = (name: string): boolean => kept.includes(name) || copies.some((bytes) => bytes.includes(name));
      return acknowledged.filter((name) => !found.has(name) || !isCopied(name));
    },
  };
}

const put = (member: EtcdServer, name: string): Promise<unknown> => member.put(name, PADDING);

/** The forced member listens for peers at another port, as if it were cut off. */
export async function forceNewCluster(stage: Stage, member: EtcdServer): Promise<void> {
  await member.stop();
  await member.start([member], ['--force-new-cluster', '--listen-peer-urls', `http://127.0.0.1:${await stage.ports.take()}`]);
}

async function forced(stage: Stage): Promise<Scene> {
  const [first, second, third] = await EtcdServer.cluster(stage);
  await forceNewCluster(stage, third);
  await third.takesWrites();
  return await sceneOf(stage, [first, second], [third], put);
}

/** A condition on the altered value holds only at the altered member, so the others never get that write. */
async function altered(stage: Stage): Promise<Scene> {
  const all = await EtcdServer.cluster(stage);
  const [first, second, third] = all;
  await third.put('word', 'AAAAAAAAAAAAAAAA');
  await third.stop();
  const file = stage.path(`${third.name}/member/snap/db`);
  writeFileSync(file, readFileSync(file, 'latin1').replaceAll('AAAAAAAAAAAAAAAA', 'AAAAAAAABAAAAAAA'), 'latin1');
  await third.start(all);
  await third.takesWrites();
  return await sceneOf(stage, [first, second], [third], async (member, name) => {
    const compare = [{ key: base64('word'), target: 'VALUE', result: 'EQUAL', value: base64('AAAAAAAABAAAAAAA') }];
    const success = [{ requestPut: { key: base64(name), value: base64(PADDING) } }];
    if ((await member.call('kv/txn', { compare, success })).succeeded !== true) throw new Error('the condition does not hold');
  });
}

const missing = (): readonly string[] => (etcdProgram === null ? ['etcd'] : []);

export const etcdScenes: readonly RecoveryDrill[] = [
  { name: 'recover-etcd', situation: 'one of three members was started with --force-new-cluster', missing, build: forced },
  {
    name: 'recover-etcd-altered',
    situation: 'one of three members has an altered value, and acknowledges writes that depend on it',
    missing,
    build: altered,
  },
];
