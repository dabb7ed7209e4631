/** The replication graph as the status page draws it: in the system's own words, with every name resolved. */
import { type AnsweringServer, type GraphServer, holdsData, isAnswering, isSilent, type ReplicationGraph } from '../graph/graph.ts';
import type { Lineage } from '../graph/lineage.ts';
import { isUnknown, type Link } from '../polling/view.ts';
import { listed, type Words } from '../systems/words.ts';

export interface PageNote {
  readonly kind: 'fault' | 'unknown' | 'info';
  /** Words that follow the server's name. */
  readonly text: string;
}

/** A server, or a member that servers name and the configuration lacks. */
export interface PageMember {
  readonly node: string;
  readonly kind: 'primary' | 'blocked-primary' | 'silent-primary' | 'replica' | 'other' | 'silent' | 'unconfigured';
  /** In the system's words: `standby`, `source`, `arbiter`. */
  readonly role: string;
  readonly epoch: number | null;
  readonly position: string | null;
  readonly delayMs: number | null;
  /** `node` is null if the other end is not known. It may be in another shard. */
  readonly follows: { readonly node: string | null; readonly state: Link['state'] } | null;
  /** The primary from whose history it has diverged. */
  readonly forkedFrom: string | null;
  readonly notes: readonly PageNote[];
}

export interface PageShard {
  /** Empty if the system has no shards. Null: servers whose shard is not known. */
  readonly name: string | null;
  readonly members: readonly PageMember[];
}

const positionText = (position: number, words: Words): string => words.position?.(position) ?? String(position);
const note = (kind: PageNote['kind'], text: string): PageNote => ({ kind, text });

/** The role of a server in the system's words. A silent one has that of its last answer. */
export function roleWord({ membership, role }: GraphServer, words: Words): string {
  if (membership !== 'voter') return membership;
  return role === 'primary' && words.leaderless !== true ? words.primary : words.standby;
}

export function kindOf(server: GraphServer, { shards }: ReplicationGraph, words: Words): PageMember['kind'] {
  const leads = server.role === 'primary' && holdsData(server) && words.leaderless !== true;
  if (isSilent(server)) return leads ? 'silent-primary' : 'silent';
  if (leads) return shards.some(({ acting }) => acting.includes(server.node)) ? 'primary' : 'blocked-primary';
  return words.leaderless === true || server.upstream === null ? 'other' : 'replica';
}

function forkText({ fork, errant }: Extract<Lineage, { relation: 'diverged' }>, words: Words): string {
  if (errant !== undefined) {
    const sets = Object.entries(errant).map(([source, ranges]) =>
      [source, ...ranges.map(([a, b]) => (a === b ? a : `${a}-${b}`))].join(':'),
    );
    return `has errant GTIDs: ${sets.join(', ')}`;
  }
  if (fork === null) return 'is on another history';
  return `forked ${fork.history === null ? 'at or before' : 'at'} ${words.positionName ?? 'position'} ${positionText(fork.position, words)}`;
}

function answerNotes(server: AnsweringServer, kind: PageMember['kind'], words: Words): PageNote[] {
  const { view, commit, upstream, lineage } = server;
  const notes = (view.faults ?? []).map(({ reason }) => note('fault', reason));
  if (kind === 'primary' && commit.can === 'no') notes.push(note('fault', `takes writes although it ${commit.reason}`));
  else if (
    commit.can !== 'yes' &&
    (kind === 'primary' || kind === 'blocked-primary' || (words.leaderless === true && view.commit !== undefined))
  )
    notes.push(note(commit.can === 'no' ? 'fault' : 'unknown', commit.reason));
  if (kind === 'replica' && upstream?.state === 'down') notes.push(note('fault', upstream.reason ?? 'has a replication link that is down'));
  if (kind === 'replica' && upstream?.state === 'unknown')
    notes.push(note('unknown', upstream.reason ?? 'does not show whether its link is live'));
  if (lineage?.relation === 'diverged' && words.leaderless !== true) notes.push(note('fault', forkText(lineage, words)));
  const unheard = Object.entries(view.hears ?? {}).flatMap(([node, hears]) => (hears ? [] : [node]));
  if (unheard.length > 0) notes.push(note('fault', `does not hear ${unheard.join(', ')}`));
  return notes;
}

