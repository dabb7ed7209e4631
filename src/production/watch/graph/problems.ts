/**
 * Everything in a replication graph that keeps the cluster from being healthy. Health needs evidence: what is unknown is a
 * problem too, although it never pages.
 */
import { groupBy } from '../../../base/core/index.ts';
import type { Answer, Silence } from '../polling/view.ts';
import { listed, type Words } from '../systems/words.ts';
import { type AnsweringServer, type GraphServer, holdsData, isAnswering, isSilent, type ReplicationGraph, type Shard } from './graph.ts';
import type { Lineage } from './lineage.ts';
import { type Problem, type UnhealthyState, worstFirst } from './state.ts';

/** A link with a message this recent shows that its other end is running. */
const HEARD_MS = 3000;

/** One shard, with what is needed to judge it. */
interface Scope {
  readonly graph: ReplicationGraph;
  readonly shard: Shard;
  readonly words: Words;
  readonly needsMajority: boolean;
  /** Its servers, including silent ones whose shard is unknown. */
  readonly servers: readonly GraphServer[];
  /** Those that answer and hold its data. */
  readonly replicas: readonly AnsweringServer[];
  readonly claimants: readonly AnsweringServer[];
  /** ` in shard 2`, or nothing. */
  readonly where: string;
}

/** `a (timeline 2)` */
export const withEpoch = ({ node, epoch }: Answer, words: Words): string => (epoch === null ? node : `${node} (${words.epoch} ${epoch})`);

const nodesOf = (servers: readonly GraphServer[]): readonly string[] => servers.map(({ node }) => node);
const about = (state: UnhealthyState, servers: readonly GraphServer[], sentence: string): readonly Problem[] => [
  { state, nodes: nodesOf(servers), sentence },
];
const silences = (servers: readonly GraphServer[]): string =>
  listed(servers.filter(isSilent).map(({ node, view }) => `${node} ${view.silence}`));
const positionIn = ({ position = String }: Words, at: number): string => position(at);

function splitBrain({ claimants, shard, words, where }: Scope): readonly Problem[] {
  const acting = claimants.filter(({ node }) => shard.acting.includes(node));
  const rivals = acting.filter((server) => acting.some((other) => other !== server && other.view.cluster === server.view.cluster));
  if (rivals.length === 0) return [];
  const named = rivals.toSorted((a, b) => (a.view.epoch ?? 0) - (b.view.epoch ?? 0)).map(({ view }) => withEpoch(view, words));
  const despite = rivals.flatMap(({ node, commit }) => (commit.can === 'no' ? [` ${node} advances although it ${commit.reason}.`] : []));
  return about(
    'split-brain',
    rivals,
    `Split brain${where}: ${listed(named)} take writes as ${words.primary} of one cluster.${despite.join('')}`,
  );
}

function severalClusters({ replicas, servers }: Scope): readonly Problem[] {
  if (replicas.every(({ view }) => view.cluster === replicas[0]?.view.cluster)) return [];
  const ids = listed(replicas.map(({ node, view }) => `${node} (${view.cluster})`));
  return about(
    'several-clusters',
    servers,
    `These are servers of different clusters, by their identifiers: ${ids}. Watch one cluster at a time.`,
  );
}

function dataLoss({ shard: { loss }, servers, words, where }: Scope): readonly Problem[] {
  if (loss === null) return [];
  const { before, after } = loss;
  const who = before.node === after.node ? 'it' : before.node;
  const identity = before.cluster === after.cluster ? '' : 'with a new identity ';
  let how = `${identity}at position ${positionIn(words, after.position)}`;
  let had = `${who} had reached ${positionIn(words, before.position)}`;
  if (before.stored !== undefined && after.stored !== undefined && after.stored.keys < before.stored.keys)
    [how, had] = [`with ${after.stored.keys} of its keys`, `${who} had ${before.stored.keys}`];
  else if (after.position >= before.position && (after.epoch ?? 0) < (before.epoch ?? 0))
    [how, had] = [`in ${words.epoch} ${after.epoch}`, `${who} had reached ${words.epoch} ${before.epoch}`];
  if (after.isEmpty === true) [how, had] = ['empty', `${who} had reached ${positionIn(words, before.position)}`];
  return about('data-loss', servers, `Data lost${where}: the ${words.primary} ${after.node} came back ${how}, but ${had}.`);
}

