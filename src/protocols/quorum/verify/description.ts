/** How pictures show the servers of the quorum store, and its named operations. They use key 0. */
import type { Value } from '../../../base/core/index.ts';
import type { Subject } from '../../../simulator/index.ts';
import { shortValue } from '../../../verdicts/report/index.ts';
import type { Quorum, QuorumMessage, QuorumValues } from '../index.ts';

const listed = (values: readonly Value[]): string => values.map((value) => shortValue(value)).join(', ');

export const quorumDescription: Pick<Subject, 'describe' | 'describeMessage' | 'actions'> = {
  describe(node) {
    const store = node as unknown as Quorum;
    const values = store.values('0');
    const isHome = store.isHome('0');
    const hue = (value: Value): number => (typeof value === 'number' ? value : 0);
    const entries = values.map((value) => ({ id: shortValue(value), text: shortValue(value, 8), epoch: hue(value), settled: isHome }));
    const epoch = Math.max(0, ...values.map(hue));
    if (!isHome) return { role: 'no copy', epoch, entries, belief: 'is not one of the N replicas, and must ask them' };
    const siblings = values.length > 1 ? { belief: `has concurrent values: ${listed(values)}` } : {};
    return { role: 'replica', epoch, value: `x = ${listed(values) || '–'}`, entries, ...siblings };
  },
  describeMessage(message) {
    const { type } = message as QuorumMessage;
    const answer = type === 'found' || type === 'stored' || type === 'compared';
    return {
      type,
      answer,
      routine: type === 'compare' || type === 'compared',
      epoch: type.startsWith('store') ? 2 : type.startsWith('f') ? 1 : 0,
    };
  },
  actions: {
    write: { takes: { value: 'number' }, request: ({ value }) => ({ f: 'write', key: 0, value }) },
    read: {
      reads: true,
      request: () => ({ f: 'read', key: 0 }),
      result: (answer) => listed((answer as Partial<QuorumValues> | null)?.values ?? []) || 'nothing',
    },
  },
};
