/**
 * Scenarios that show what a queue loses when its cluster splits, depending on its replication and on how the split is
 * healed.
 */
import { scenarios, type Timing } from '../schedule.ts';

const publishing = { workload: 'queue', readShare: 0, timeoutMs: 3000, ratePerSecond: 400 } as const;
const isolateThenKill = (time: Timing) => [
  time.during(0.15, 0.7, { fault: 'partition', shape: 'isolate', node: 'leader' }),
  time.during(0.8, 0.9, { fault: 'kill', node: 'follower' }),
];

export const rabbitmqScenarios = scenarios('rabbitmq', {
  default: (time) => ({
    about:
      'The leader of a quorum queue is cut off, then a node is killed. Every confirmed message is delivered (control of mirrored-autoheal).',
    ...publishing,
    faults: isolateThenKill(time),
  }),
  quorum: (time) => ({
    about:
      'The leader of a quorum queue is cut off, then a node is killed. Every confirmed message is delivered (control of mirrored-autoheal).',
    ...publishing,
    faults: isolateThenKill(time),
  }),
  'mirrored-autoheal': (time) => ({
    about: 'A mirrored classic queue is split, and heals by itself. Both sides confirm messages. Those of the losing side are lost.',
    ...publishing,
    settings: { queueType: 'mirrored', partitionHandling: 'autoheal' },
    faults: isolateThenKill(time),
  }),
});
