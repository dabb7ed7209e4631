/** Orders groups so that each follows those that it needs, and merges those that need each other. */
import { getOrCreate } from '../../../base/core/index.ts';
import { strongComponents } from '../graphs.ts';
import { quoteKey } from './entities.ts';
import type { Group } from './groups.ts';
import { NEEDS_HELD_ID } from './reasons.ts';
import { MOST_KEYS } from './staged-group.ts';

function findComponents(roots: readonly Group[]): readonly Group[][] {
  const nodes = new Map(roots.map((group, i) => [group, i]));
  const [from, to]: [number[], number[]] = [[], []];
  // A map's iterator also visits the needed groups that are added meanwhile.
  for (const [group, node] of nodes)
    for (const needed of group.needs ?? []) {
      from.push(node);
      to.push(getOrCreate(nodes, needed, () => nodes.size));
    }
  const { of, count } = strongComponents(nodes.size, from, to);
  const components = Array.from({ length: count }, (): Group[] => []);
  for (const [group, node] of nodes) components[of[node] as number]?.push(group);
  return components;
}

/** Names the key whose id is missing, so that the operator can leave it out. */
function describeNeed({ reason, keys }: Group): string {
  const key = keys.find(({ conflict }) => conflict !== null) ?? keys[0];
  return key === undefined || reason?.startsWith(NEEDS_HELD_ID)
    ? (reason ?? '')
    : `${NEEDS_HELD_ID}: ${quoteKey(key.key.toString('latin1'))}`;
}

/** Also holds back each group that needs a held group, or for which `findReason` has a reason. Groups that are merged get the same number. */
export function orderGroups(groups: readonly Group[], findReason?: (group: Group) => string | null): readonly Group[] {
  const ordered: Group[] = [];
  for (const members of findComponents(groups)) {
    const needs = new Set(members.flatMap((group) => [...(group.needs ?? [])]));
    const keys = members.flatMap((group) => group.keys);
    const findHeld = (): Group | undefined => [...members, ...needs].find(({ reason }) => reason !== null);
    if (findHeld() === undefined) for (const group of members) group.reason = findReason?.(group) ?? null;
    const held = findHeld();
    if (held !== undefined || keys.length > MOST_KEYS) {
      for (const group of members.sort((a, b) => a.number - b.number)) {
        group.reason ??=
          held !== undefined ? describeNeed(held) : 'its numbers link too many keys to be put back at once without blocking the winner';
        if (group.transactions.length > 0) ordered.push(group);
      }
      continue;
    }
    const number = members.reduce((lowest, group) => Math.min(lowest, group.number), Number.POSITIVE_INFINITY);
    for (const group of members) {
      group.number = number;
      needs.delete(group);
    }
    const transactions = members.flatMap((group) => group.transactions).sort((a, b) => a - b);
    const references = new Set(members.flatMap((group) => [...(group.references ?? [])]));
    const writes = members.reduce((sum, group) => sum + group.writes, 0);
    const [leftOut, cut] = [members.flatMap((group) => group.leftOut ?? []), members.flatMap((group) => group.cut ?? [])];
    ordered.push({ number, transactions, keys, leftOut, cut, writes, reason: null, needs, references });
  }
  return ordered;
}
