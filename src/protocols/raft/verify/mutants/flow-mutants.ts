/** Mutants of batching, pipelining and flow control (thesis 10.2): they cost time, or break a limit on memory and traffic. */
import { messageTypes, Raft } from '../../index.ts';
import { harmlessMutant, hearing, type Mutant, raftMutant, withSettings } from './mutant.ts';

export const flowMutants: readonly Mutant[] = [
  harmlessMutant(
    'probes-one-by-one',
    'goes back one entry at a time, whatever the follower says about its log',
    'repair takes more messages',
    hearing((_node, m) => (m.type === messageTypes.appResp && m.reject ? { ...m, hint: Math.max(m.index - 1, 0), logTerm: 0 } : m)),
  ),
  harmlessMutant(
    'one-message-at-a-time',
    'waits for the answer to an append before it sends the next (no pipelining)',
    'slower, and right',
    withSettings(() => ({ maxInflightMessages: 1, maxInflightBytes: 0 })),
  ),
  raftMutant(
    'no-window',
    'sends any number of messages and bytes that are not acknowledged',
    'flow-window',
    withSettings(() => ({ maxInflightMessages: 1_000_000, maxInflightBytes: 0 })),
  ),
  raftMutant(
    'no-message-limit',
    'puts everything that a follower lacks into one message',
    'message-size',
    withSettings(({ maxInflightBytes }) => ({ maxMessageBytes: maxInflightBytes === 0 ? Number.POSITIVE_INFINITY : maxInflightBytes })),
  ),
  harmlessMutant(
    'one-entry-a-message',
    'sends one entry in a message, however much the follower lacks (no batching)',
    'more messages, the same order',
    withSettings(() => ({ maxMessageBytes: 1 })),
  ),
  raftMutant(
    'compacts-during-transfer',
    'drops the entries that a follower will need after the snapshot that is on its way',
    'log-kept-for-snapshot',
    class extends Raft {
      protected override compactionLimit(wanted: number): number {
        return wanted;
      }
    },
  ),
  raftMutant(
    'leads-with-hung-disk',
    'keeps leading although its disk hangs',
    'leads-with-disk',
    class extends Raft {
      protected override diskHangs(): boolean {
        return false;
      }
    },
  ),
  raftMutant(
    'takes-any-amount',
    'accepts proposals without a limit on uncommitted entries',
    'uncommitted-bytes',
    withSettings(() => ({ maxUncommittedBytes: Number.POSITIVE_INFINITY })),
  ),
];
