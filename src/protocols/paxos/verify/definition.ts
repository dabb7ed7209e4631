/** Multi-Paxos as one value: how it is simulated, explored, tested by mutants and compared. */
import { agreementCosts } from '../../../base/core/index.ts';
import { comparedTimes, minority, protocolOf } from '../../../simulator/index.ts';
import type { PaxosClass, PaxosReplicaClass } from './mutants/mutant.ts';
import { paxosMutants } from './mutants/paxos-mutants.ts';
import { paxosSubject } from './paxos.ts';
import { defaultPaxosSettings } from './paxos-settings.ts';
import { paxosWorld } from './paxos-world.ts';

export const paxos = protocolOf<{ readonly paxos: PaxosClass; readonly replica: PaxosReplicaClass }>({
  name: 'paxos',
  validated: true,
  defaultSettings: defaultPaxosSettings,
  mutants: paxosMutants,
  late: [
    'counts-promises-of-other-ballots',
    'promise-again-only',
    'accepting-promises-nothing',
    'picks-most-frequent',
    'gaps-not-filled',
    'recovers-behind-stop-sign',
    'older-than-asked',
  ],
  subject: paxosSubject,
  explore: { about: 'with plain timeouts for elections', nodes: 3, world: (count, { paxos }) => paxosWorld(count, paxos) },
  compared: [
    {
      name: 'Multi-Paxos',
      survives: 'crashes of a minority',
      tolerated: minority,
      sizes: [3, 5, 7],
      settings: () => ({
        ...defaultPaxosSettings,
        electionTimeoutMs: comparedTimes.timeoutMs,
        heartbeatMs: 200,
        giveUpMs: comparedTimes.giveUpMs,
      }),
      ...agreementCosts.paxos,
      takeOver: true,
    },
  ],
});
