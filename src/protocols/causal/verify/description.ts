/** How pictures show the nodes of causal broadcast: the vector clock, and the messages that are delivered or held back. */
import type { Subject } from '../../../simulator/index.ts';
import { SHOWN_ENTRIES, type StateEntry, shortValue } from '../../../verdicts/report/index.ts';
import type { CausalBroadcast, CausalMessage, Item, Learnt } from '../index.ts';

const entryOf = ({ origin, number, value }: Item, settled: boolean): StateEntry => ({
  id: `${origin}/${number}`,
  text: shortValue(value, 8),
  title: `message ${number} of n${origin + 1}`,
  epoch: origin + 1,
  settled,
});

export const broadcastDescription: Pick<Subject, 'describe' | 'describeMessage' | 'actions'> = {
  describe(node, indications) {
    const { have, heldBack, place } = node as unknown as CausalBroadcast;
    const delivered = (indications as readonly Learnt<Item>[])
      .slice(-SHOWN_ENTRIES)
      .flatMap(({ items }) => items.map((item) => entryOf(item, true)));
    const held = heldBack.map((item) => entryOf(item, false));
    const entries = [...delivered, ...held].filter(({ id }, i, all) => all.findIndex((other) => other.id === id) === i);
    const clock = `[${have.join(' ')}]`;
    const belief = held[0] === undefined ? `has the vector clock ${clock}` : `holds “${held[0].text}” back until its causes arrive`;
    return { value: clock, epoch: place + 1, entries: entries.slice(-SHOWN_ENTRIES), belief };
  },
  describeMessage(given) {
    const message = given as CausalMessage<Item>;
    if (message.type === 'have') return { type: 'clock', routine: true };
    return { type: 'broadcast', epoch: (message.changes.items[0]?.origin ?? -1) + 1 };
  },
  actions: { send: { takes: { value: 'number' }, request: ({ value }) => `m${String(value)}` } },
};
