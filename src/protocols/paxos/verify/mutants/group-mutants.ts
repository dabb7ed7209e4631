/** Mutants of elections (Omni-Paxos, 5), reads and reconfiguration (6). */
import { type Configuration, Paxos, type Reconfiguration } from '../../index.ts';
import { harmlessMutant, type PaxosMutant, paxosMutant } from './mutant.ts';

const electionMutants: readonly PaxosMutant[] = [
  paxosMutant(
    'stands-unconnected',
    'campaigns without hearing from a quorum',
    'stand-connected',
    class extends Paxos {
      protected override connectedQuorum(): number {
        return this.role === 'leader' ? super.connectedQuorum() : 1;
      }
    },
  ),
  paxosMutant(
    'never-stands',
    'waits for ever for a leader',
    'stands-when-needed, liveness',
    class extends Paxos {
      protected override mayStand(): boolean {
        return false;
      }
    },
  ),
  paxosMutant(
    'leads-unheard',
    'keeps leading although no quorum hears it',
    'leads-with-quorum',
    class extends Paxos {
      protected override resignsWithoutQuorum(): boolean {
        return false;
      }
    },
  ),
  paxosMutant(
    'distrusts-neighbours',
    'campaigns when it does not hear the leader, although others do',
    'stand-needed',
    class extends Paxos {
      protected override trustsNeighbours(): boolean {
        return false;
      }
    },
  ),
  paxosMutant(
    'counts-old-heartbeats',
    'counts answers of earlier rounds',
    'stand-connected, leads-with-quorum',
    class extends Paxos {
      protected override isOfThisRound(): boolean {
        return true;
      }
    },
  ),
  paxosMutant(
    'deaf-to-the-elected',
    'campaigns although it hears from the leader',
    'stand-needed, liveness',
    class extends Paxos {
      protected override hearsElected(): boolean {
        return this.role === 'leader';
      }
    },
  ),
];

const readMutants: readonly PaxosMutant[] = [
  paxosMutant(
    'read-without-quorum',
    'answers reads without asking whether it still leads',
    'read-confirmed',
    class extends Paxos {
      protected override readNeedsQuorum(): boolean {
        return false;
      }
    },
  ),
  paxosMutant(
    'read-quorum-off-by-one',
    'answers reads with one confirmation fewer than a quorum',
    'read-confirmed',
    class extends Paxos {
      protected override readQuorum(): number {
        return Math.max(1, super.readQuorum() - 1);
      }
    },
  ),
  paxosMutant(
    'reads-before-recovery',
    'answers reads before all that its phase 1 found is chosen',
    'read-after-recovery',
    class extends Paxos {
      protected override mayServeReads(): boolean {
        return this.role === 'leader';
      }
    },
  ),
  paxosMutant(
    'reads-before-applying',
    'answers reads once all that its phase 1 found is chosen, before it has applied a stop-sign among it',
    'read-after-recovery',
    class extends Paxos {
      protected override mayServeReads(): boolean {
        return this.role === 'leader' && this.slots.committed >= this.recovered;
      }
      protected override maybeChoose(): boolean {
        const chosen = super.maybeChoose();
        if (chosen) this.releaseReads();
        return chosen;
      }
    },
  ),
  paxosMutant(
    'reads-the-past',
    'answers reads from the state before the newest chosen slot',
    'read-index',
    class extends Paxos {
      protected override readIndex(): number {
        return Math.max(0, this.slots.committed - 1);
      }
    },
  ),
  paxosMutant(
    'reads-never-answered',
    'never answers a read that a quorum has to confirm',
    'liveness',
    class extends Paxos {
      protected override confirmReads(): void {}
    },
  ),
];

const reconfigurationMutants: readonly PaxosMutant[] = [
  paxosMutant(
    'proposes-behind-stop-sign',
    'goes on proposing behind a stop-sign',
    'stop-sign-final',
    class extends Paxos {
      protected override mayPropose(): boolean {
        return true;
      }
    },
  ),
  paxosMutant(
    'recovers-behind-stop-sign',
    'proposes values that others left behind a stop-sign',
    'stop-sign-final',
    class extends Paxos {
      protected override endsAtStopSign(): boolean {
        return false;
      }
    },
  ),
  paxosMutant(
    'quorums-that-do-not-meet',
    'accepts configurations whose quorums do not intersect',
    'phase1-value, quorums-meet',
    class extends Paxos {
      protected override reconfigurationProblem(): string | null {
        return null;
      }
    },
  ),
  paxosMutant(
    'keeps-its-configuration',
    'keeps the members and quorums of the old configuration',
    'configuration',
    class extends Paxos {
      protected override configurationAfter(slot: number, next: Reconfiguration, ballot: number): Configuration {
        return { ...super.configurationAfter(slot, next, ballot), members: this.configuration.members };
      }
    },
  ),
  paxosMutant(
    'mixes-configurations',
    'takes part in the agreement of other configurations',
    'stand-connected, chosen-by-quorum, configuration',
    class extends Paxos {
      protected override isOfThisEra(): boolean {
        return true;
      }
    },
  ),
  paxosMutant(
    'ballots-start-anew',
    'lets ballots of a new configuration be as low as those of the old one',
    'configuration',
    class extends Paxos {
      protected override ballotFloor(): number {
        return 0;
      }
    },
  ),
  paxosMutant(
    'snapshot-keeps-configuration',
    'installs a snapshot without the configuration in it',
    'stop-sign-final, configuration',
    class extends Paxos {
      protected override configurationAt(): Configuration {
        return this.config.initial ?? this.configuration;
      }
    },
  ),
  harmlessMutant(
    'remembers-behind-stop-sign',
    'keeps values that others left behind a stop-sign',
    'ballots of the new configuration are all higher, so it counts for nothing there',
    class extends Paxos {
      protected override forgetsBehindStopSign(): boolean {
        return false;
      }
    },
  ),
];

export const groupMutants: readonly PaxosMutant[] = [...electionMutants, ...readMutants, ...reconfigurationMutants];
