/** The three-phase commit protocol for any host. */
import type { Protocol } from '../../../base/core/index.ts';
import type { CommitIndication } from '../site.ts';
import { type ThreePhaseConfig, type ThreePhaseMessage, type ThreePhaseRecord, threePhaseMessages, threePhaseRecords } from './message.ts';
import { ThreePhaseCommit, threePhaseTimers } from './three-phase-commit.ts';

export const threePhaseProtocol: Protocol<ThreePhaseConfig, ThreePhaseMessage, ThreePhaseRecord, CommitIndication> = {
  name: 'three-phase-commit',
  create: (id, peers, config) => new ThreePhaseCommit(id, peers, config),
  message: threePhaseMessages,
  record: threePhaseRecords,
  timers: threePhaseTimers,
};
