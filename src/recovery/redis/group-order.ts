/** Orders groups so that each follows those that it needs, and merges those that need each other (Tarjan 1972, without recursion). */
import type { Group } from './groups.ts';
import { NEEDS_HELD_ID } from './reasons.ts';
import { MOST_KEYS } from './staged-group.ts';

function* findComponents(groups: readonly Group[]): Generator<Group[]> {
  const positions = new Map<Group, number>();
  const stack: Group[] = [];
  const path: { readonly position: number; readonly needs: Iterator<Group>; lowest: number }[] = [];
  const enter = (group: Group): void => {
    positions.set(group, stack.length);
    path.push({ position: stack.length, needs: (group.needs ?? []).values(), lowest: stack.length });
    stack.push(group);
  };
  for (const root of groups) {
    if (!positions.has(root)) enter(root);
    for (let frame = path.at(-1); frame !== undefined; frame = path.at(-1)) {
      const next = frame.needs.next();
      if (next.done !== true) {
        const position = positions.get(next.value);
        if (position === undefined) enter(next.value);
        else frame.lowest = Math.min(frame.lowest, position);
        continue;
      }
      path.pop();
      const parent = path.at(-1);
      if (parent !== undefined) parent.lowest = Math.min(parent.lowest, frame.lowest);
      if (frame.lowest < frame.position) continue;
      const component = stack.splice(frame.position);
      for (const group of component) positions.set(group, Number.POSITIVE_INFINITY);
      yield component;
    }
  }
}

/** Also holds back each group that needs a held group, or for which `findReason` has a reason. Groups that are merged get the same number. */
export function orderGroups(groups: readonly Group[], findReason?: (group: Group) => string | null): readonly Group[] {
  const ordered: Group[] = [];
  for (const members of findComponents(groups)) {
    const needs = new Set(members.flatMap((group) => [...(group.needs ?? [])]));
    const keys = members.flatMap((group) => group.keys);
    const hasReason = (): boolean => [...members, ...needs].some(({ reason }) => reason !== null);
    if (!hasReason()) for (const group of members) group.reason = findReason?.(group) ?? null;
    const isHeld = hasReason();
    if (isHeld || keys.length > MOST_KEYS) {
      for (const group of members.sort((a, b) => a.number - b.number)) {
        group.reason ??= isHeld ? NEEDS_HELD_ID : 'its numbers link too many keys to be put back at once without blocking the winner';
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
    ordered.push({ number, transactions, keys, writes, reason: null, needs, references });
  }
  return ordered;
}
