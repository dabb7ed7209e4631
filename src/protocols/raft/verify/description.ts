/** How pictures show the servers and messages of Raft. */
import { KeyValue, type Replica } from '../../../base/ordering/index.ts';
import type { Subject } from '../../../simulator/index.ts';
import { commandEntry, SHOWN_ENTRIES, shortValue } from '../../../verdicts/report/index.ts';
import { messageNames, type Raft, type RaftMessage, type RaftRecord } from '../index.ts';

export const raftDescription: Pick<Subject, 'describe' | 'describeMessage'> = {
  describe(node) {
    const { ordering, machine } = node as unknown as Replica<RaftMessage, RaftRecord>;
    const { standing, role, term, leader, log } = ordering as unknown as Raft;
    const first = Math.max(log.first, log.last - SHOWN_ENTRIES + 1);
    const entries = Array.from({ length: log.last - first + 1 }, (_, i) => {
      const entry = log.entry(first + i);
      return commandEntry(`${first + i}/${entry.term}`, entry.op, first + i <= log.committed, entry.term);
    });
    return {
      role: standing,
      leads: role === 'leader',
      leader,
      epoch: term,
      epochText: `T${term}`,
      // Other subjects run other machines on this Raft.
      ...(machine instanceof KeyValue ? { value: `x = ${shortValue(machine.get(0))}` } : {}),
      entries,
      ...(role === 'leader' ? {} : { timer: 'election' }),
    };
  },
  describeMessage(message) {
    const { type, term, context } = message as RaftMessage;
    const name = messageNames[type] as string;
    // A heartbeat with a context confirms a read.
    return { epoch: term, routine: name.startsWith('heartbeat') && context === 0, answer: name.endsWith('Resp') };
  },
};
