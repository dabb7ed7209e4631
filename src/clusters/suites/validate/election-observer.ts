/**
 * Asks each side of a partition for its leader, through the user's election function. Two leaders at once are a split brain,
 * unless one is the former leader in a minority: it may only have missed the news, as Raft allows. The other nodes of its
 * side are then asked without it, because they must not be able to elect anybody.
 */
import { pause } from '../system/pause.ts';
import type { Elections } from './target.ts';
import { addressesOf, callUntilAborted, messageOf, nodeAt, shown, type UserContext, type UserFunction } from './user-calls.ts';
import type { PartitionObserver, UserNetwork } from './user-network.ts';

type Group = readonly string[];

/** `leader` is null if the group has none among its own nodes, and undefined if the call failed. */
interface Answer {
  readonly leader?: string | null;
  readonly problem?: string;
}

const times = { graceMs: 300, pollMs: 500, firstLeaderMs: 5000 } as const;

async function askForLeader(context: UserContext, group: Group): Promise<Answer> {
  const { functions, protocolTimeoutMs, signal, hide } = context;
  const elect = functions.elect as UserFunction;
  try {
    const found = await callUntilAborted(() => elect.call(addressesOf(context, group)), protocolTimeoutMs, signal);
    if (found === null || found === undefined || found === false || found === '') return { leader: null };
    const leader = nodeAt(context, found);
    if (leader === undefined) throw found instanceof Error ? found : new Error(`it returned ${shown(found, hide)}, which is not a node`);
    return { leader: group.includes(leader) ? leader : null };
  } catch (error) {
    const advice = 'return the leader, or null if the group has none';
    return { problem: `\`${elect.name}\` failed for ${group.join(', ')}: ${messageOf(error, hide)} (${advice})` };
  }
}

/** Waits a few seconds for the whole cluster to have a leader. Returns null if it has none, and undefined if the calls fail. */
export async function awaitLeader(context: UserContext): Promise<Answer['leader']> {
  const endMs = performance.now() + times.firstLeaderMs;
  for (; ; await pause(times.pollMs, context.signal)) {
    const { leader } = await askForLeader(context, [...context.addresses.keys()]);
    if (typeof leader === 'string' || performance.now() >= endMs || context.signal.aborted) return leader;
  }
}

export class ElectionObserver implements PartitionObserver {
  readonly #context: UserContext;
  readonly #network: UserNetwork;
  readonly #groups: readonly Group[];
  /** The index of the group with a majority, or -1. */
  readonly #majority: number;
  readonly #stopped = new AbortController();
  #polling: Promise<void> | null = null;
  #answersBefore: readonly Answer[] = [];
  #formerLeader: Answer['leader'];
  /** The leader of each group, in the last round or in the first that showed a split brain. */
  #leaders: readonly (string | null)[] = [];
  #problem: string | null;
  #isSplit = false;
  #majorityElected = false;
  #minorityLeader: string | null = null;

  constructor(context: UserContext, network: UserNetwork, groups: readonly Group[]) {
    this.#context = context;
    this.#network = network;
    this.#groups = groups;
    this.#majority = groups.findIndex((group) => group.length * 2 > context.addresses.size);
    this.#problem = `\`${context.functions.elect?.name}\` did not answer during the partition`;
  }

  /** Records the answers without a partition. The whole cluster is asked last, because asking may itself change the leader. */
  async prepare(): Promise<void> {
    this.#answersBefore = await Promise.all(this.#groups.map((group) => askForLeader(this.#context, group)));
    this.#formerLeader = await awaitLeader(this.#context);
  }

  start(): void {
    this.#polling = this.#poll(AbortSignal.any([this.#context.signal, this.#stopped.signal]));
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    if (this.#polling === null) return;
    await this.#polling;
    // The partition may end just after the majority's first write, before a poll has seen its leader.
    if (this.awaited !== null && !this.#context.signal.aborted) await this.#askAllGroups();
  }

  /** What a longer partition could still show, or null. */
  get awaited(): 'election' | 'step-down' | 'answer' | null {
    if (this.#isSplit) return null;
    if (this.#problem !== null) return 'answer';
    if (this.#majority >= 0 && !this.#majorityElected) return 'election';
    return this.#leaders.filter((leader) => leader !== null).length > 1 ? 'step-down' : null;
  }

  result(): Elections {
    const former = this.#formerLeader;
    const hasChanged = (leader: string | null, i: number): boolean =>
      (this.#answersBefore[i]?.leader !== undefined && leader !== this.#answersBefore[i]?.leader) ||
      (typeof former === 'string' && leader !== null && leader !== former);
    return {
      source: this.#context.functions.elect?.name as string,
      formerLeader: former ?? null,
      leaders: this.#leaders,
      isSplit: this.#isSplit,
      majorityElected: this.#majorityElected,
      minorityLeader: this.#minorityLeader,
      effective: this.#leaders.some(hasChanged),
      problem: this.#problem,
    };
  }

  async #poll(signal: AbortSignal): Promise<void> {
    await pause(times.graceMs, signal);
    for (; !signal.aborted && !this.#isSplit; await pause(times.pollMs, signal)) await this.#askAllGroups();
  }

  async #askAllGroups(): Promise<void> {
    const answers = await Promise.all(this.#groups.map((group) => askForLeader(this.#context, group)));
    const leaders = answers.map(({ leader }) => leader ?? null);
    const hasRivals = leaders.filter((leader) => leader !== null).length > 1;
    const working = await Promise.all(leaders.map((leader, i) => this.#workingLeader(leader, i, hasRivals)));
    if (this.#network.mayHaveExpired) return;
    this.#leaders = leaders;
    this.#problem = answers.find(({ problem }) => problem !== undefined)?.problem ?? null;
    this.#isSplit = working.filter((leader) => leader !== null).length > 1;
    if (this.#majority < 0) return;
    this.#majorityElected ||= leaders[this.#majority] !== null;
    this.#minorityLeader ??= working.find((leader, i) => leader !== null && i !== this.#majority) ?? null;
  }

  /** Returns a leader of this group that cannot be left over from before the partition, or null. */
  async #workingLeader(leader: string | null, index: number, hasRivals: boolean): Promise<string | null> {
    const mayBeStale = index !== this.#majority && (this.#formerLeader === undefined || leader === this.#formerLeader);
    if (leader === null || !mayBeStale) return leader;
    const others = (this.#groups[index] as Group).filter((node) => node !== leader);
    return hasRivals && others.length > 0 ? ((await askForLeader(this.#context, others)).leader ?? null) : null;
  }
}
