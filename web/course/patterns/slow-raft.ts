/** Raft on a congested network, for the playground. */
import { SLOW_LINK_US, slowRaft, slowRaftSettings } from '../../../src/protocols/case-studies/index.ts';
import { labProtocol } from '../../lab/model/lab-protocol.ts';
import raft from '../../lab/protocols/raft.ts';

export default labProtocol(slowRaft, {
  linkUs: SLOW_LINK_US,
  settings: slowRaftSettings,
  controls: [{ setting: 'electionTimeoutMs', label: 'Election timeout ms', choices: [300, 600, 1000, 2000] }],
  usPerPixel: 6000,
  legend: raft.legend,
  onlyInLab: true,
  hint: 'Rings are election timers. Find the shortest timeout with which a leader stays.',
  experiment: {
    label: 'Try 2,000 ms',
    change: () => ({ settings: { electionTimeoutMs: 2000 }, operations: [{ atMs: 4500, node: 'n1', f: 'write', value: 1 }] }),
    atMs: 7500,
  },
});
