/** Subclasses of Raft that were written against release 832b9c7. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { Writer } from '../../../src/api/core.ts';
import {
  type Configuration,
  defaultRaftConfig,
  emptyConfiguration,
  entryKinds,
  messageTypes,
  type Progress,
  Raft,
  type RaftEffects,
  RaftLog,
  type RaftMessage,
} from '../../../src/api/protocols/raft.ts';
import { drawPlan, type RunResult, raftSubject, simulate } from '../../../src/api/simulator.ts';
import { EffectLog } from '../../../src/base/ordering/testing.ts';

type Override = (original: () => unknown) => unknown;

/** A subclass that overrides methods and getters by name. */
function subclassWith(overrides: Readonly<Record<string, Override>>): typeof Raft {
  class Subclass extends Raft {}
  for (const [name, override] of Object.entries(overrides)) {
    const { get, value } = Object.getOwnPropertyDescriptor(Raft.prototype, name) ?? {};
    const original = (get ?? value) as (...args: unknown[]) => unknown;
    function replacement(this: Raft, ...args: unknown[]): unknown {
      return override(() => original.apply(this, args));
    }
    Object.defineProperty(Subclass.prototype, name, get === undefined ? { value: replacement } : { get: replacement });
  }
  return Subclass;
}

function run(raft: typeof Raft, seed: number): RunResult {
  const subject = raftSubject({ raft, invariants: false });
  return simulate(subject, drawPlan(subject, seed, { nodes: 5 }), { skipHistory: true, maxSteps: 4000 });
}

const skipped = (names: string): Record<string, Override> => Object.fromEntries(names.split(/\s+/).map((name) => [name, () => undefined]));
const negated = (names: string): Record<string, Override> =>
  Object.fromEntries(names.split(/\s+/).map((name) => [name, (original: () => unknown) => !original()]));

/** For each method that a simulation reaches, an override that behaves differently. */
const different: Record<string, Override> = {
  ...skipped(`abortTransfer acknowledgeOwnAppend acknowledgeOwnVote acknowledged admin answerRead armTimers askForVotes askForVotesAgain
    becomeCandidate becomeFollower becomeLeader becomePreCandidate broadcastAppend broadcastHeartbeat campaign clockSet clockWentBack compact
    confirmReads dropAwaitedChange dropReads forwarded handleAppend handleAppendResponse handleHeartbeat handleHeartbeatResponse
    handleReadIndex handleReadIndexResponse handleSnapshot handleVoteRequest handleVoteResponse leaderRead learnCommit maybeLeaveJoint
    maybeSealed ownAppendDurable persisted read receive recover refuse refuseNoLeader rejectPreVote releaseReads request send
    sendDurable sendTimeoutNow settleTransfer switchConfiguration timerFired`),
  ...negated(
    'acceptsSnapshot appendEntry asksDurably campaigns installSnapshot maybeCommit mustIgnoreCampaign sharesCommit snapshotSeemsLost startTransfer',
  ),
  maybeSendAppend: () => false,
  maybeSendSnapshot: () => false,
  latestSnapshot: () => null,
  progress: () => null,
  proposeChange: () => 'refused by the subclass',
  impossibleChange: () => 'refused by the subclass',
  randomTimeoutUs: (original) => Number(original()) + 1000,
  deferrals: (original) => Number(original()) + 1,
  electionElapsedUs: () => 0,
  configuredAt: () => 0,
  readContext: () => 0,
  spokenByAll: () => 1,
  configurationAt: () => emptyConfiguration,
  appResp: (original) => ({ ...(original() as RaftMessage), index: 0 }),
  message: (original) => ({ ...(original() as RaftMessage), commit: 0 }),
  newProgress: (original) => Object.assign(original() as Progress, { flowPaused: true }),
};

/** Most overrides change the run of seed 23. These need a situation that another seed has. */
const COMMON_SEED = 23;
const otherSeeds = new Map([
  [1, ['becomePreCandidate', 'forwarded', 'handleReadIndex', 'handleReadIndexResponse', 'spokenByAll']],
  [3, ['maybeSealed']],
  [7, ['handleSnapshot', 'maybeLeaveJoint', 'acceptsSnapshot', 'snapshotSeemsLost', 'maybeSendSnapshot', 'latestSnapshot']],
  [10, ['learnCommit']],
  [15, ['clockSet', 'configurationAt']],
  [72, ['dropAwaitedChange', 'rejectPreVote', 'releaseReads']],
  [100, ['clockWentBack', 'dropReads', 'sharesCommit']],
  [124, ['installSnapshot']],
]);
const seeds = [COMMON_SEED, ...otherSeeds.keys()];
const seedOf = (name: string): number => seeds.find((seed) => otherSeeds.get(seed)?.includes(name)) ?? COMMON_SEED;