function notesOf(server: GraphServer, kind: PageMember['kind'], graph: ReplicationGraph, words: Words): readonly PageNote[] {
  const isOwn = ({ node }: { readonly node: string }): boolean => node === server.node;
  const rivals = graph.shards.find(({ acting }) => acting.includes(server.node))?.acting.filter((node) => node !== server.node) ?? [];
  return [
    ...(rivals.length > 0 && words.leaderless !== true ? [note('fault', `acts as ${words.primary} beside ${listed(rivals)}`)] : []),
    ...(isAnswering(server) ? answerNotes(server, kind, words) : []),
    ...(isSilent(server) && server.view.cause !== 'watcher' ? [note('fault', server.view.silence)] : []),
    ...graph.access.filter(isOwn).map(({ problem, grant }) => note('unknown', grant === null ? problem : `${problem}. Missing: ${grant}`)),
    ...graph.notCompared.filter(isOwn).map(({ what, reason }) => note('unknown', `was not compared by its ${what}: ${reason}`)),
    ...(server.addresses.length > 1 ? [note('info', `also answers at ${server.addresses.slice(1).join(', ')}`)] : []),
  ];
}

/** A primary has a link too, if it is part of a ring. */
function followsOf({ upstream, view, shard }: AnsweringServer, graph: ReplicationGraph): PageMember['follows'] {
  const link = upstream ?? (view.follows?.server == null ? null : view.follows);
  if (link === null) return null;
  const { server: name, state } = link;
  if (upstream?.node != null) return { node: upstream.node, state };
  if (name === null) return { node: graph.shards.find((each) => each.name === shard)?.lastPrimary?.node ?? null, state };
  const configured = graph.servers.find(({ addresses, aliases }) => addresses.includes(name) || aliases.includes(name));
  return { node: configured?.node ?? graph.unconfigured.find((member) => member.name === name)?.address ?? name, state };
}

const bare = { epoch: null, position: null, delayMs: null, follows: null, forkedFrom: null } as const;

function memberOf(server: GraphServer, graph: ReplicationGraph, words: Words): PageMember {
  const kind = kindOf(server, graph, words);
  const common = { node: server.node, kind, notes: notesOf(server, kind, graph, words) };
  const role = roleWord(server, words);
  if (!isAnswering(server)) return { ...bare, ...common, role: server.role === null ? 'no answer' : `no answer, was ${role}` };
  const { view, lineage, shard } = server;
  if (words.leaderless === true) return { ...bare, ...common, role };
  const hasPosition = (holdsData(server) || server.membership === 'subscriber') && !isUnknown(view, 'position');
  return {
    ...common,
    role,
    epoch: view.epoch,
    position: hasPosition ? positionText(view.position, words) || null : null,
    delayMs: view.delayMs || null,
    follows: followsOf(server, graph),
    forkedFrom: lineage?.relation === 'diverged' ? (graph.shards.find(({ name }) => name === shard)?.primary ?? null) : null,
  };
}

export function pageShards(graph: ReplicationGraph, words: Words): readonly PageShard[] {
  const shards = new Map<string | null, PageMember[]>();
  const add = (shard: string | null, member: PageMember): void => {
    const members = shards.get(shard) ?? [];
    if (members.every(({ node }) => node !== member.node)) shards.set(shard, [...members, member]);
  };
  for (const server of graph.servers) add(server.shard, memberOf(server, graph, words));
  for (const { name, address, shard, membership = 'voter', namedBy } of graph.unconfigured)
    add(shard, {
      ...bare,
      node: address ?? name,
      kind: 'unconfigured',
      role: membership === 'voter' ? 'not watched' : `${membership}, not watched`,
      notes: [note('unknown', `is named by ${namedBy}, but is not in the configuration`)],
    });
  return [...shards].map(([name, members]) => ({ name, members }));
}