/** A voter counts as up if it answers, if it only refuses the watcher, or if another server has just heard from it. */
function countVoters({ graph, shard, servers }: Scope): { readonly all: number; readonly up: number; readonly needed: number } {
  const votes = ({ membership = 'voter' }: { readonly membership?: string }): boolean => membership === 'voter' || membership === 'arbiter';
  const heard = servers.filter(isAnswering).flatMap(({ view }) => (view.members ?? []).filter(({ live }) => live === true));
  const isHeard = ({ node, aliases }: GraphServer): boolean =>
    heard.some(({ name, address }) => name === node || address === node || aliases.includes(name));
  const voters = servers.filter((server) => votes(server) && server.shard !== null);
  const down = voters.filter(isSilent).filter((server) => server.view.cause !== 'watcher' && !isHeard(server));
  // A server that has never answered may be one of the named members, under a name that is not known yet.
  const addresses = servers.filter(isAnswering).flatMap(({ view }) => (view.members ?? []).map(({ name, address }) => address ?? name));
  const nameless = voters.filter(({ role, node }) => role === null && !addresses.includes(node)).length;
  const named = graph.unconfigured.filter((member) => member.shard === shard.name && votes(member));
  const others = named.toSorted((a, b) => Number(a.live !== false) - Number(b.live !== false)).slice(nameless);
  const all = voters.length + others.length;
  const up = all - down.length - others.filter(({ live }) => live === false).length;
  return { all, up, needed: Math.floor(all / 2) + 1 };
}

/** Only a member list shows how many voters there are. A silent server has its own alert, and a single voter is not meant to fail over. */
function noSpareVoter(scope: Scope): readonly Problem[] {
  const { servers, claimants, needsMajority, words, where } = scope;
  if (!needsMajority || claimants.length !== 1 || claimants[0]?.view.members === undefined || servers.some(isSilent)) return [];
  const { all, up, needed } = countVoters(scope);
  if (all <= 1 || up > needed) return [];
  const left = `without the ${words.primary}, ${up - 1} of ${all} voters would be left, and an election needs ${needed}`;
  return about('degraded', servers, `Cannot fail over${where}: ${left}.`);
}

function noQuorum(scope: Scope): readonly Problem[] {
  const { servers, needsMajority, where } = scope;
  if (!needsMajority) return [];
  const { all, up, needed } = countVoters(scope);
  if (all === 0 || up >= needed) return [];
  return about('no-quorum', servers, `No majority${where}: ${up} of ${all} servers answer, and a write needs ${needed}.`);
}

/** Whether a replica's link shows that a primary runs which the watcher does not reach. */
function showsHiddenPrimary({ upstream, view }: AnsweringServer, { servers, needsMajority }: Scope): boolean {
  if (upstream?.state !== 'live') return false;
  // A follower of a consensus leader notices its loss within an election time-out. Of other links that is not known.
  if (view.follows === undefined) return needsMajority && servers.some(isSilent);
  const source = servers.find(({ node }) => node === upstream.node);
  if (source !== undefined && isAnswering(source)) return false;
  const candidates = source === undefined ? servers.filter(isSilent) : [source].filter(isSilent);
  // Had the server's process ended, its host would have closed this link as well.
  return (upstream.idleMs ?? 0) < HEARD_MS || candidates.every(({ view: { cause } }) => cause === 'refused');
}

/**
 * Whether the primary gives clients no session. Its replicas keep their connections, so their links say nothing about that. A server
 * that has never answered is the primary if a replica follows it, or if no other can be.
 */
function turnsClientsAway(silent: readonly GraphServer<Silence>[], led: readonly AnsweringServer[], needsMajority: boolean): boolean {
  const possible = silent.filter(({ role }) => role !== 'standby');
  const known = possible.filter(({ node, role }) => role === 'primary' || led.some(({ upstream }) => upstream?.node === node));
  // The followers of a consensus leader that has just ended still name it, until they have elected another.
  if (known.length > 0) return known.some(({ view: { cause } }) => cause === 'full' || (cause === 'refused' && !needsMajority));
  return possible.some(({ view }) => view.cause === 'full') && possible.every(({ view }) => view.cause !== 'watcher');
}

function withoutPrimary(scope: Scope): readonly Problem[] {
  const { servers, replicas, words, where } = scope;
  const silent = servers.filter(isSilent).filter(holdsData);
  const led = replicas.filter((replica) => showsHiddenPrimary(replica, scope));
  const isBlocked = silent.some(({ view, role }) => view.cause === 'watcher' && role !== 'standby');
  if (!turnsClientsAway(silent, led, scope.needsMajority) && (isBlocked || (silent.length > 0 && led.length > 0))) return [];
  if (silent.length > 0) return about('cannot-write', servers, `Cannot write${where}: no ${words.primary} answers; ${silences(silent)}.`);
  const following = led.length > 0 ? led : replicas.filter(({ view }) => view.follows === undefined && view.receives);
  const elsewhere = `, and ${listed(nodesOf(following))} ${following.length === 1 ? 'follows' : 'follow'} a server that was not asked: name it, too`;
  const sentence = `Nobody leads${where}: every server is a ${words.standby}${following.length === 0 ? '' : elsewhere}.`;
  return about(led.length > 0 ? 'unverified' : 'no-primary', servers, sentence);
}

