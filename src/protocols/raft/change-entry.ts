/** Membership changes as clients send them, and as the log holds them. */
import type { NodeId, Value } from '../../base/core/index.ts';
import { type Asker, valueBytes } from '../../base/ordering/index.ts';
import { type Configuration, leavesJoint, type MembershipChange } from './confchange.ts';
import { type Entry, type EntryKind, entryKinds, makeEntry } from './message.ts';

export const isChange = (entry: Entry): boolean => entry.kind === entryKinds.changeV1 || entry.kind === entryKinds.changeV2;

/** A change without content leaves the joint configuration, and takes no room, so that it is never refused for its size. */
export function changeEntry(term: number, kind: EntryKind, change: MembershipChange, asker: Asker | null): Entry {
  const op = leavesJoint(change) ? null : changeValue(change);
  return makeEntry(term, kind, asker?.session ?? 0, asker?.id ?? 0, op, op === null ? 0 : valueBytes(op));
}

function changeValue(change: MembershipChange): Value {
  const value = { transition: change.transition, changes: change.changes.map(({ type, node }) => ({ type, node })) };
  return change.context === undefined ? value : { ...value, context: change.context };
}

export function changeOf(entry: Entry): MembershipChange {
  return entry.op === null ? { transition: 'auto', changes: [] } : (entry.op as unknown as MembershipChange);
}

export function configurationValue(configuration: Configuration): Value {
  const { voters, outgoing, learners, learnersNext, witnesses, autoLeave } = configuration;
  return { voters, outgoing, learners, learnersNext, witnesses, autoLeave };
}

const changeTypes: readonly string[] = ['add-voter', 'add-learner', 'add-witness', 'remove', 'update'];
const transitions: readonly string[] = ['auto', 'implicit', 'explicit'];

/** Reads a membership change as a client gave it. Returns null if it is not one. */
export function parseChange(value: { readonly [key: string]: Value }): MembershipChange | null {
  const { transition = 'auto', changes, context } = value;
  if (typeof transition !== 'string' || !transitions.includes(transition) || !Array.isArray(changes)) return null;
  const parsed = [];
  for (const item of changes as readonly Value[]) {
    if (item === null || typeof item !== 'object' || Array.isArray(item) || item instanceof Uint8Array) return null;
    const { type, node } = item as { readonly [key: string]: Value };
    if (typeof type !== 'string' || !changeTypes.includes(type)) return null;
    if (typeof node !== 'number' || !Number.isSafeInteger(node) || node < 1) return null;
    parsed.push({ type: type as MembershipChange['changes'][number]['type'], node: node as NodeId });
  }
  const change = { transition: transition as MembershipChange['transition'], changes: parsed };
  return context === undefined ? change : { ...change, context };
}
