/** The store in the simulator: its state machine on Raft. */
import type { Value } from '../../../base/core/index.ts';
import { defaultRaftSettings, raftSubject } from '../../../protocols/raft/verify/index.ts';
import { protocolOf, type Subject } from '../../../simulator/index.ts';
import { SimulatedMachine } from './simulated-machine.ts';

class ForgetsOldKeys extends SimulatedMachine {
  override restore(snapshot: Value): void {
    const parts = snapshot as readonly { head?: { compacted: number }; versions?: readonly { mod_revision: number }[] }[];
    const compacted = parts[0]?.head?.compacted ?? 0;
    super.restore(parts.filter(({ versions }) => (versions?.[0]?.mod_revision ?? compacted) >= compacted) as Value);
  }
}

interface StoreParts {
  readonly machine: typeof SimulatedMachine;
}

function storeSubject({ machine = SimulatedMachine, invariants = true }: Partial<StoreParts> & { readonly invariants?: boolean }): Subject {
  const { service: _, ...subject } = raftSubject({ invariants, createMachine: () => new machine() });
  return {
    ...subject,
    name: 'store',
    notTested: ["the store's leases, watches, files and connections: `lightcone check lightcone` runs the real server"],
  };
}

export const store = protocolOf<StoreParts>({
  name: 'store',
  validated: true,
  defaultSettings: defaultRaftSettings,
  mutants: [
    {
      id: 'restore-forgets-old-keys',
      about: 'a restored snapshot lacks the keys that were last written before the compaction',
      expected: 'equal-states',
      machine: ForgetsOldKeys,
    },
  ],
  subject: storeSubject,
});