function failOver({ claimants, words, where }: Scope): readonly Problem[] {
  const [newest, ...others] = claimants;
  if (newest === undefined || others.length === 0) return [];
  const but = ({ commit }: GraphServer, otherwise: string): string => (commit.can === 'yes' ? otherwise : `, but ${commit.reason}`);
  const still = others.map((server) => {
    const ofEpoch = server.view.epoch === null ? '' : ` of ${words.epoch} ${server.view.epoch}`;
    return `${server.node} still claims to be the ${words.primary}${ofEpoch}${but(server, ', and takes writes')}`;
  });
  const leads = `${withEpoch(newest.view, words)} is the newest ${words.primary}${but(newest, '')}`;
  return about('fail-over', claimants, `Failover under way${where}: ${leads}; ${listed(still)}.`);
}

function writability(scope: Scope): readonly Problem[] {
  const { claimants, shard, servers, words, where } = scope;
  const [primary] = claimants;
  if (primary === undefined) return withoutPrimary(scope);
  if (shard.acting.length === 0) {
    const reasons = claimants.flatMap(({ view, commit }) =>
      commit.can === 'yes' ? [] : [`${withEpoch(view, words)} is the ${words.primary}, but ${commit.reason}`],
    );
    return about('cannot-write', servers, `Cannot write${where}: ${reasons.join('; ')}.`);
  }
  if (claimants.length > 1 || primary.commit.can !== 'unknown') return [];
  return unverified(primary, `the ${words.primary} ${primary.node} ${primary.commit.reason}`);
}

/** If a missing grant is the cause, the problem that names the grant says it all. */
const unverified = (server: AnsweringServer, what: string): readonly Problem[] =>
  (server.view.access ?? []).length > 0 ? [] : about('unverified', [server], `Not known: ${what}.`);

function divergence({ fork, errant }: Lineage & { readonly relation: 'diverged' }, words: Words): string {
  if (errant !== undefined) return `; they come from ${listed(Object.keys(errant))}`;
  return fork === null || fork.history === null ? '' : `; their histories forked at ${positionIn(words, fork.position)}`;
}

function isInCycle(server: GraphServer, servers: readonly GraphServer[]): boolean {
  let next: GraphServer | undefined = server;
  for (let steps = 0; steps < servers.length && next !== undefined; steps++) {
    const node: string | null | undefined = next.upstream?.node;
    next = servers.find((each) => each.node === node);
    if (next === server) return true;
  }
  return false;
}

/** A broken link in a cascade is the problem of the replica that has it, and not of those behind it. */
function following(server: AnsweringServer, primary: AnsweringServer, { servers, words }: Scope): readonly Problem[] {
  const { node, view, upstream, lineage } = server;
  if (upstream === null) return [];
  const leader = `${withEpoch(primary.view, words)} is the ${words.primary}`;
  if (lineage?.relation === 'diverged')
    return about(
      'diverged',
      [server],
      `Diverged: ${leader}, but lacks writes that ${withEpoch(view, words)} has${divergence(lineage, words)}.`,
    );
  const countsEpochs = lineage !== null && (view.history === undefined || view.history.kind === 'consensus');
  if (countsEpochs && view.epoch !== null && view.epoch !== primary.view.epoch)
    return about('disagreement', [server], `No agreement: ${leader}, but ${withEpoch(view, words)} did not follow it there.`);
  if (upstream.state === 'down')
    return about('replica-detached', [server], `Not replicating: ${leader}, but ${node} ${upstream.reason ?? 'follows nobody'}.`);
  if (upstream.state === 'unknown') return unverified(server, `${node} ${upstream.reason ?? 'does not show whether it replicates'}`);
  if (upstream.node !== primary.node && isInCycle(server, servers))
    return about('replica-detached', [server], `Not replicating: ${leader}, but ${node} follows a circle of replicas.`);
  if (upstream.node === null && !servers.some(isSilent))
    return unverified(server, `${node} follows ${upstream.server}, which was not asked: name it, too`);
  return lineage?.relation === 'unknown' ? unverified(server, `the history of ${node} was not compared, because ${lineage.reason}`) : [];
}

