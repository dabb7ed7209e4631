/**
 * The definition of two-phase commit for the simulator. It is a store with copies of every key at several sites. One
 * transaction writes all copies or none. Clients see a key-value store that must be linearizable. Two-phase commit
 * blocks: a participant in doubt may wait for ever if no reachable node knows the outcome (Bernstein et al. 1987, 7.4).
 */

import { checkFields, type NodeId, type OptionFields, type Schema } from '../../../base/core/index.ts';
import { type AnyNode, type Goal, PART_FIELDS, type Subject, type World, withoutLeases } from '../../../simulator/index.ts';
import {
  CommitClient,
  type CommitClientConfig,
  type CommitConfig,
  commitTimers,
  coordinated,
  keyOf,
  type Ledger,
  LocalCommit,
  messageSchema,
  recordSchema,
  sitesOf,
  type TransactionId,
} from '../index.ts';
import { type CommitSettings, commitSettings, drawCommitSettings } from './commit-settings.ts';
import { CommitWatch } from './commit-watch.ts';
import { commitDescription, throughChosenSite } from './description.ts';

export type CommitClass = new (id: NodeId, peers: readonly NodeId[], config: CommitConfig) => LocalCommit;

export interface CommitParts {
  /** The node, or a mutant of it. */
  readonly node?: CommitClass;
  /** True: check the protocol's own invariants. False: check only the history of the clients. */
  readonly invariants?: boolean;
}

const goals: readonly Goal[] = [
  { name: 'committed', about: 'a transaction was committed' },
  { name: 'aborted', about: 'a transaction was aborted' },
  { name: 'participant-refused', about: 'a participant voted no' },
  { name: 'in-doubt', about: 'a prepared participant asked what became of a transaction' },
  { name: 'in-doubt-without-coordinator', about: 'it asked while the coordinator was down' },
  { name: 'read-only', about: 'a participant without writes voted read-only' },
  { name: 'told-by-participant', about: 'another participant told it (cooperative termination)' },
];

/** The protocol has no leaders and no terms. Faults that aim at the leader hit the latest coordinator. */
export const beyondCommit: readonly string[] = [
  'leader-lost-unsynced',
  'leader-crashed',
  'leader-crashed-writing',
  'two-leaders',
  'election-during-partition',
  'election-during-snapshot',
  'snapshot-restored',
  'mixed-versions',
];

function configOf(settings: CommitSettings): CommitConfig {
  const { retryMs, voteRetries, remember, snapshotEvery, cooperative, votes, presumption } = settings;
  return { retryUs: retryMs * 1000, voteRetries, remember, snapshotEvery, cooperative, votes, presumption };
}

type ClientSettings = Pick<CommitSettings, 'copies' | 'attemptMs' | 'giveUpMs' | 'backoffMs'> & { readonly readers?: number };

export function clientOf(settings: ClientSettings, servers: readonly NodeId[], incarnation: number): CommitClientConfig {
  const { copies, readers = 0, attemptMs, giveUpMs, backoffMs } = settings;
  return { servers, copies, readers, attemptUs: attemptMs * 1000, giveUpUs: giveUpMs * 1000, backoffUs: backoffMs * 1000, incarnation };
}

const knows = (ledger: Ledger, tx: TransactionId, sites: readonly NodeId[]): boolean =>
  sites.includes(ledger.site) && !ledger.forgotten(tx) && ledger.participated.get(keyOf(tx))?.state !== 'prepared';

/** Returns the reason why the reachable nodes may wait for ever. Null: they must make progress. */
function mayStall(world: World, core: readonly NodeId[]): string | null {
  if (core.length === world.servers.length) return null;
  const { copies, readers, cooperative } = commitSettings(world.plan.settings);
  const asked = copies === 0 ? 0 : copies + readers;
  for (let key = 0; key < world.plan.workload.keys; key++) {
    if (!sitesOf(key, world.servers, asked).every((site) => core.includes(site)))
      return 'a key has a copy out of reach, and a transaction needs all its sites';
  }
  const ledgers = core.map((id) => (world.nodes[id - 1] as unknown as LocalCommit | null)?.ledger);
  for (const ledger of ledgers) {
    for (const { tx, sites } of ledger?.doubted() ?? []) {
      if (core.includes(tx.coordinator)) continue;
      // A site that has not voted refuses when asked, and so frees the others.
      const known = cooperative && ledgers.some((other) => other !== undefined && knows(other, tx, sites));
      if (!known) return 'a participant is in doubt and nobody in reach knows: two-phase commit blocks (Bernstein et al. 7.4)';
    }
  }
  return null;
}

const SUBJECT_FIELDS: OptionFields<CommitParts> = { node: 'refuse', ...PART_FIELDS };

export function commitSubject(parts: CommitParts = {}): Subject {
  checkFields('commitSubject', parts, SUBJECT_FIELDS);
  const NodeClass = parts.node ?? LocalCommit;
  return {
    name: '2pc',
    version: 1,
    message: messageSchema as Schema<unknown>,
    record: recordSchema as Schema<unknown>,
    timers: commitTimers,
    ...commitDescription,
    model: 'kv',
    sharded: true,
    withoutCas: true,
    tolerates: () => withoutLeases,
    create: (id, peers, settings) => new NodeClass(id, peers, configOf(commitSettings(settings))) as unknown as AnyNode,
    client(id, servers, settings, incarnation) {
      const config = clientOf(commitSettings(settings), servers, incarnation);
      return new CommitClient(id, config, throughChosenSite(coordinated(id, config))) as unknown as AnyNode;
    },
    clientsAskAll: true,
    drawSettings: drawCommitSettings,
    invariants: (reach, world, settings) => new CommitWatch(reach, parts.invariants ?? true, world, commitSettings(settings)),
    mayStall: (world, _beliefs, core) => mayStall(world, core),
    goals,
    beyond: beyondCommit,
  };
}