describe('in a simulation', () => {
  const hashes = new Map(seeds.map((seed) => [seed, run(Raft, seed).hash]));

  it('overrides that only call the original leave the run unchanged', () => {
    const raft = subclassWith(Object.fromEntries(Object.keys(different).map((name) => [name, (original: () => unknown) => original()])));
    expect(new Map(seeds.map((seed) => [seed, run(raft, seed).hash]))).toEqual(hashes);
  });

  it.each(Object.entries(different))('an override of %s changes the run', (name, override) => {
    const seed = seedOf(name);
    expect(run(subclassWith({ [name]: override }), seed).hash).not.toBe(hashes.get(seed));
  });

  it('a leader whose maybeCommit refuses acknowledges nothing', () => {
    class NeverCommits extends Raft {
      protected override maybeCommit(): boolean {
        return false;
      }
    }
    expect(run(Raft, COMMON_SEED).acknowledged).toBeGreaterThan(0);
    expect(run(NeverCommits, COMMON_SEED).acknowledged).toBe(0);
  });
});

const config = { ...defaultRaftConfig, preVote: false, readMode: 'lease' } as const;
const START_US = 1000;
const ELECTED_US = START_US + 10 * config.electionTimeoutUs;
const noMessage = { term: 1, index: 0, logTerm: 0, commit: 0, reject: false, hint: 0, context: 0, version: 2, entries: [], snapshot: null };

/** Node 1 of three, driven by hand. */
class Probe extends Raft {
  readonly effects = new EffectLog();

  constructor() {
    super(1, [1, 2, 3], config);
  }

  give(input: Parameters<Raft['step']>[0]): this {
    this.step(input, this.effects as unknown as RaftEffects);
    return this;
  }

  hear(from: number, message: Partial<RaftMessage> & Pick<RaftMessage, 'type'>): this {
    return this.give({ kind: 'message', now: ELECTED_US, from, message: { ...noMessage, ...message } });
  }

  begin(): this {
    return this.give({ kind: 'start', now: START_US, records: [] });
  }

  elect(): this {
    this.begin().give({ kind: 'timer', now: ELECTED_US, timer: 0 }).give({ kind: 'persisted', now: ELECTED_US, token: 1 });
    return this.hear(2, { type: messageTypes.voteResp });
  }

  askToRead(): this {
    return this.give({ kind: 'request', now: ELECTED_US, from: 9, request: { id: 1, session: 5, mode: 'linearizable', op: null } });
  }
}

function bytesOf(node: Raft): string {
  const writer = new Writer();
  node.encode(writer);
  return writer.bytes.subarray(0, writer.length).join();
}

