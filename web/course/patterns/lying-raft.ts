/** Raft whose rewritten messages carry another value, for the playground. */
import { lyingRaft } from '../../../src/protocols/case-studies/index.ts';
import type { LabProtocol } from '../../lab/model/lab-protocol.ts';
import raft from '../../lab/protocols/raft.ts';

const protocol: LabProtocol = {
  ...raft,
  definition: lyingRaft,
  onlyInLab: true,
  hint: 'Write, click an append in flight, and rewrite it.',
  experiment: {
    label: 'Rewrite an append',
    change: ({ operations }) => ({
      faults: [],
      operations: operations.slice(0, 1),
      messageFaults: [{ from: 'n3', to: 'n4', number: 9, action: 'rewrite', variant: 0 }],
    }),
    atMs: 1800,
  },
};

export default protocol;
