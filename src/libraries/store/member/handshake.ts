/**
 * The first frames of a peer connection. The dialling side says hello, and the other side answers with its own. Each tells how
 * far it has seen the other's folder come, so a member finds out by itself that its folder is empty or older than it was.
 */
import { schema } from '../../../base/core/index.ts';
import type { Roster } from './roster.ts';
import type { MemberStorage } from './storage.ts';

const PROTOCOL = 1;

export interface Hello {
  readonly protocol: number;
  readonly clusterId: string;
  readonly origin: number;
  readonly from: number;
  readonly to: number;
  readonly folderId: number;
  /** The receiver's folder as the sender knows it. 0: they have never met. */
  readonly seenFolderId: number;
  readonly seenWrites: number;
  /** The connection carries one snapshot. */
  readonly snapshot: boolean;
}

export interface Refusal {
  /** The receiver was removed from the cluster. */
  readonly removed: boolean;
  readonly text: string;
}

const { uint, text, bool } = schema;
export const helloSchema = schema.struct<Hello>({
  protocol: uint,
  clusterId: text,
  origin: uint,
  from: uint,
  to: uint,
  folderId: uint,
  seenFolderId: uint,
  seenWrites: uint,
  snapshot: bool,
});
export const refusalSchema = schema.struct<Refusal>({ removed: bool, text });

export function helloTo(to: number, storage: MemberStorage, snapshot: boolean): Hello {
  const { clusterId, origin, id, folderId } = storage.identity;
  const seen = storage.peerProgress(to);
  return {
    protocol: PROTOCOL,
    clusterId: clusterId.toString(16),
    origin,
    from: id,
    to,
    folderId,
    seenFolderId: seen?.folderId ?? 0,
    seenWrites: seen?.writes ?? 0,
    snapshot,
  };
}

export const removal = (id: number): Refusal => ({ removed: true, text: `member ${id} was removed from the cluster` });

export type Verdict =
  | { readonly kind: 'accept' }
  /** `greet`: the peer first gets a hello, from which it learns what is wrong with its folder. */
  | { readonly kind: 'refuse'; readonly refusal: Refusal; readonly greet: boolean }
  | { readonly kind: 'own-folder-is-stale'; readonly text: string };

const refuse = (why: string, greet = false): Verdict => ({ kind: 'refuse', refusal: { removed: false, text: why }, greet });

export function judgeHello(hello: Hello, storage: MemberStorage, roster: Roster): Verdict {
  const { from, to } = hello;
  const { clusterId, id, folderId, origin } = storage.identity;
  if (hello.protocol !== PROTOCOL)
    return refuse(`member ${from} speaks peer protocol ${hello.protocol}, and member ${id} speaks ${PROTOCOL}`);
  if (hello.clusterId !== clusterId.toString(16))
    return refuse(`member ${from} belongs to cluster ${hello.clusterId}, and member ${id} to cluster ${clusterId.toString(16)}`);
  if (roster.removed.includes(from)) return { kind: 'refuse', refusal: removal(from), greet: false };
  if (to !== id || from === id || from === 0) return refuse(`member ${from} expected member ${to} at the address of member ${id}`);
  if (hello.seenFolderId !== 0 && hello.seenFolderId !== folderId)
    return {
      kind: 'own-folder-is-stale',
      text: `member ${from} knows member ${id} with another folder, so this one lacks its votes and entries`,
    };
  if (hello.seenWrites > storage.writes)
    return {
      kind: 'own-folder-is-stale',
      text: `member ${from} saw member ${id} make ${hello.seenWrites} writes, but this folder is an older copy with ${storage.writes}`,
    };
  if ((storage.peerProgress(from)?.folderId ?? hello.folderId) !== hello.folderId)
    return refuse(`member ${from} came back with another folder, which lacks its votes and entries`, true);
  if (origin !== 0 && hello.origin !== 0 && origin !== hello.origin)
    return refuse(`members ${from} and ${id} were founded with different members or from different backups`);
  return { kind: 'accept' };
}
