/**
 * JetStream acknowledges a message once a majority has it in memory. These scenarios show that messages survive kills,
 * and which a power cut destroys.
 */
import { isolate, scenarios, type Timing } from '../schedule.ts';

/**
 * At the end, when all replicas have caught up, any of them may serve a read. Each must have everything that was
 * acknowledged.
 */
const checks = [{ check: 'durability', everywhere: true }, { check: 'set-full' }];
const publishing = { workload: 'replication', readShare: 0, timeoutMs: 2000, ratePerSecond: 1200, checks } as const;
const KILLS = 11;

/**
 * Restarts one node after another, several times. In a run of 30 s, each is down for 0.5 s, and the next follows 2.5 s
 * later.
 */
const rolling = (time: Timing) =>
  Array.from({ length: KILLS }, (_, i) => {
    const from = 0.07 + i / 12;
    return time.during(from, from + 1 / 60, { fault: 'kill', node: `n${(i % 3) + 1}` });
  });

export const natsScenarios = scenarios('nats', {
  default: (time) => ({
    about: 'The leader of the stream is cut off, then all nodes are killed at once. Acknowledged messages survive.',
    ...publishing,
    faults: [time.during(0.15, 0.4, isolate('leader')), time.during(0.6, 0.7, { fault: 'kill', node: 'all' })],
  }),
  'rolling-kill': (time) => ({
    about: 'The nodes are killed and restarted in quick succession. Sometimes a replica then lacks acknowledged messages.',
    ...publishing,
    checks: [...checks, { check: 'convergence' }],
    faults: rolling(time),
  }),
  'compare-and-set': () => ({
    about:
      'No faults. Several clients publish on condition that the last message of a subject is the same. Only one of them may be acknowledged.',
    workload: 'cas-register',
    readShare: 0.2,
  }),
  partition: (time) => ({
    about: 'The leader of the stream is cut off. The replicas may hold different messages afterwards.',
    ...publishing,
    faults: [time.during(0.2, 0.6, isolate('leader'))],
  }),
  'kill-all': (time) => ({
    about: 'All nodes are killed at once. Acknowledged messages survive in the page cache of the operating system (control of power-loss).',
    ...publishing,
    faults: [time.during(0.5, 0.6, { fault: 'kill', node: 'all' })],
  }),
  'power-loss': (time) => ({
    about: 'All nodes lose power. Acknowledged messages are lost, because no fsync had written them to disk.',
    ...publishing,
    faults: [time.during(0.5, 0.6, { fault: 'power-loss', node: 'all' })],
  }),
  'power-loss-two': (time) => ({
    about: 'Two of three nodes lose power. The third is killed and returns last. The other two, which lost the messages, outvote it.',
    ...publishing,
    faults: [
      // Long enough for the two to elect: they wait for some seconds before they do.
      time.during(0.2, 0.95, { fault: 'kill', node: 'n3' }),
      time.during(0.2, 0.25, { fault: 'power-loss', node: 'n1' }),
      time.during(0.2, 0.25, { fault: 'power-loss', node: 'n2' }),
    ],
  }),
  'power-loss-one': (time) => ({
    about: 'One node loses power. It gets its lost messages from the other nodes (control of power-loss).',
    ...publishing,
    faults: [time.during(0.5, 0.6, { fault: 'power-loss', node: 'follower' })],
  }),
});
