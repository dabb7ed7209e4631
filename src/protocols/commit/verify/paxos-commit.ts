/**
 * The definition of Paxos Commit for the simulator. It is the store of the two-phase commit definition: every key at
 * several sites, written by one transaction. It does not block while a majority of the acceptors is up and reachable.
 */
import { checkFields, type NodeId, type OptionFields, type Schema } from '../../../base/core/index.ts';
import { type AnyNode, type Goal, PART_FIELDS, type Subject, type World, withoutLeases } from '../../../simulator/index.ts';
import {
  CommitClient,
  PaxosCommit,
  type PaxosCommitConfig,
  paxosCommitMessages,
  paxosCommitRecords,
  paxosCommitTimers,
  sitesOf,
} from '../index.ts';
import { beyondCommit, clientOf } from './commit.ts';
import { acceptorsAmong, drawPaxosCommitSettings, type PaxosCommitSettings, paxosCommitSettings } from './paxos-commit-settings.ts';
import { PaxosCommitWatch } from './paxos-commit-watch.ts';

export type PaxosCommitClass = new (id: NodeId, peers: readonly NodeId[], config: PaxosCommitConfig) => PaxosCommit;

export interface PaxosCommitParts {
  /** The node, or a mutant of it. */
  readonly node?: PaxosCommitClass;
  /** True: check the protocol's own invariants. False: check only the history of the clients. */
  readonly invariants?: boolean;
}

const goals: readonly Goal[] = [
  { name: 'committed', about: 'a transaction was committed' },
  { name: 'aborted', about: 'a transaction was aborted' },
  { name: 'participant-refused', about: 'a resource manager voted no' },
  { name: 'in-doubt', about: 'somebody asked the acceptors what became of a transaction' },
  { name: 'in-doubt-without-coordinator', about: 'it asked while the node that was asked for it was down' },
  { name: 'taken-over', about: 'an acceptor took over and led a ballot of its own' },
];

function configOf(settings: PaxosCommitSettings): PaxosCommitConfig {
  const { retryMs, voteRetries, remember, snapshotEvery, votes, acceptors, faster } = settings;
  return {
    retryUs: retryMs * 1000,
    voteRetries,
    remember,
    snapshotEvery,
    votes,
    acceptors,
    faster,
    cooperative: true,
    presumption: 'abort',
  };
}

function mayStall(world: World, core: readonly NodeId[]): string | null {
  if (core.length === world.servers.length) return null;
  const { copies, acceptors, votes } = paxosCommitSettings(world.plan.settings);
  if (votes === 'choose') return 'random refusals and requests to crashed nodes may prevent every commit';
  for (let key = 0; key < world.plan.workload.keys; key++) {
    if (!sitesOf(key, world.servers, copies).every((site) => core.includes(site)))
      return 'a key has a copy out of reach, and a transaction needs all its sites';
  }
  const count = acceptorsAmong(acceptors, world.servers.length);
  if (world.servers.slice(0, count).filter((id) => core.includes(id)).length * 2 <= count)
    return 'no majority of the acceptors is in reach: more than F have failed';
  return null;
}

const SUBJECT_FIELDS: OptionFields<PaxosCommitParts> = { node: 'refuse', ...PART_FIELDS };

export function paxosCommitSubject(parts: PaxosCommitParts = {}): Subject {
  checkFields('paxosCommitSubject', parts, SUBJECT_FIELDS);
  const NodeClass = parts.node ?? PaxosCommit;
  return {
    name: 'paxos-commit',
    version: 1,
    message: paxosCommitMessages as Schema<unknown>,
    record: paxosCommitRecords as Schema<unknown>,
    timers: paxosCommitTimers,
    model: 'kv',
    sharded: true,
    withoutCas: true,
    tolerates: () => withoutLeases,
    create: (id, peers, settings) => new NodeClass(id, peers, configOf(paxosCommitSettings(settings))) as unknown as AnyNode,
    client: (id, servers, settings, incarnation) =>
      new CommitClient(id, clientOf(paxosCommitSettings(settings), servers, incarnation)) as unknown as AnyNode,
    clientsAskAll: true,
    drawSettings: drawPaxosCommitSettings,
    invariants: (reach, world, given) => {
      const { remember, acceptors } = paxosCommitSettings(given);
      // Anybody who is in doubt may bring an abort about: when is nobody's to say from outside.
      return new PaxosCommitWatch(reach, parts.invariants ?? true, world, remember, 0).ofAcceptors(acceptors);
    },
    mayStall: (world, _beliefs, core) => mayStall(world, core),
    goals,
    beyond: beyondCommit,
  };
}
