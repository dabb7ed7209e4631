/** A primary with standbys, whose quorums and rules can be set. It opens with a primary that was cut off and replaced. */
import { failover } from '../../../src/protocols/case-studies/index.ts';
import { missedAddition } from '../../lab/model/harm.ts';
import { labProtocol } from '../../lab/model/lab-protocol.ts';
import { during, split } from '../../lab/model/story.ts';

const counts = [1, 2, 3, 4, 5];

export default labProtocol(failover, {
  sizes: [3, 5],
  controls: [
    { setting: 'votes', label: 'Votes', choices: counts },
    { setting: 'copies', label: 'Copies', choices: counts },
    { setting: 'timeoutMs', label: 'Failover ms', choices: [0, 700, 1000] },
    { setting: 'maxLagMs', label: 'Max lag ms', choices: [0, 1000] },
    { setting: 'newestData', label: 'Newest data', choices: [false, true] },
    { setting: 'failBack', label: 'Fail back', choices: [false, true] },
    { setting: 'resigns', label: 'Resign', choices: [false, true] },
    { setting: 'primaryReads', label: 'Read at primary', choices: [false, true] },
  ],
  operations: () => [...['ada', 'bob'].map((key) => ({ label: `Add ${key}`, f: 'add', key })), { label: 'Read', f: 'read' }],
  legend: { settled: 'acknowledged', unsettled: 'too few copies', hues: 'E1, E2: epochs, a colour each' },
  onlyInLab: true,
  harm: missedAddition,
  hint: 'A promotion needs Votes, and a write needs Copies. A time of 0 turns its rule off. Nothing is kept on disk.',
  experiment: {
    label: 'Try 1 copy',
    change: () => ({
      settings: { copies: 1 },
      operations: [
        { atMs: 2200, node: 'n1', f: 'add', key: 'ada' },
        { atMs: 2300, node: 'n3', f: 'add', key: 'ada' },
      ],
    }),
    atMs: 3000,
  },
  opening: { faults: during(600, 3400, split([1, 2], 5)), atMs: 2400, selected: 1 },
});