describe('in a single node', () => {
  it('an override of forwardedChange decides about a forwarded membership change', () => {
    class Ignores extends Probe {
      protected override forwardedChange(): void {}
    }
    const op = { changes: [{ type: 'add-learner', node: 4 }] };
    const lastIndex = (node: Probe): number => {
      node.elect().give({ kind: 'persisted', now: ELECTED_US, token: 2 }).hear(2, { type: messageTypes.appResp, index: 1 });
      return node.hear(2, { type: messageTypes.prop, entries: [{ term: 0, kind: entryKinds.changeV2, session: 0, id: 0, op, size: 1 }] })
        .log.last;
    };
    expect([lastIndex(new Probe()), lastIndex(new Ignores())]).toEqual([2, 1]);
  });

  it('an override of forgetOwnAcknowledgements keeps the own vote across a new term', () => {
    class StepsDown extends Probe {
      keepsVote(): boolean {
        this.acknowledgeOwnVote({ ...noMessage, type: messageTypes.voteResp });
        this.becomeFollower(2, 0);
        return this.outbox.ownVote !== null;
      }
    }
    class Keeps extends StepsDown {
      protected override forgetOwnAcknowledgements(): void {}
    }
    expect([new StepsDown().begin().keepsVote(), new Keeps().begin().keepsVote()]).toEqual([false, true]);
  });

  it.each(['encodeStorage', 'encodeElections', 'encodeTimers', 'encodeReads'])('an override of %s changes the encoded state', (name) => {
    const Subclass = subclassWith({ [name]: () => undefined });
    expect(bytesOf(new Subclass(1, [1], config)).length).toBeLessThan(bytesOf(new Raft(1, [1], config)).length);
  });

  it('overrides of copyStorage and copyTimers copy the state of a subclass into its clone', () => {
    class Marked extends Probe {
      marks: string[] = [];
      protected override copyStorage(from: this): void {
        super.copyStorage(from);
        this.marks.push(`storage ${from.marks}`);
      }
      protected override copyTimers(from: this): void {
        super.copyTimers(from);
        this.marks.push(`timers ${from.marks}`);
      }
    }
    const node = new Marked().elect();
    node.marks = ['a'];
    const copy = node.clone() as Marked;
    expect([copy.marks, bytesOf(copy)]).toEqual([['storage a', 'timers a'], bytesOf(node)]);
  });

  it('a subclass reads the state of the node through the former fields', () => {
    class Reader extends Probe {
      state() {
        const { now, electionResetUs, heartbeatResetUs, timeoutUs, timersDirty, storedTerm, storedVote, configurations } = this;
        const reads = { early: this.earlyReads.length, unconfirmed: this.unconfirmed.length };
        const members = [this.isMember(3), this.isMember(4)];
        return {
          now,
          electionResetUs,
          heartbeatResetUs,
          timeoutUs,
          timersDirty,
          storedTerm,
          storedVote,
          configurations,
          reads,
          members,
          out: this.out,
        };
      }
    }
    const node = new Reader().elect().askToRead();
    expect(node.state()).toEqual({
      now: ELECTED_US,
      electionResetUs: ELECTED_US,
      heartbeatResetUs: ELECTED_US,
      timeoutUs: config.electionTimeoutUs * (4 - config.priority),
      timersDirty: false,
      storedTerm: 1,
      storedVote: 1,
      configurations: [{ index: 0, configuration: node.configuration }],
      reads: { early: 1, unconfirmed: 0 },
      members: [true, false],
      out: node.effects,
    });
  });

  const asker = { from: 9, session: 5, id: 1 };
  const learner: Configuration = { ...emptyConfiguration, voters: [2], learners: [1] };
  const assigned: [string, unknown][] = [
    ...['now', 'electionResetUs', 'heartbeatResetUs', 'startedUs', 'leaderContactUs', 'clockPeakUs'].map((name): [string, unknown] => [
      name,
      ELECTED_US - 1,
    ]),
    ...'timeoutUs pendingChangeIndex uncommittedBytes groupVersion leaderlessTerms sealIndex storedTerm storedVote confirmedReads sentReads'
      .split(' ')
      .map((name): [string, unknown] => [name, 3]),
    ['orderedCampaign', true],
    ['checkpointDue', true],
    ['restoreDue', true],
    ['awaitedChange', { ...asker, index: 1, term: 1 }],
    ['awaitedTransfer', { ...asker, to: 2 }],
    ['unconfirmed', [{ ...asker, node: 1, index: 0 }]],
    ['earlyReads', [{ ...asker, node: 1, index: 0 }]],
    ['configurations', [{ index: 1, configuration: learner }]],
    ['configuration', learner],
    ['members', []],
    ['log', new RaftLog()],
  ];

  it.each(assigned)('an assignment to %s changes the state of the node and of its clone', (name, value) => {
    const node = new Probe().elect();
    const before = bytesOf(node);
    Reflect.set(node, name, value);
    expect(Reflect.get(node, name)).toEqual(value);
    expect(bytesOf(node)).not.toBe(before);
    expect(bytesOf(node.clone())).toBe(bytesOf(node));
  });

  it('an assigned configuration decides what the node is', () => {
    const node = new Probe().begin();
    node.configuration = learner;
    expect(node.standing).toBe('learner');
  });

  it('an assigned timeout moves the election timer once timersDirty is set', () => {
    class Impatient extends Probe {
      protected override settle(): void {
        this.timeoutUs = this.now === START_US ? this.timeoutUs : 2 * ELECTED_US;
        this.timersDirty = true;
        super.settle();
      }
    }
    const node = new Impatient().begin().give({ kind: 'persisted', now: START_US + 1, token: 0 });
    expect(node.effects.take('timer').at(-1)).toEqual([0, START_US + 2 * ELECTED_US]);
  });

  it('an assigned campaignContext marks the vote requests', () => {
    class Marks extends Probe {
      protected override askForVotes(): void {
        this.campaignContext = 1;
        super.askForVotes();
      }
    }
    expect(new Marks().elect().effects.take('send')[0]?.[1]).toMatchObject({ type: messageTypes.vote, context: 1 });
  });

  it('a change of configurations in place reaches the history, but not that of a clone', () => {
    class Adds extends Probe {
      add(index: number): void {
        this.configurations.push({ index, configuration: learner });
      }
    }
    const node = new Adds().begin();
    const first = node.clone();
    node.add(5);
    const second = node.clone();
    node.add(6);
    expect([first, second, node].map((each) => each.configurationHistory.length)).toEqual([1, 2, 3]);
  });

  it('a subclass that redeclares a moved field is refused when it starts', () => {
    class Shadows extends Probe {}
    const node = Object.defineProperty(new Shadows(), 'timeoutUs', { value: 5 });
    expect(() => node.begin()).toThrow(
      'Shadows declares the field timeoutUs, which is now kept in clock: assign this.timeoutUs in the constructor',
    );
  });
});

it('each deprecated member of Raft names its replacement', () => {
  const source = readFileSync(new URL('../../../src/protocols/raft/raft.ts', import.meta.url), 'utf8');
  expect(source.match(/@deprecated(?! (Use|Override|Change) .*`).*/g)).toBeNull();
});