/** In a system without a leader every node takes writes, and all must see each other. */
function amongPeers({ replicas, servers, where }: Scope): readonly Problem[] {
  const deaf = replicas.flatMap(({ node, view: { hears = {} } }) =>
    Object.keys(hears).flatMap((other) => (hears[other] === false ? [`${node} does not see ${other}`] : [])),
  );
  const blocked = replicas.flatMap(({ node, view: { commit } }) => (commit?.can === 'no' ? [`${node} ${commit.reason}`] : []));
  const isDown = replicas.length === 0 && servers.filter(isSilent).every(({ view }) => view.cause !== 'watcher');
  return [
    ...(isDown ? about('cannot-write', servers, `Cannot write${where}: ${silences(servers)}.`) : []),
    ...(blocked.length === 0 ? [] : about('cannot-write', servers, `Cannot write${where}: ${listed(blocked)}.`)),
    ...(deaf.length === 0 ? [] : about('disagreement', servers, `No agreement on who belongs to the cluster: ${listed(deaf)}.`)),
    ...replicas.flatMap((server) =>
      server.view.commit?.can === 'unknown' ? unverified(server, `${server.node} ${server.view.commit.reason}`) : [],
    ),
  ];
}

/** What follows from a graver problem is left out: without one primary, no replica can follow it. */
function shardProblems(scope: Scope): readonly Problem[] {
  const { claimants, servers, words } = scope;
  const loss = dataLoss(scope);
  const conflict = [...splitBrain(scope), ...severalClusters(scope)];
  if (conflict.length > 0) return [...conflict, ...loss];
  const quorum = noQuorum(scope);
  if (quorum.length > 0) return [...quorum, ...loss];
  if (words.leaderless === true) return amongPeers(scope);
  const [primary] = claimants;
  const replicas =
    primary === undefined || claimants.length > 1 ? [] : servers.filter(isAnswering).flatMap((server) => following(server, primary, scope));
  return [...loss, ...writability(scope), ...failOver(scope), ...replicas, ...noSpareVoter(scope)];
}

function scopeOf(graph: ReplicationGraph, shard: Shard, words: Words, needsMajority: boolean): Scope {
  const servers = graph.servers.filter((server) => server.shard === shard.name || server.shard === null);
  const replicas = servers.filter(isAnswering).filter(holdsData);
  const claimants = shard.claimants.flatMap((node) => replicas.filter((server) => server.node === node));
  return {
    graph,
    shard,
    words,
    needsMajority,
    servers,
    replicas,
    claimants,
    where: graph.shards.length > 1 ? ` in shard ${shard.name}` : '',
  };
}

/** What the servers that answer show, for the end of a sentence about one that does not. */
function ofTheOthers({ servers, shards }: ReplicationGraph, { shard }: GraphServer, words: Words): string {
  if (words.leaderless === true) return servers.some(isAnswering) ? '; the others see one cluster' : '';
  const own = shards.find(({ name }) => name === shard);
  if (own === undefined || own.claimants.length > 1) return '';
  const primary = servers.filter(isAnswering).find(({ node }) => node === own.primary);
  return primary === undefined
    ? `; no other server is a ${words.primary}`
    : `; of the others, ${withEpoch(primary.view, words)} is the ${words.primary}`;
}

function serverProblems(server: GraphServer, graph: ReplicationGraph, words: Words): readonly Problem[] {
  const { node } = server;
  if (isSilent(server)) {
    const { silence, cause, grant } = server.view;
    const sentence = `Not known: ${node} ${silence}${grant === undefined ? '' : ` (${grant})`}${ofTheOthers(graph, server, words)}.`;
    return about(cause === 'watcher' ? 'watcher-problem' : 'silence', [server], sentence);
  }
  const { access = [], faults = [] } = (server as AnsweringServer).view;
  const missing = listed(access.map(({ problem, grant }) => `${problem} (${grant})`));
  return [
    ...(access.length === 0 ? [] : about('watcher-problem', [server], `Not known: ${node} ${missing}.`)),
    ...[...groupBy(faults, ({ state }) => state)].flatMap(([state, alike]) => {
      const sentence = alike.map(({ reason }) => `${node} ${reason}.`).join(' ');
      return state === 'cannot-write' ? about(state, graph.servers, `Cannot write: ${sentence}`) : about(state, [server], sentence);
    }),
  ];
}

/** The problems of a cluster, the worst first. There are none if it is healthy. */
export function problemsOf(graph: ReplicationGraph, words: Words, needsMajority: boolean): readonly Problem[] {
  const all = [
    ...graph.shards.flatMap((shard) => shardProblems(scopeOf(graph, shard, words, needsMajority))),
    ...graph.servers.flatMap((server) => serverProblems(server, graph, words)),
  ];
  // The state and the servers identify an alert.
  const keys = all.map(({ state, nodes }) => `${state} ${nodes.join()}`);
  return all.filter((_, i) => keys.indexOf(keys[i] as string) === i).sort(worstFirst);
}
