/** Whether a server can be a replica of the winner. A replica drops its data before it finds that it cannot load the new data. */
import { databasesIn, type Fields, listOf, type Server } from './server.ts';

/** Valkey was forked from Redis 7.2. */
const LAST_SHARED_RELEASE = 7002;

/** Valkey also reports a `redis_version`, which is always 7.2. */
function releaseOf({ server_name, valkey_version, redis_version }: Fields): { product: string; version: string; rank: number } {
  const version = valkey_version ?? redis_version ?? 'unknown';
  const [, major, minor] = /^(\d+)\.(\d+)\./.exec(version) ?? [];
  return {
    product: valkey_version === undefined ? (server_name ?? 'redis') : 'valkey',
    version,
    rank: Number(major) * 1000 + Number(minor),
  };
}

/** Each release may add encodings and commands, so only the same or a later release in the primary's line of descent is safe. */
export function canFollowRelease(replica: Fields, primary: Fields): boolean {
  const [own, other] = [releaseOf(replica), releaseOf(primary)];
  const isShared = other.rank <= LAST_SHARED_RELEASE && [own, other].every(({ product }) => /^(redis|valkey)$/.test(product));
  return own.rank >= other.rank && (own.product === other.product || isShared);
}

async function readModules(server: Server): Promise<ReadonlyMap<string, number>> {
  const lines = String(await server.call('INFO', 'modules')).matchAll(/^module:name=([^,]+),ver=(\d+)/gm);
  return new Map([...lines].map(([, name = '', version]) => [name, Number(version)]));
}

async function checkModules(server: Server, winner: Server): Promise<readonly string[]> {
  const own = await readModules(server);
  return [...(await readModules(winner))]
    .filter(([name, version]) => (own.get(name) ?? -1) < version)
    .map(([name, version]) => `${server.node} lacks the module ${name} of ${winner.node}, in version ${version} or later: load it there`);
}

/** A replica skips a command that it does not know, and its data then differ. */
async function checkCommands(server: Server, winner: Server): Promise<readonly string[]> {
  const statistics = String(await winner.call('INFO', 'commandstats'));
  const used = ((await winner.writeCommands()) ?? []).filter((name) => statistics.includes(`cmdstat_${name}:`));
  if (used.length === 0) return [];
  const own = listOf(await server.tryCall('COMMAND', 'INFO', ...used));
  const other = listOf(await winner.tryCall('COMMAND', 'INFO', ...used));
  return used
    .filter((_, i) => own[i] === null && other[i] !== null)
    .map(
      (name) => `${server.node} lacks the command ${name.toUpperCase()}, which ${winner.node} replicates: remove its rename-command there`,
    );
}

async function checkCapacity(server: Server, winner: Server, own: Fields, other: Fields): Promise<readonly string[]> {
  const found: string[] = [];
  const highest = Math.max(0, ...databasesIn(other));
  const databases = await server.setting('databases');
  if (Number(databases) <= highest)
    found.push(`${server.node} has ${databases} databases, but ${winner.node} uses database ${highest}: raise \`databases\` there`);
  const needed = Number(other.used_memory) - Number(other.mem_not_counted_for_evict ?? 0) - Number(other.mem_clients_normal ?? 0);
  // A full cache hovers around its limit, so an equal limit is enough.
  for (const limit of ['maxmemory', 'total_system_memory'])
    if (Number(own[limit]) > 0 && Number(own[limit]) < needed && own[limit] !== other[limit])
      found.push(`${server.node} has a ${limit} of ${own[limit]} bytes, but ${winner.node} uses ${needed}: raise it there`);
  return found;
}

/** The winner's port that fits the server's `tls-replication`, which may differ from the port of this connection. Null: it has none. */
export async function findReplicationPort(server: Server, winner: Server): Promise<string | null> {
  const setting = await server.setting('tls-replication');
  const usesTls = setting === undefined ? server.address.tls !== undefined : setting === 'yes';
  if (usesTls === (winner.address.tls !== undefined)) return String(winner.address.port);
  const port = (await winner.setting(usesTls ? 'tls-port' : 'port')) ?? '0';
  return port === '0' ? null : port;
}

/** Each obstacle says what to do. It only reads. */
export async function findIncompatibilities(server: Server, winner: Server): Promise<readonly string[]> {
  const [own, other] = [await server.info(), await winner.info()];
  if (!canFollowRelease(own, other)) {
    const [has, needs] = [own, other].map(releaseOf).map(({ product, version }) => `${product} ${version}`);
    return [
      `${server.node} (${has}) is too old or too different to load the data of ${winner.node}: copy it with redis-cli --rdb, and upgrade it to ${needs}`,
    ];
  }
  return [
    ...(await checkModules(server, winner)),
    ...(await checkCommands(server, winner)),
    ...(await checkCapacity(server, winner, own, other)),
    ...((await findReplicationPort(server, winner)) === null
      ? [`${winner.node} has no port that fits tls-replication of ${server.node}: change that setting with CONFIG SET`]
      : []),
  ];
}
