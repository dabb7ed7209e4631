/**
 * The definition of a proof-of-work chain for the simulator. Clients pay and wait for confirmations, and a confirmed
 * payment must stay. Sometimes two clients pay with the same coin. Its promises do not show in a history, so its own
 * invariants check them.
 */

import { checkFields, type NodeId, type OptionFields, type Schema, type Value } from '../../../base/core/index.ts';
import {
  type AnyNode,
  type Goal,
  type LyingSpeech,
  leaderGoals,
  PART_FIELDS,
  type PlannedOperation,
  type Subject,
} from '../../../simulator/index.ts';
import type { FaultKind } from '../../../verdicts/scenario/index.ts';
import { ChainClient, type ChainConfig, chainTimers, messageSchema, Nakamoto, recordSchema } from '../index.ts';
import { chainConfigOf, chainSettings, drawChainSettings } from './chain-settings.ts';
import { chainSpeech } from './chain-speech.ts';
import { ChainWatch } from './chain-watch.ts';
import { chainDescription } from './description.ts';

export type NakamotoClass = new (id: NodeId, peers: readonly NodeId[], config: ChainConfig) => Nakamoto;

export interface NakamotoParts {
  /** The node, or a mutant of it. */
  readonly node?: NakamotoClass;
  /** True: check the protocol's own invariants. False: check only that confirmed payments stay. */
  readonly invariants?: boolean;
}

const goals: readonly Goal[] = [
  { name: 'confirmed', about: 'a payment was confirmed' },
  { name: 'reorganised', about: 'a node left a branch for one with more work' },
  { name: 'deep-reorganisation', about: 'a node took back more than two blocks at once' },
  { name: 'transaction-returned', about: 'a transaction whose block was taken back waited again' },
  { name: 'transaction-lost-to-conflict', about: 'a transaction was lost: the new branch spends its coin otherwise' },
  { name: 'block-fetched', about: 'a node asked for a block that it had missed' },
];

/** It has no leaders, no terms and no snapshots. */
const beyond: readonly string[] = /* @__PURE__ */ leaderGoals
  .map(({ name }) => name)
  .concat('snapshot-restored', 'clock-jumped', 'mixed-versions', 'epoch-changed-under-liar');

/**
 * The tolerated faults. Clock jumps are not among them, because all other nodes would refuse the blocks as coming from
 * the future.
 */
const tolerated: readonly FaultKind[] = [
  'partition',
  'loss',
  'duplicate',
  'reorder',
  'kill',
  'pause',
  'restart',
  'torn-write',
  'disk-full',
];

/** Several clients use the same coin: the n-th payments of two clients with one key spend the same one. */
export function payment({ f, key, value }: PlannedOperation): Value {
  if (f === 'read') return { f: 'spender', coin: `k${key}.0` };
  return { f: 'pay', coin: `k${key}.${Math.floor((value % 1_000_000) / 2)}`, memo: `p${value}`, locks: 1, format: 1 };
}

const SUBJECT_FIELDS: OptionFields<NakamotoParts> = { node: 'refuse', ...PART_FIELDS };

export function nakamotoSubject(parts: NakamotoParts = {}): Subject {
  checkFields('nakamotoSubject', parts, SUBJECT_FIELDS);
  const NodeClass = parts.node ?? Nakamoto;
  return {
    name: 'nakamoto',
    version: 1,
    message: messageSchema as Schema<unknown>,
    record: recordSchema as Schema<unknown>,
    timers: chainTimers,
    ...chainDescription,
    model: null,
    withoutCas: true,
    operation: payment,
    tolerates: () => tolerated,
    // More could be survived with luck (less than half of the power); so few are survived with confirmations as few as these.
    survivesLiars: (nodes) => Math.floor((nodes - 1) / 3),
    speech: chainSpeech as LyingSpeech,
    create: (id, peers, settings) => new NodeClass(id, peers, chainConfigOf(chainSettings(settings), id, peers)) as unknown as AnyNode,
    client: (id, servers, settings, incarnation) => {
      const { attemptMs, giveUpMs } = chainSettings(settings);
      return new ChainClient(id, { servers, attemptUs: attemptMs * 1000, giveUpUs: giveUpMs * 1000, incarnation }) as unknown as AnyNode;
    },
    drawSettings: drawChainSettings,
    invariants: (reach, world, settings) =>
      new ChainWatch(reach, world, parts.invariants ?? true, chainConfigOf(chainSettings(settings), 1, [1])),
    goals,
    beyond,
  };
}
