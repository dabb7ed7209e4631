/** How pictures show the servers and messages of Multi-Paxos. The round of a ballot chooses its colour. */
import type { KeyValue, Replica } from '../../../base/ordering/index.ts';
import type { Subject } from '../../../simulator/index.ts';
import { commandEntry, SHOWN_ENTRIES, shortValue } from '../../../verdicts/report/index.ts';
import { messageNames, type Paxos, type PaxosMessage, type PaxosRecord, roundOf, showBallot } from '../index.ts';

const answers: ReadonlySet<string> = new Set(['heartbeat', 'promise', 'accepted', 'nack', 'readIndexResp']);

export const paxosDescription: Pick<Subject, 'describe' | 'describeMessage'> = {
  describe(node) {
    const { ordering, machine } = node as unknown as Replica<PaxosMessage, PaxosRecord>;
    const { role, leader, promised, slots } = ordering as unknown as Paxos;
    const first = Math.max(slots.base + 1, slots.last - SHOWN_ENTRIES + 1);
    const entries = Array.from({ length: slots.last - first + 1 }, (_, i) => slots.at(first + i)).flatMap((entry) => {
      if (entry === null) return [];
      const { slot, session, id, op, ballot } = entry;
      return commandEntry(`${slot}/${session}/${id}`, op, slot <= slots.committed, roundOf(ballot));
    });
    const value = `x = ${shortValue((machine as KeyValue).get(0))}`;
    return {
      role,
      leads: role === 'leader',
      leader,
      epoch: roundOf(promised),
      epochText: promised === 0 ? '' : showBallot(promised),
      value,
      entries,
    };
  },
  describeMessage(message) {
    const { type, ballot } = message as PaxosMessage;
    const name = messageNames[type] as string;
    const routine = name.startsWith('heartbeat');
    return { epoch: routine ? 0 : roundOf(ballot), routine, answer: answers.has(name) };
  },
};
