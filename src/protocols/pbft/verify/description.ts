/** How pictures show the replicas and messages of PBFT. Views count from 0, and colours from 1. */
import type { KeyValue } from '../../../base/ordering/index.ts';
import type { Subject } from '../../../simulator/index.ts';
import { commandEntry, SHOWN_ENTRIES, shortValue } from '../../../verdicts/report/index.ts';
import { type Batch, type Digest, messageTypes, NULL_BATCH, NULL_DIGEST, type Pbft, type PbftMessage } from '../index.ts';

interface ShownSlot {
  readonly seq: number;
  readonly digest: Digest;
  readonly batch: Batch | null;
  readonly isCommitted: boolean;
  readonly hue: number;
}

/** What is committed may differ from what was proposed to this replica. The proposal is shown only until then. */
function shownOf({ seq, digest, batch, batches, committed, view }: ReturnType<Pbft['slotsKnown']>[number]): ShownSlot {
  const hue = Math.max(0, view) + 1;
  if (committed === null) return { seq, digest, batch, isCommitted: false, hue };
  return {
    seq,
    digest: committed,
    batch: committed === NULL_DIGEST ? NULL_BATCH : (batches.get(committed) ?? null),
    isCommitted: true,
    hue,
  };
}

export const pbftDescription: Pick<Subject, 'describe' | 'describeMessage'> = {
  describe(node) {
    const pbft = node as unknown as Pbft;
    const { view, active, isPrimary, service } = pbft;
    const slots = pbft
      .slotsKnown()
      .map(shownOf)
      .filter(({ batch }) => batch !== null)
      .sort((a, b) => a.seq - b.seq);
    const entries = slots.slice(-SHOWN_ENTRIES).flatMap(({ seq, digest, batch, isCommitted, hue }) => {
      const ops = batch === null || batch.length === 0 ? [null] : batch.map(({ op }) => op);
      return ops.map((op, i) => commandEntry(`${seq}/${digest}/${i}`, op, isCommitted, hue));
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
