/**
 * The members of a cluster with their names and addresses. A roster is immutable replicated state: it changes with the same log
 * entry as Raft's configuration, and is the `data` of Raft's snapshots.
 */
import { schema, type Value } from '../../../base/core/index.ts';
import { type Configuration, emptyConfiguration, type MemberChange } from '../../../protocols/raft/index.ts';
import type { MemberInfo } from './contract.ts';

export interface Roster {
  /** Ascending by id. */
  readonly members: readonly MemberInfo[];
  readonly removed: readonly number[];
}

export type RosterChange =
  | { readonly type: 'add'; readonly id: number; readonly peerUrl: string; readonly learner: boolean }
  | { readonly type: 'promote'; readonly id: number }
  | { readonly type: 'remove'; readonly id: number }
  | { readonly type: 'update'; readonly id: number; readonly peerUrl: string }
  | ({ readonly type: 'publish' } & Publication);

/** What a member announces about itself after each start. `peerUrl` counts only while it is the only member. */
type Publication = Omit<MemberInfo, 'learner'>;

const { uint, text, bool, list, struct } = schema;
export const publicationFields = { id: uint, name: text, peerUrl: text, clientUrls: list(text) };

export const memberSchema = struct<MemberInfo>({ ...publicationFields, learner: bool });
export const rosterSchema = struct<Roster>({ members: list(memberSchema), removed: list(uint) });

export function newRoster(members: readonly MemberInfo[]): Roster {
  const copies = members.map(({ id, name, peerUrl, clientUrls, learner }) => ({ id, name, peerUrl, clientUrls: [...clientUrls], learner }));
  return { members: copies.sort((a, b) => a.id - b.id), removed: [] };
}

export const rosterValue = (roster: Roster): Value => roster as unknown as Value;
export const rosterOf = (value: Value): Roster => value as unknown as Roster;

export const findMember = (roster: Roster, id: number): MemberInfo | undefined => roster.members.find((member) => member.id === id);

export const votersOf = (roster: Roster): number[] => roster.members.filter(({ learner }) => !learner).map(({ id }) => id);

export const nextMemberId = (roster: Roster): number => Math.max(0, ...roster.members.map(({ id }) => id), ...roster.removed) + 1;

export function configurationOf(roster: Roster): Configuration {
  return { ...emptyConfiguration, voters: votersOf(roster), learners: roster.members.filter(({ learner }) => learner).map(({ id }) => id) };
}

export function raftChangeOf(change: RosterChange): MemberChange {
  const node = change.id;
  if (change.type === 'add') return { type: change.learner ? 'add-learner' : 'add-voter', node };
  if (change.type === 'promote') return { type: 'add-voter', node };
  return { type: change.type === 'remove' ? 'remove' : 'update', node };
}

function withFields(roster: Roster, id: number, fields: Partial<MemberInfo>): Roster {
  return { ...roster, members: roster.members.map((member) => (member.id === id ? { ...member, ...fields } : member)) };
}

/** A member that is listed at the new address gets the old one, until it corrects that itself. So no address is ever listed twice. */
function withPeerUrl(roster: Roster, id: number, peerUrl: string): Roster {
  const moved = findMember(roster, id);
  const other = roster.members.find((member) => member.id !== id && isSameAddress(member.peerUrl, peerUrl));
  return withFields(moved && other ? withFields(roster, other.id, { peerUrl: moved.peerUrl }) : roster, id, { peerUrl });
}

export function applyChange(roster: Roster, change: RosterChange): Roster {
  const { id } = change;
  switch (change.type) {
    case 'add':
      return {
        ...roster,
        members: [...roster.members, { id, name: '', peerUrl: change.peerUrl, clientUrls: [], learner: change.learner }],
      };
    case 'promote':
      return withFields(roster, id, { learner: false });
    case 'update':
      return withPeerUrl(roster, id, change.peerUrl);
    case 'remove':
      return { members: roster.members.filter((member) => member.id !== id), removed: [...roster.removed, id] };
    case 'publish': {
      const { name, clientUrls, peerUrl } = change;
      return withFields(roster, id, roster.members.length === 1 ? { name, clientUrls, peerUrl } : { name, clientUrls });
    }
  }
}

export interface PeerAddress {
  readonly host: string;
  readonly port: number;
}

/** Null unless the URL is `http(s)://host:port`. */
export function parsePeerUrl(text: string): PeerAddress | null {
  if (text.length > 1024 || !URL.canParse(text) || !/^https?:\/\/[^/@?#\s]+:\d+\/?$/i.test(text)) return null;
  const { hostname, port, protocol } = new URL(text);
  return { host: hostname.replace(/^\[|\]$/g, ''), port: port === '' ? (protocol === 'https:' ? 443 : 80) : Number(port) };
}

export function isSameAddress(peerUrl: string, otherUrl: string): boolean {
  const [one, other] = [parsePeerUrl(peerUrl), parsePeerUrl(otherUrl)];
  return one !== null && one.host === other?.host && one.port === other.port;
}
