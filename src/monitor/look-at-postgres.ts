/** Asks PostgreSQL servers for their part of the replication graph, all at the same time. It only reads. */
import { identifier, openPostgres, type PostgresFailure, postgresFailure, withPostgres } from '../systems/index.ts';
import { FENCE_DATABASE, FENCE_STANDBY } from './fences.ts';
import { KeptSession } from './kept-session.ts';
import { commitVerdict, statisticsHidden } from './postgres/commit.ts';
import { Links, type Reporter } from './postgres/links.ts';
import { readStatus, type Status } from './postgres/status.ts';
import { Subscribers } from './postgres/subscribers.ts';
import { historyOf, receivedBy } from './postgres/timelines.ts';
import type { PostgresAddress } from './postgres-address.ts';
import { silenceOf } from './silence.ts';
import type { Answer, Link, Silence, View } from './view.ts';

/** PgBouncer gives all its errors one code. These are about the client; the others mean that it does not reach the server. */
const POOLER_REFUSALS: readonly (readonly [message: RegExp, silence: string])[] = [
  [/auth|password|no such user|not allowed|login rejected/i, 'is a pooler that refuses this user and password'],
  [/no such database/i, 'is a pooler that has no such database'],
  [/no more connections|query_wait_timeout/i, 'is a pooler that has no free connection'],
  [/unsupported|SSL required|transaction blocks/i, "is a pooler whose settings refuse the watcher's session"],
];

