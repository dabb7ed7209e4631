/** How pictures show the replicas and messages of PBFT. Views count from 0, and colours from 1. */
import type { KeyValue } from '../../../ordering/index.ts';
import { commandEntry, SHOWN_ENTRIES, shortValue } from '../../../report/index.ts';
import type { Subject } from '../../../simulation/index.ts';
import { messageTypes, type Pbft, type PbftMessage } from '../index.ts';

export const pbftDescription: Pick<Subject, 'describe' | 'describeMessage'> = {
  describe(node) {
    const pbft = node as unknown as Pbft;
    const { view, active, isPrimary, service } = pbft;
    const slots = pbft
      .slotsKnown()
      .filter(({ batch }) => batch !== null)
      .sort((a, b) => a.seq - b.seq);
    const entries = slots.slice(-SHOWN_ENTRIES).flatMap(({ seq, digest, batch, committed, view: proposedIn }) => {
      const ops = batch === null || batch.length === 0 ? [null] : batch.map(({ op }) => op);
      return ops.map((op, i) => commandEntry(`${seq}/${digest}/${i}`, op, committed !== null, Math.max(0, proposedIn) + 1));
    });
    return {
      role: !active ? 'new view' : isPrimary ? 'primary' : 'backup',
      leads: active && isPrimary,
      epoch: view + 1,
      epochText: `V${view}`,
      value: `x = ${shortValue((service.machine as KeyValue).get(0))}`,
      entries: entries.slice(-SHOWN_ENTRIES),
      timer: 'view',
      ...(active ? {} : { belief: `has given up on the primary and asks for view ${view}` }),
    };
  },
  describeMessage(message) {
    const { type, view } = message as PbftMessage;
    return { epoch: view + 1, routine: type === messageTypes.status, answer: type === messageTypes.prepare };
  },
};
