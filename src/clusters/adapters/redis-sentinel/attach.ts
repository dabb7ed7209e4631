/**
 * Attaches to Redis with running sentinels. The given addresses are those of the sentinels, and the login is for the
 * servers, and for sentinels that want one. All keys begin with the run's prefix and are deleted after the run. Servers are reached at the addresses that
 * the sentinels report.
 */
import { LightconeError } from '../../../base/core/index.ts';
import { AttachedNodes } from '../attached-nodes.ts';
import { quietly, Refused } from '../completion.ts';
import { hostPort } from '../link-book.ts';
import { always } from '../patience.ts';
import type { AttachContext, AttachedSystem, ObservedBelief } from '../system.ts';
import type { Destination } from '../tls.ts';
import { redisClient } from './client.ts';
import { fieldsOf, type Login, Redis, type Reply, scan } from './resp.ts';

const OBSERVE_MS = 2000;

/** Sends one command on a connection of its own. Throws Broken and Refused. */
async function asked(address: Destination, login: Login, ...words: readonly string[]): Promise<Reply> {
  const redis = await Redis.connect(address, always(OBSERVE_MS), login);
  try {
    return await redis.command(...words);
  } finally {
    redis.close();
  }
}

/** A sentinel without a password refuses a login. Other errors are left to the first real question. */
const wantsLogin = (sentinel: Destination): Promise<boolean> =>
  asked(sentinel, {}, 'PING').then(
    () => false,
    (error: unknown) => error instanceof Refused && error.code === 'NOAUTH',
  );

/** The primary that the sentinels watch if there is only one, or the one in `settings.primaryName`. */
async function primaryName(nodes: AttachedNodes, login: Login, wanted: unknown): Promise<string> {
  const [node = 'n1'] = nodes.names;
  const at = hostPort(nodes.endpoint(node));
  let names: string[];
  try {
    const masters = await asked(nodes.endpoint(node), login, 'SENTINEL', 'MASTERS');
    names = (Array.isArray(masters) ? masters : []).map((master: Reply) => fieldsOf(master).name ?? '');
  } catch (error) {
    throw nodes.attachError(node, error);
  }
  const name = wanted ?? (names.length === 1 ? names[0] : undefined);
  if (typeof name === 'string' && names.includes(name)) return name;
  throw new LightconeError(
    'LC_ENVIRONMENT',
    `redis-sentinel: ${node} at ${at} watches ${names.join(', ') || 'nobody'}: say which in \`settings.primaryName\``,
    {
      node,
    },
  );
}

export async function attachRedisSentinel(context: AttachContext): Promise<AttachedSystem> {
  const nodes = new AttachedNodes('redis-sentinel', context);
  const prefix = `${context.prefix}:`;
  const { user, password } = context.endpoints.find((one) => one.password !== undefined) ?? {};
  const login = { ...(user === undefined ? {} : { user }), ...(password === undefined ? {} : { password }) };
  const first = nodes.names[0] as string;
  const sentinelLogin = (await wantsLogin(nodes.endpoint(first))) ? login : {};
  const named = context.endpoints.find((one) => one.service !== undefined)?.service;
  const primary = await primaryName(nodes, sentinelLogin, named ?? context.settings.primaryName);
  // Sentinels that use TLS reach their servers by TLS too.
  const { tls } = nodes.endpoint(first);
  const encryption = tls === undefined ? {} : { tls };
  const seen = async (node: string) => fieldsOf(await asked(nodes.endpoint(node), sentinelLogin, 'SENTINEL', 'MASTER', primary));
  return {
    version: fieldsOf(await asked(nodes.endpoint(first), sentinelLogin, 'INFO', 'server')).redis_version ?? 'unknown',
    async client(options) {
      const sentinel = await nodes.way(options);
      const server = (announced: Destination): Promise<Destination> => nodes.way(options, { ...announced, ...encryption });
      // Which server stands beside which sentinel nobody says: reads of replicas go to the primary.
      return redisClient({ sentinel, replica: sentinel, server, primary, login, sentinelLogin, prefix }, options, {
        ...context.settings,
        readMode: 'primary',
      });
    },
    ready: (timeoutMs) => nodes.allServe(timeoutMs, async (node) => (await seen(node)).flags === 'master'),
    async beliefs(node): Promise<readonly ObservedBelief[]> {
      const view = await quietly(seen(node));
      if (view === null) return [];
      const { ip = '', port = '', 'config-epoch': epoch = '0' } = view;
      return [
        { kind: 'epoch', value: Number(epoch) },
        { kind: 'x-primary', value: `${ip}:${port}`, epoch: Number(epoch) },
      ];
    },
    async detach() {
      const { ip = '', port = '' } = await seen(first);
      const redis = await Redis.connect({ host: ip, port: Number(port), ...encryption }, always(OBSERVE_MS), login);
      try {
        for await (const keys of scan(redis, ['SCAN'], 'MATCH', `${prefix}*`))
          if (keys.length > 0) await redis.command('UNLINK', ...keys.map(String));
      } finally {
        redis.close();
      }
    },
  };
}
