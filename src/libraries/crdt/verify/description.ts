/** How pictures show a replica of a data type, and the operations of its user by name. */
import type { Value } from '../../../base/core/index.ts';
import type { Subject } from '../../../simulator/index.ts';
import { SHOWN_ENTRIES, shortValue } from '../../../verdicts/report/index.ts';
import { type ReplicaMessage, ReplicaNode, type Shown } from './replica-node.ts';

/** The members of a set, or the keys of a map with their values. Null for other values. */
function itemsOf(value: Value): readonly (readonly [key: string, text: string])[] | null {
  if (value === null || typeof value !== 'object') return null;
  if (Array.isArray(value)) return value.map((item: Value) => [shortValue(item), shortValue(item, 10)]);
  return Object.entries(value).map(([key, inner]) => [key, `${shortValue(key, 10)} ×${shortValue(inner as Value, 6)}`]);
}

const inWords = (value: Value): string =>
  itemsOf(value)
    ?.map(([, text]) => text)
    .join(', ') ?? shortValue(value);

export const crdtDescription = (keys: readonly string[]): Pick<Subject, 'describe' | 'describeMessage' | 'actions'> => ({
  describe(node, indications) {
    const value = node instanceof ReplicaNode ? node.value : ((indications.at(-1) as Shown | undefined)?.value ?? null);
    const items = itemsOf(value);
    if (items === null) return { value: shortValue(value) };
    const entries = items.slice(-SHOWN_ENTRIES).map(([key, text]) => ({ id: text, text, epoch: keys.indexOf(key) + 1, settled: true }));
    return {
      role: 'replica',
      value: inWords(value) || 'nothing',
      entries,
      belief: `holds ${shortValue(inWords(value), 40) || 'no items'}`,
    };
  },
  describeMessage(message) {
    const { about } = message as ReplicaMessage;
    return { routine: about.startsWith('all'), epoch: about.startsWith('all') ? 0 : keys.findIndex((key) => about.endsWith(key)) + 1 };
  },
  actions: {
    add: { takes: { key: 'string' }, request: ({ key }) => ({ key, action: 'add', amount: 1 }) },
    remove: { takes: { key: 'string' }, request: ({ key }) => ({ key, action: 'remove', amount: 1 }) },
    read: { reads: true, request: () => ({ key: '', action: 'read', amount: 0 }), result: (value) => inWords(value) || 'nothing' },
  },
});
