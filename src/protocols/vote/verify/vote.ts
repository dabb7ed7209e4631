/**
 * The definition of the vote for the simulator. Every server is a voter and asks questions for clients. Of n servers,
 * (n - 1) / 3 may be Byzantine. Several clients ask the same question at nearly the same time. Only its invariants
 * (vote-watch.ts) check it, because clients believe only certificates.
 */
import { checkFields, type NodeId, type OptionFields, type Schema, type Value } from '../../../base/core/index.ts';
import {
  type AnyNode,
  type Goal,
  leaderGoals,
  PART_FIELDS,
  type PlannedOperation,
  type Subject,
  type World,
  withoutLeases,
} from '../../../simulator/index.ts';
import { expectedOf, messageSchema, recordSchema, VoteClient, type VoteConfig, VoteNode, voteTimers } from '../index.ts';
import { drawVoteSettings, faultsOf, voteConfigOf, voteSettings } from './vote-settings.ts';
import { voteSpeech } from './vote-speech.ts';
import { VoteWatch } from './vote-watch.ts';

export type VoteClass = new (id: NodeId, config: VoteConfig) => VoteNode;

export interface VoteParts {
  /** The node, or a mutant of it. */
  readonly node?: VoteClass;
  /** True: check the protocol's own invariants. False: check only that clients get answers. */
  readonly invariants?: boolean;
}

const goals: readonly Goal[] = [
  { name: 'decided-go', about: 'a question was decided: go' },
  { name: 'decided-abort', about: 'a question was decided: abort' },
  { name: 'asked-by-two', about: 'two nodes asked the same question' },
  { name: 'votes-split', about: 'honest voters voted differently: they had been shown different sets' },
  { name: 'answer-given-again', about: 'a voter gave the same answer to another asker' },
  { name: 'equivocation-seen', about: 'a liar was convicted of two statements' },
  { name: 'restarted-voter-spoke', about: 'a voter spoke again about a question that it knew before it crashed' },
];

/** It has no leaders, no terms, no snapshots and no versions. */
const beyond: readonly string[] = /* @__PURE__ */ leaderGoals
  .map(({ name }) => name)
  .concat('snapshot-restored', 'mixed-versions', 'epoch-changed-under-liar');

/** Clients that ask within this time ask the same question. */
const SLOT_US = 100_000;

/** Returns the question for a key and a time slot. Every second key requires unanimity. */
function operation({ key, atUs }: PlannedOperation): Value {
  const id = `q${key}@${Math.floor(atUs / SLOT_US)}`;
  const strategy = key % 2 === 0 ? 'majority_ready_or_abort' : 'unanimous_ready_or_abort';
  return { f: 'decide', question: { id, subject: `version ${key}`, strategy } };
}

/** Returns the reason why the reachable servers may fail to decide. Null: they must decide. */
function mayStall(world: World, core: readonly NodeId[]): string | null {
  const config = voteConfigOf(world.plan.settings, world.servers);
  if (core.length < expectedOf(config)) return 'fewer voters are up and connected than must answer';
  const { lifetimeUs, skewUs } = config;
  const clocks = core.map((id) => world.localNow(id));
  if (Math.max(...clocks) - Math.min(...clocks) > (lifetimeUs + skewUs) / 4) return 'clocks differ by more than the lifetime of a question';
  return null;
}

const SUBJECT_FIELDS: OptionFields<VoteParts> = { node: 'refuse', ...PART_FIELDS };

export function voteSubject(parts: VoteParts = {}): Subject {
  checkFields('voteSubject', parts, SUBJECT_FIELDS);
  const NodeClass = parts.node ?? VoteNode;
  return {
    name: 'vote',
    version: 1,
    message: messageSchema as Schema<unknown>,
    record: recordSchema as Schema<unknown>,
    timers: voteTimers,
    model: null,
    tolerates: () => withoutLeases,
    survivesLiars: (nodes) => faultsOf(nodes),
    speech: voteSpeech,
    create: (id, peers, settings) => new NodeClass(id, voteConfigOf(settings, peers)) as unknown as AnyNode,
    client(id, servers, settings, incarnation) {
      const { attemptMs, giveUpMs } = voteSettings(settings);
      const electorate = { voters: servers, faults: faultsOf(servers.length) };
      return new VoteClient(id, { ...electorate, servers, attemptUs: attemptMs * 1000, giveUpUs: giveUpMs * 1000, incarnation }) as AnyNode;
    },
    clientsAskAll: true,
    drawSettings: drawVoteSettings,
    operation,
    withoutCas: true,
    invariants: (reach, world) => new VoteWatch(reach, world, parts.invariants ?? true),
    mayStall: (world, _beliefs, core) => mayStall(world, core),
    goals,
    beyond,
  };
}