/** Whose limit on connections is reached. The message may be translated, but it quotes the role if the limit is the role's. */
function limitIn({ code, message }: PostgresFailure, user: string): 'server' | 'user' | null {
  if (code === 'SQL_08P01') return /no more connections/i.test(message) ? 'user' : null;
  if (code !== 'SQL_53300') return null;
  return message.split(/\s*["«»]\s*/).includes(user) && !/database/i.test(message) ? 'user' : 'server';
}

function silenceAfter({ node, login }: PostgresAddress, { code, message }: PostgresFailure): Silence {
  const pooler = code === 'SQL_08P01' ? POOLER_REFUSALS.find(([pattern]) => pattern.test(message)) : undefined;
  if (pooler !== undefined) return { node, silence: pooler[1], cause: 'watcher' };
  if (code === 'SQL_08P01') return { node, silence: 'is a pooler that does not reach its server' };
  if (limitIn({ code, message }, login.user) === 'user') return { node, silence: 'allows this user no more connections', cause: 'watcher' };
  if (code !== 'SQL_42501') return silenceOf(node, code);
  const denied = /\bfunction (\w+)/.exec(message)?.[1];
  const privilege = /\bdatabase\b/.test(message)
    ? `CONNECT ON DATABASE ${identifier(login.database)}`
    : denied === undefined
      ? 'pg_monitor'
      : `EXECUTE ON FUNCTION ${denied}`;
  return { node, silence: 'denies this user a privilege', cause: 'watcher', grant: `GRANT ${privilege} TO ${identifier(login.user)}` };
}

const instanceOf = ({ cluster, started }: Status): string => `${cluster} ${started}`;

/** Two promotions may have given two histories one timeline number. Only a live link or the history files rule that out. */
function isTimelineAmbiguous({ status }: Reporter, link: Link, all: readonly Reporter[]): boolean {
  if (status.timeline === 1 || link.state === 'live') return false;
  return all.some(
    ({ status: other }) =>
      !other.isStandby && other.timeline === status.timeline && (status.historyFile === null || other.historyFile === null),
  );
}

function standbyFields(reporter: Reporter, follows: Link, all: readonly Reporter[]): Partial<Answer> {
  const { status } = reporter;
  const reason = `equal timeline numbers prove nothing (GRANT EXECUTE ON FUNCTION pg_read_file(text) TO ${status.user})`;
  const history = isTimelineAmbiguous(reporter, follows, all)
    ? { notCompared: [{ what: 'history', reason }] }
    : { history: historyOf(status) };
  return {
    follows,
    receives: follows.state !== 'down',
    received: receivedBy(status),
    ...(status.timeline === null ? {} : history),
    ...(status.seesStatistics ? {} : { access: [statisticsHidden(status)] }),
    ...(status.delayMs === 0 ? {} : { delayMs: status.delayMs }),
    ...(status.isPaused ? { faults: [{ state: 'degraded', reason: 'has paused its replay of WAL' }] } : {}),
  };
}

function primaryFields({ status }: Reporter): Partial<Answer> {
  const { access, ...verdict } = commitVerdict(status);
  return { ...verdict, committed: status.committed, history: historyOf(status), ...(access.length === 0 ? {} : { access }) };
}

/** `subscription`: undefined for a server of the cluster itself, and null for the standby of a subscriber. */
function answerOf(reporter: Reporter, all: readonly Reporter[], links: Links, subscription: Link | null | undefined): Answer {
  const { node, status } = reporter;
  const members = links.unconfiguredAt(reporter);
  const common: Answer = {
    node,
    cluster: status.cluster,
    instance: instanceOf(status),
    role: status.isStandby ? 'standby' : 'primary',
    epoch: status.timeline,
    position: status.position,
    heldBack: null,
    receives: true,
    ...(members.length === 0 ? {} : { members }),
  };
  if (subscription != null) return { ...common, membership: 'subscriber', follows: subscription, receives: subscription.state === 'live' };
  if (!status.isStandby) return { ...common, ...primaryFields(reporter) };
  return { ...common, ...standbyFields(reporter, links.of(reporter), all), ...(subscription === null ? { membership: 'subscriber' } : {}) };
}

/** Turns what each address reported into views, in the same order. */
export function postgresViews(
  reports: readonly (Silence | { readonly node: string; readonly status: Status })[],
  subscribers = new Subscribers(),
): readonly View[] {
  const instances = new Map<string, Reporter & { readonly addresses: string[] }>();
  for (const report of reports) {
    if (!('status' in report)) continue;
    const reporter = instances.get(instanceOf(report.status)) ?? { ...report, addresses: [] };
    reporter.addresses.push(report.node);
    instances.set(instanceOf(report.status), reporter);
  }
  const reporters = [...instances.values()];
  const links = new Links(
    reporters,
    reports.flatMap((report) => ('status' in report ? [] : [report.node])),
  );
  const subscriptions = subscribers.among(reporters);
  return reports.map((report) => {
    if (!('status' in report)) return report;
    const reporter = instances.get(instanceOf(report.status)) as Reporter;
    return { ...answerOf(reporter, reporters, links, subscriptions.get(reporter.node)), node: report.node };
  });
}

/** A fence closes the watcher's database too. It may outlast a resync, on what is then a standby. Null: neither is the case. */
async function statusBehindFence(server: PostgresAddress, timeoutMs: number): Promise<Status | null> {
  const result = await withPostgres(server, { ...server.login, database: FENCE_DATABASE }, timeoutMs, readStatus);
  return 'value' in result && (result.value.synchronousNames === FENCE_STANDBY || result.value.isStandby) ? result.value : null;
}

/** Keeps a connection to each server until it is closed, and remembers which of them are logical subscribers. */
export function postgresCollector(servers: readonly PostgresAddress[]): {
  look(timeoutMs: number): Promise<readonly View[]>;
  close(): Promise<void>;
} {
  const subscribers = new Subscribers();
  const kept = servers.map((server) => ({
    server,
    session: new KeptSession({
      open: (timeLeft) => openPostgres(server, server.login, timeLeft),
      limitIn: (error) => limitIn(error, server.login.user),
    }),
  }));
  const ask = async ({ server, session }: (typeof kept)[number], timeoutMs: number) => {
    try {
      return { node: server.node, status: await session.poll(timeoutMs, ({ query }) => readStatus(query)) };
    } catch (error) {
      const failure = postgresFailure(error);
      const status = failure.code === 'SQL_28000' ? await statusBehindFence(server, timeoutMs) : null;
      return status === null ? silenceAfter(server, failure) : { node: server.node, status };
    }
  };
  return {
    look: async (timeoutMs) => postgresViews(await Promise.all(kept.map((one) => ask(one, timeoutMs))), subscribers),
    close: async () => void (await Promise.all(kept.map(({ session }) => session.close()))),
  };
}

/** Returns the view of each server, in the order of the addresses. A server that does not answer within `timeoutMs` is silent. */
export const lookAtPostgres = (servers: readonly PostgresAddress[], timeoutMs: number): Promise<readonly View[]> =>
  postgresCollector(servers).look(timeoutMs);
