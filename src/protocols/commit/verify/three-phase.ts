/**
 * The definition of three-phase commit for the simulator. It is the store of the two-phase commit definition, but does
 * not block when sites crash. This holds for crashes alone, if messages and disks are fast enough. If messages are
 * lost, links are cut or nodes are paused, time-outs mislead, and two halves may decide differently.
 */
import { checkFields, type NodeId, type OptionFields, type Schema } from '../../../base/core/index.ts';
import { type AnyNode, type Goal, PART_FIELDS, type Subject, type World } from '../../../simulator/index.ts';
import type { FaultKind } from '../../../verdicts/scenario/index.ts';
import {
  CommitClient,
  defaultThreePhaseConfig,
  sitesOf,
  ThreePhaseCommit,
  type ThreePhaseConfig,
  threePhaseMessages,
  threePhaseRecords,
  threePhaseTimers,
} from '../index.ts';
import { beyondCommit, clientOf } from './commit.ts';
import { drawThreePhaseSettings, type ThreePhaseSettings, threePhaseSettings } from './three-phase-settings.ts';
import { ThreePhaseWatch } from './three-phase-watch.ts';

export type ThreePhaseClass = new (id: NodeId, peers: readonly NodeId[], config: ThreePhaseConfig) => ThreePhaseCommit;

export interface ThreePhaseParts {
  /** The node, or a mutant of it. */
  readonly node?: ThreePhaseClass;
  /** True: check the protocol's own invariants. False: check only the history of the clients. */
  readonly invariants?: boolean;
}

const goals: readonly Goal[] = [
  { name: 'committed', about: 'a transaction was committed' },
  { name: 'aborted', about: 'a transaction was aborted' },
  { name: 'participant-refused', about: 'a participant voted no' },
  { name: 'in-doubt', about: 'a participant asked the others for their states' },
  { name: 'in-doubt-without-coordinator', about: 'it asked while the coordinator was down' },
  { name: 'decided-by-participant', about: 'participants decided without the coordinator (termination)' },
  { name: 'precommit-by-backup', about: 'a new coordinator made others precommit first' },
  { name: 'asked-while-recovering', about: 'a site that had failed was asked for its state' },
];

/** The general goals that need faults which the protocol does not tolerate. */
const beyond = [...beyondCommit, 'leader-paused', 'leader-isolated', 'one-way-hid-leader', 'clock-jumped', 'disk-was-full'];

const tolerated: readonly FaultKind[] = ['kill', 'restart', 'torn-write', 'duplicate', 'reorder', 'clock-drift'];

function configOf({ retryMs, patience, snapshotEvery, votes }: ThreePhaseSettings): ThreePhaseConfig {
  return { ...defaultThreePhaseConfig, retryUs: retryMs * 1000, patience, snapshotEvery, votes };
}

function mayStall(world: World, core: readonly NodeId[]): string | null {
  if (core.length === world.servers.length) return null;
  const { copies, votes } = threePhaseSettings(world.plan.settings);
  if (votes === 'choose') return 'random refusals and requests to crashed nodes may prevent every commit';
  for (let key = 0; key < world.plan.workload.keys; key++) {
    if (!sitesOf(key, world.servers, copies).every((site) => core.includes(site)))
      return 'a key has a copy out of reach, and a transaction needs all its sites';
  }
  for (const id of core) {
    const node = world.nodes[id - 1] as unknown as ThreePhaseCommit | null;
    for (const { tx, sites } of node?.ledger.doubted() ?? []) {
      if (node?.hasRecovered(tx) === true && ![tx.coordinator, ...sites].every((site) => core.includes(site)))
        return 'all that took part in a transaction have failed, and the last one to fail is not back (total failure: Bernstein et al. 7.5)';
    }
  }
  return null;
}

const SUBJECT_FIELDS: OptionFields<ThreePhaseParts> = { node: 'refuse', ...PART_FIELDS };

export function threePhaseSubject(parts: ThreePhaseParts = {}): Subject {
  checkFields('threePhaseSubject', parts, SUBJECT_FIELDS);
  const NodeClass = parts.node ?? ThreePhaseCommit;
  return {
    name: '3pc',
    version: 1,
    message: threePhaseMessages as Schema<unknown>,
    record: threePhaseRecords as Schema<unknown>,
    timers: threePhaseTimers,
    model: 'kv',
    sharded: true,
    withoutCas: true,
    tolerates: () => tolerated,
    create: (id, peers, settings) => new NodeClass(id, peers, configOf(threePhaseSettings(settings))) as unknown as AnyNode,
    client: (id, servers, settings, incarnation) =>
      new CommitClient(id, clientOf(threePhaseSettings(settings), servers, incarnation)) as unknown as AnyNode,
    clientsAskAll: true,
    drawSettings: drawThreePhaseSettings,
    invariants: (reach, world, given) => {
      const { retryMs, patience } = threePhaseSettings(given);
      // Clocks drift by less than a quarter, and the first time-out may come at once.
      const patienceUs = retryMs * (patience - 1) * 750;
      return new ThreePhaseWatch(reach, parts.invariants ?? true, world, defaultThreePhaseConfig.remember, patienceUs);
    },
    mayStall: (world, _beliefs, core) => mayStall(world, core),
    goals,
    beyond,
  };
}
