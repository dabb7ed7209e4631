/**
 * Raft (Ongaro and Ousterhout 2014, extended version; Ongaro's thesis) as one deterministic `step`, in the order of the
 * paper: state, elections, log replication, safety, storage, membership, transfer, clients, timers. The node sends the same
 * messages at the same times as etcd's raft. It computes no results: a Replica above takes the indications `apply`,
 * `restore` and `readReady`.
 */

import {
  type Command,
  type Effects,
  type Input,
  invariant,
  type Node,
  type NodeId,
  type OrderingIndication,
  type Request,
  refuseRedeclaredFields,
  refuseReplacedParts,
  type Token,
  type Value,
  type Writer,
} from '../../base/core/index.ts';
import { type Asker, encodeAsker, type PendingRead, ReadQueue, Reports, refusal, success, valueBytes } from '../../base/ordering/index.ts';
import { changeEntry, changeOf, configurationValue, isChange, parseChange } from './change-entry.ts';
import { RaftClock, timers } from './clock.ts';
import {
  type Configuration,
  changeConfiguration,
  emptyConfiguration,
  isJoint,
  isMember,
  isVoter,
  leavesJoint,
  type MembershipChange,
  votersOf,
} from './confchange.ts';
import { checkConfig, type RaftConfig } from './config.ts';
import { DelegatingGroup } from './delegating-group.ts';
import { Group } from './group.ts';
import { type ConfigurationAt, RaftLog } from './log.ts';
import {
  type Entry,
  type EntryKind,
  entryKinds,
  type MessageType,
  makeEntry,
  messageTypes,
  NO_ENTRIES,
  type RaftMessage,
  type Snapshot,
} from './message.ts';
import { RaftOutbox } from './outbox.ts';
import { Inflights, Progress } from './progress.ts';
import { jointVote, type VoteResult } from './quorum.ts';
import type { RaftRecord } from './record.ts';
import { entriesForWitness, snapshotForWitness } from './witness.ts';

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';
export type RaftEffects = Effects<RaftMessage, RaftRecord, OrderingIndication>;

const roleNumbers: Record<Role, number> = { follower: 0, 'pre-candidate': 1, candidate: 2, leader: 3 };

/** A vote request with this context comes from the leader's own wish: it overrides leases. */
const BY_ORDER = 1;

/** A snapshot is not sent again before a link of this speed would have carried it, or before this time has passed. */
const SLOW_LINK_BYTES_PER_US = 0.064;
const LONGEST_FIRST_WAIT_US = 60_000_000;
/** For a follower that gets a snapshot, the leader keeps entries up to this size, or twice the snapshot's. */
const CATCH_UP_BYTES = 4_194_304;

interface AwaitedChange extends Asker {
  readonly index: number;
  readonly term: number;
}

interface AwaitedTransfer extends Asker {
  readonly to: NodeId;
}

/** An operation on the group itself. README.md has the shapes. */
interface Order {
  readonly [key: string]: Value;
}

const raftParts = { reads: ReadQueue, outbox: RaftOutbox, clock: RaftClock, group: Group };

/**
 * The protected methods are the decisions on which Raft rests, each with its place in the paper. A mutant overrides one of
 * them, replaces a part that the node holds (log, group, reads, outbox, clock), or changes what goes into `step` and out of
 * it. The other methods are `private`, not `#`, because the engine checks the receiver of each call of a `#` method.
 *
 * Subclassing is not recommended: the protected members follow the algorithm closely, and an override can break its safety.
 * The deprecated members are kept for subclasses of the first release. Their overrides are called and take effect.
 */
export class Raft implements Node<RaftMessage, RaftRecord, OrderingIndication> {
  readonly id: NodeId;
  readonly peers: readonly NodeId[];
  readonly config: RaftConfig;

  // State (figure 2).

  /** The newest term that this node has seen. It is durable before any message that depends on it. */
  term = 0;
  /** The candidate that got this node's vote in `term`. 0: none. It is as durable as the term. */
  vote: NodeId = 0;
  /** The log, how far it is committed, and how far it is applied. */
  log = new RaftLog();
  role: Role = 'follower';
  /** The leader of `term`, as far as this node knows. 0: unknown. */
  leader: NodeId = 0;
  /** The configuration, and on a leader the next index and the match index of each member. */
  readonly group: Group;
  /** Reads that wait for the leader's right to answer them. */
  protected readonly reads = new ReadQueue();
  /** Messages that wait for storage. */
  protected readonly outbox = new RaftOutbox();
  /** Time-outs, timers, and promised leases. */
  protected readonly clock: RaftClock;
  /** What others were told about this node. Not encoded: after each step it is the present state. */
  readonly #reports = new Reports<Configuration>();

  // State of an election.

  /** The votes that a (pre-)candidate has received. */
  protected votes = new Map<NodeId, boolean>();
  /** How the vote requests of this campaign are marked. */
  protected campaignContext = 0;
  /** The number of terms entered since a leader was last known. */
  protected leaderlessTerms = 0;
  /** The protocol version that the leader says the whole group speaks. 0: not heard yet. */
  protected groupVersion = 0;

  // State of a leadership.

  protected uncommittedBytes = 0;
  /** A membership change may be in the log, not applied, up to here. There is at most one at any time. */
  protected pendingChangeIndex = 0;
  protected awaitedChange: AwaitedChange | null = null;
  /** The entry that, once committed, shows that a quorum knows the newest configuration to be in force. 0: none. */
  protected sealIndex = 0;
  /** The node to which leadership is being transferred. 0: none. */
  transferee: NodeId = 0;
  protected awaitedTransfer: AwaitedTransfer | null = null;
  /** TimeoutNow was sent in this term, so a node may start an election in spite of a lease. */
  protected orderedCampaign = false;
  /** The first entry that was committed, but not durable here, at the last quorum check. 0: none. */
  #unwrittenAtCheck = 0;

  // State of the storage.

  /** What storage was last given. */
  protected storedTerm = 0;
  protected storedVote: NodeId = 0;
  protected checkpointDue = false;
  /** A snapshot was installed, and the layer above has not been told. */
  protected restoreDue = false;

  /** Not state: each step sets it. */
  protected out!: RaftEffects;

  constructor(id: NodeId, peers: readonly NodeId[], config: RaftConfig) {
    checkConfig(config);
    this.id = id;
    this.peers = peers;
    this.config = config;
    const overrides = this.progress !== Raft.prototype.progress || this.newProgress !== Raft.prototype.newProgress;
    this.group = overrides
      ? new DelegatingGroup(id, config, { progress: (member) => this.progress(member), newProgress: (member) => this.newProgress(member) })
      : new Group(id, config);
    this.clock = new RaftClock(config);
  }

  // What others may see.

  get commit(): number {
    return this.log.committed;
  }

  get applied(): number {
    return this.log.applied;
  }

  get configuration(): Configuration {
    return this.group.configuration;
  }
  /** @deprecated Use `group.enter`. */
  set configuration(configuration: Configuration) {
    this.group.assignConfiguration(configuration);
  }

  /** The configurations in force since the newest snapshot, by the index from which they hold, oldest first. */
  get configurationHistory(): readonly ConfigurationAt[] {
    return this.group.history.entries;
  }

  /** The progress of each member, ascending. It is meaningful only on a leader. */
  get members(): readonly Progress[] {
    return this.group.members;
  }
  /** @deprecated Use `group.members`. */
  set members(members: readonly Progress[]) {
    this.group.members = members;
  }

  /** The progress of member `id`, or null. */
  progress(id: NodeId): Progress | null {
    const { group } = this;
    return group instanceof DelegatingGroup ? group.storedMember(id) : group.member(id);
  }

  get isLearner(): boolean {
    return this.group.member(this.id)?.learner ?? false;
  }

  get isWitness(): boolean {
    return this.group.amWitness;
  }

  /** What this node is to the group. */
  get standing(): Role | 'learner' | 'witness' {
    if (this.role !== 'follower') return this.role;
    if (this.group.amLearner) return 'learner';
    return this.group.amWitness ? 'witness' : 'follower';
  }

  /** The number of writes that were handed to storage and are not durable. */
  get writesInFlight(): number {
    return this.outbox.writesInFlight;
  }

  // Inputs.

  step(input: Input<RaftMessage, RaftRecord>, out: RaftEffects): void {
    this.out = out;
    if (input.now < this.clock.now && input.kind !== 'start') this.clockWentBack(input.now);
    this.clock.now = input.now;
    switch (input.kind) {
      case 'message':
        this.#messageArrived(input.from, input.message);
        break;
      case 'request':
        this.request(input.from, input.request);
        break;
      case 'persisted':
        this.persisted(input.token);
        break;
      case 'timer':
        this.timerFired(input.timer);
        break;
      case 'start':
        this.#start(input.records);
        break;
      case 'clock':
        this.clockSet();
        break;
      default:
        return;
    }
    this.settle();
  }

  /**
   * After each input: writes, sends what may be sent, and applies what may be applied, until nothing is left to do. A host
   * that decides by itself when this happens (the tests with etcd's scripts) takes the steps one by one: `flush`,
   * `applyChange`, `appliedTo`.
   */
  protected settle(): void {
    do this.flush();
    while (this.#applyCommitted());
    this.#report();
    if (this.clock.timersDue) this.armTimers();
  }

  #start(records: readonly RaftRecord[]): void {
    refuseRedeclaredFields(this, movedFields);
    refuseReplacedParts(this, raftParts);
    this.recover(records);
    if (records.length > 0) this.clock.restarted();
    const { snapshot } = this.log;
    const configuration = snapshot?.configuration ?? this.config.initial ?? { ...emptyConfiguration, voters: this.peers };
    this.#configure('restart', snapshot?.index ?? 0, configuration);
    this.becomeFollower(this.term, 0);
    this.restoreDue = snapshot !== null;
  }

  #messageArrived(from: NodeId, m: RaftMessage): void {
    if (this.config.version < 2 && (m.type === messageTypes.preVote || m.type === messageTypes.preVoteResp)) {
      // Not understood: any answer says which version is spoken here, so that the other does without pre-votes.
      if (m.type === messageTypes.preVote) this.send(from, this.message(messageTypes.appResp, this.term, 0, 0, 0, true, 0, 0));
      return;
    }
    const member = this.group.member(from);
    // Answers of nodes that are not members (any more) count for nothing.
    if (member === null && isAnswer(m)) return;
    if (member !== null && member.version !== m.version) this.group.noteVersion(member, m.version);
    this.receive(from, m);
    if (m.type >= messageTypes.vote && m.type <= messageTypes.preVoteResp) this.learnCommit(m);
  }

  /** Figure 2, "Rules for servers": first the terms are compared (5.1). */
  protected receive(from: NodeId, m: RaftMessage): void {
    if (m.term > this.term) {
      if (!this.#meetNewerTerm(from, m)) return;
    } else if (m.term < this.term && m.term !== 0) {
      this.#meetOlderTerm(from, m);
      return;
    }
    switch (m.type) {
      case messageTypes.vote:
      case messageTypes.preVote:
        this.handleVoteRequest(from, m);
        return;
      case messageTypes.prop:
        this.forwarded(m);
        return;
      case messageTypes.readIndex:
        this.handleReadIndex(from, m);
        return;
      case messageTypes.transferLeader:
        if (this.role === 'leader') this.startTransfer(m.hint);
        else if (this.role === 'follower' && this.leader !== 0 && this.leader !== this.id) this.send(this.leader, m);
        return;
    }
    if (this.role === 'leader') this.#leaderReceives(from, m);
    else this.#followerReceives(from, m);
  }

  /** Returns false if the message ends here. */
  #meetNewerTerm(from: NodeId, m: RaftMessage): boolean {
    const { type } = m;
    // A campaign that a lease forbids to hear of: neither the term nor the vote may change (thesis 4.2.3).
    if ((type === messageTypes.vote || type === messageTypes.preVote) && this.mustIgnoreCampaign(m)) return false;
    // A pre-vote never changes terms; nor does its granting, which carries the term asked about.
    if (type === messageTypes.preVote || (type === messageTypes.preVoteResp && !m.reject)) return true;
    const fromLeader = type === messageTypes.app || type === messageTypes.heartbeat || type === messageTypes.snap;
    this.becomeFollower(m.term, fromLeader ? from : 0);
    return true;
  }

  #meetOlderTerm(from: NodeId, m: RaftMessage): void {
    const { checkQuorum, preVote } = this.config;
    if ((checkQuorum || preVote) && (m.type === messageTypes.heartbeat || m.type === messageTypes.app)) {
      // A leader of an older term: this node's term may be too high to be led. Tell it, so that it moves on.
      this.sendDurable(from, this.appResp(0));
    } else if (m.type === messageTypes.preVote) {
      // Silence could block a pre-candidate with a newer log but an older term for good.
      this.rejectPreVote(from);
    }
  }

  #leaderReceives(from: NodeId, m: RaftMessage): void {
    const member = this.group.member(from);
    if (member === null) return;
    if (m.type === messageTypes.appResp) this.handleAppendResponse(member, m);
    else if (m.type === messageTypes.heartbeatResp) this.handleHeartbeatResponse(member, m);
  }

  #followerReceives(from: NodeId, m: RaftMessage): void {
    switch (m.type) {
      case messageTypes.app:
        this.#follow(from, m);
        this.handleAppend(from, m);
        return;
      case messageTypes.heartbeat:
        this.#follow(from, m);
        this.handleHeartbeat(from, m);
        return;
      case messageTypes.snap:
        this.#follow(from, m);
        this.handleSnapshot(from, m);
        return;
      case messageTypes.voteResp:
        if (this.role === 'candidate') this.handleVoteResponse(from, m);
        return;
      case messageTypes.preVoteResp:
        if (this.role === 'pre-candidate') this.handleVoteResponse(from, m);
        return;
      case messageTypes.timeoutNow:
        if (this.role === 'follower') this.campaign(true);
        return;
      case messageTypes.readIndexResp:
        if (this.role === 'follower') this.handleReadIndexResponse(m);
        return;
    }
  }

  /** A message from the leader of this term. */
  #follow(from: NodeId, m: RaftMessage): void {
    if (this.role !== 'follower') this.becomeFollower(m.term, from);
    this.leader = from;
    this.clock.leaderHeard();
    this.groupVersion = m.version;
    this.leaderlessTerms = 0;
  }

  // Leader election (Raft 5.2).

  /** Everything that belongs to one term or one leadership starts anew. */
  #reset(term: number): void {
    if (this.term !== term) {
      this.term = term;
      this.vote = 0;
      this.orderedCampaign = false;
      if (this.leaderlessTerms < 4) this.leaderlessTerms++;
    }
    this.leader = 0;
    this.clock.startAnew(this.randomTimeoutUs());
    this.transferee = 0;
    if (this.votes.size > 0) this.votes.clear();
    this.group.forget(this.log.last);
    this.pendingChangeIndex = 0;
    this.uncommittedBytes = 0;
    this.#unwrittenAtCheck = 0;
    this.forgetOwnAcknowledgements();
  }

  protected becomeFollower(term: number, leader: NodeId): void {
    const led = this.role === 'leader';
    this.#reset(term);
    this.role = 'follower';
    this.leader = leader;
    if (leader !== 0) this.leaderlessTerms = 0;
    if (led) {
      this.dropReads();
      this.dropAwaitedChange();
    }
  }

  protected becomePreCandidate(): void {
    this.votes.clear();
    this.leader = 0;
    this.role = 'pre-candidate';
    this.clock.timersDue = true;
  }

  protected becomeCandidate(): void {
    this.#reset(this.electionTerm());
    this.vote = this.id;
    this.role = 'candidate';
  }

  protected becomeLeader(): void {
    this.#reset(this.term);
    this.leader = this.id;
    this.leaderlessTerms = 0;
    this.role = 'leader';
    const self = this.group.member(this.id) as Progress;
    self.becomeReplicate();
    self.active = true;
    // There may be a change among the entries not applied yet: wait for all of them rather than look.
    this.pendingChangeIndex = this.log.last;
    // Older entries commit with the first one of the own term (Raft 5.4.2).
    this.appendEntry(makeEntry(this.term, entryKinds.normal, 0, 0, null, 0));
  }

  protected get campaigns(): boolean {
    return this.role === 'candidate' || this.role === 'pre-candidate';
  }

  /** The term of a new election. No node has led it (Raft 5.2). */
  protected electionTerm(): number {
    return this.term + 1;
  }

  /** Whether this member may lead. It needs a vote (thesis 4.2.1) and data, so a witness may not. */
  protected mayLead(member: Progress): boolean {
    return !member.learner && !this.group.isWitness(member.id);
  }

  /** May this node stand for election? Not with a snapshot half installed. */
  protected mayCampaign(): boolean {
    const self = this.group.member(this.id);
    return self !== null && this.mayLead(self) && this.log.pendingSnapshot === 0;
  }

  /** Is a committed membership change not applied? A campaign would then count the votes of an old configuration. */
  protected hasUnappliedChange(): boolean {
    const { log } = this;
    for (let index = log.applied + 1; index <= log.committed; index++) if (isChange(log.entry(index))) return true;
    return false;
  }

  /**
   * Does this node ask for pre-votes before it enters a new term (thesis 9.6)? They need a group that speaks version 2,
   * because nodes of version 1 do not answer them. A member that is known to speak version 1 rules them out. In a new
   * group no version is known yet, so the node tries both kinds in turn. A node that is merely cut off must not fall back
   * to normal elections: it would return with a term that deposes a working leader.
   */
  protected usesPreVote(): boolean {
    const { preVote, version } = this.config;
    if (!preVote || version < 2 || this.groupVersion === 1) return false;
    if (this.members.some((member) => member.version === 1)) return false;
    return this.term > 0 || this.role !== 'pre-candidate';
  }

  /** Stands for election, if that is possible now. `byOrder`: the leader wishes it (thesis 3.10). */
  protected campaign(byOrder: boolean): void {
    if (this.role === 'leader' || !this.mayCampaign() || this.hasUnappliedChange()) return;
    if (!byOrder && this.mayOweLease()) return;
    this.#stand(!byOrder && this.usesPreVote(), byOrder);
  }

  #stand(preVote: boolean, byOrder: boolean): void {
    if (preVote) this.becomePreCandidate();
    else this.becomeCandidate();
    this.campaignContext = byOrder ? BY_ORDER : 0;
    this.clock.beatAnew();
    if (votersOf(this.configuration).includes(this.id)) {
      const own = this.#voteResponse(preVote ? messageTypes.preVote : messageTypes.vote, this.#termAskedFor, false);
      if (this.ownMustBeDurable('vote')) this.acknowledgeOwnVote(own);
      else this.receive(this.id, own);
    }
    this.askForVotes();
  }

  /** A pre-vote asks about the next term without entering it. */
  get #termAskedFor(): number {
    return this.role === 'pre-candidate' ? this.term + 1 : this.term;
  }

  /**
   * Asks every voter that has not answered (Raft 5.5: a request that is lost is asked again; voting is idempotent). The
   * term and the log that a vote is asked for must be durable first: a candidate that forgets them could ask again in the
   * same term, and lead it twice (beyond etcd, which sends its requests at once).
   */
  protected askForVotes(): void {
    const preVote = this.role === 'pre-candidate';
    const ask = preVote ? messageTypes.preVote : messageTypes.vote;
    const { last, lastTerm } = this.log;
    for (const id of votersOf(this.configuration)) {
      if (id === this.id || this.votes.has(id)) continue;
      const request = this.#voteMessage(ask, last, lastTerm, false, this.#termAskedFor, this.campaignContext);
      if (preVote || !this.asksDurably()) this.send(id, request);
      else this.sendDurable(id, request);
    }
  }

  protected handleVoteRequest(from: NodeId, m: RaftMessage): void {
    if (m.context !== BY_ORDER && this.mayOweLease()) return;
    const preVote = m.type === messageTypes.preVote;
    if (this.mayGrantVote(from, preVote, m.term) && this.isUpToDate(m.index, m.logTerm)) {
      // The answer carries the term asked about: for a pre-vote that is ahead of our own.
      this.sendDurable(from, this.#voteResponse(m.type, m.term, false));
      if (!preVote) {
        this.clock.waitAnew();
        this.vote = from;
      }
    } else {
      this.sendDurable(from, this.#voteResponse(m.type, this.term, true));
    }
  }

  /** May this node vote for `from` in `term`? At most one vote a term, none against a known leader (Raft 5.2). */
  protected mayGrantVote(from: NodeId, preVote: boolean, term: number): boolean {
    return this.vote === from || (this.vote === 0 && this.leader === 0) || (preVote && term > this.term);
  }

  protected handleVoteResponse(from: NodeId, m: RaftMessage): void {
    if (!this.votes.has(from)) this.votes.set(from, !m.reject);
    const result = this.electionResult();
    if (result === 'won') {
      if (this.role === 'pre-candidate') {
        this.#stand(false, false);
      } else {
        this.becomeLeader();
        this.broadcastAppend();
      }
    } else if (result === 'lost') {
      // A pre-vote's answer carries a term that is not ours.
      this.becomeFollower(this.term, 0);
    }
  }

  /** The result of the votes so far. A candidate needs a majority (Raft 5.2), in a joint configuration of both halves (thesis 4.3). */
  protected electionResult(): VoteResult {
    return jointVote(this.configuration.voters, this.outgoingVoters(), (id) => this.votes.get(id));
  }

  #voteResponse(ask: MessageType, term: number, reject: boolean): RaftMessage {
    const type = ask === messageTypes.preVote ? messageTypes.preVoteResp : messageTypes.voteResp;
    return this.#voteMessage(type, 0, 0, reject, term, 0);
  }

  /**
   * Votes contain the commit index. Without it, a node may have its newest configuration in its log without knowing that
   * it is in force. It may then need the votes of removed nodes, whose longer logs forbid them to vote for it (raft-rs).
   */
  #voteMessage(type: MessageType, index: number, logTerm: number, reject: boolean, term: number, context: number): RaftMessage {
    const committed = this.sharesCommit() ? this.log.committed : 0;
    return this.message(type, term, index, logTerm, committed, reject, committed === 0 ? 0 : this.log.term(committed), context);
  }

  /** A node that votes or asks for votes knows `m.commit` to be committed, with term `m.hint`. */
  protected learnCommit(m: RaftMessage): void {
    const { log } = this;
    if (this.role === 'leader' || m.commit <= log.committed || !log.matches(m.commit, m.hint) || !this.sharesCommit()) return;
    log.commitTo(m.commit);
    // The votes were counted by a configuration that is no longer in force.
    if (this.campaigns && this.hasUnappliedChange()) this.becomeFollower(this.term, 0);
  }

  // Log replication (Raft 5.3): the leader.

  /** Appends an entry to the leader's own log. Returns false if too much is uncommitted. An empty entry always fits. */
  protected appendEntry(entry: Entry): boolean {
    const { size } = entry;
    if (this.uncommittedBytes > 0 && size > 0 && this.uncommittedBytes + size > this.config.maxUncommittedBytes) return false;
    this.uncommittedBytes += size;
    this.log.push(entry);
    if (this.ownMustBeDurable('entries')) this.acknowledgeOwnAppend(this.log.last);
    else this.ownAppendDurable(this.log.last);
    return true;
  }

  protected broadcastAppend(): void {
    const { members } = this.group;
    for (let i = 0; i < members.length; i++) {
      const member = members[i] as Progress;
      if (member.id !== this.id) this.maybeSendAppend(member, true);
    }
  }

  /**
   * Sends the entries that `member` lacks, within its limits. With `evenEmpty`, a message is sent even without entries,
   * to tell the commit index. Returns whether a message was sent.
   */
  protected maybeSendAppend(member: Progress, evenEmpty: boolean): boolean {
    if (member.paused) return false;
    const { log } = this;
    const previous = member.next - 1;
    const previousTerm = log.term(previous);
    if (previousTerm < 0) return this.maybeSendSnapshot(member);
    // With a full pipeline only an empty message goes, so that lost messages are noticed.
    let entries = NO_ENTRIES;
    if (member.next <= log.last && (member.state !== 'replicate' || !member.inflights.full)) {
      entries = log.from(member.next, this.config.maxMessageBytes);
    }
    if (entries.length === 0 && !evenEmpty) return false;
    let bytes = 0;
    for (let i = 0; i < entries.length; i++) bytes += (entries[i] as Entry).size;
    if (this.configuration.witnesses.length > 0 && this.group.isWitness(member.id)) entries = entriesForWitness(entries);
    this.send(member.id, this.message(messageTypes.app, this.term, previous, previousTerm, log.committed, false, 0, 0, entries));
    member.sent(entries.length, bytes);
    member.sentCommit = log.committed;
    return true;
  }

  protected maybeSendSnapshot(member: Progress): boolean {
    if (!member.active) return false;
    const snapshot = this.snapshotToSend();
    if (snapshot === null) return false;
    const sent = this.group.isWitness(member.id) ? snapshotForWitness(snapshot, member.id) : snapshot;
    member.becomeSnapshot(snapshot.index);
    const slowLinkUs = Math.min(valueBytes(sent.data) / SLOW_LINK_BYTES_PER_US, LONGEST_FIRST_WAIT_US);
    member.awaitSnapshot(Math.floor(slowLinkUs / this.config.electionTimeoutUs));
    this.send(member.id, this.message(messageTypes.snap, this.term, 0, 0, 0, false, 0, 0, NO_ENTRIES, sent));
    return true;
  }

  protected broadcastHeartbeat(): void {
    const context = this.readContext();
    const sentAt = this.config.readMode === 'lease' ? Math.max(this.clock.now, 0) : 0;
    const { members } = this.group;
    for (let i = 0; i < members.length; i++) {
      const member = members[i] as Progress;
      if (member.id === this.id) continue;
      // Never beyond what the follower is known to hold: its log may differ there.
      const commit = Math.min(member.match, this.log.committed);
      this.send(member.id, this.message(messageTypes.heartbeat, this.term, 0, 0, commit, false, sentAt, context));
      member.sentCommit = commit;
    }
  }

  protected handleAppendResponse(member: Progress, m: RaftMessage): void {
    member.active = true;
    if (m.reject) this.#appendRejected(member, m);
    else this.acknowledged(member, m.index);
  }

  #appendRejected(member: Progress, m: RaftMessage): void {
    // Where the follower's log ends in a newer term than ours has there, no index of a newer term can match: skip them.
    const hint = m.logTerm > 0 ? this.log.findConflictByTerm(m.hint, m.logTerm).index : m.hint;
    if (!member.decrease(m.index, hint)) return;
    if (member.state === 'replicate') member.becomeProbe();
    this.maybeSendAppend(member, true);
  }

  /** `member` holds every entry up to `index` durably. */
  protected acknowledged(member: Progress, index: number): void {
    // An answer that says nothing new may still show that a probed follower is in step.
    if (!member.update(index) && !(member.match === index && member.state === 'probe')) return;
    if (member.state === 'probe') {
      member.becomeReplicate();
    } else if (member.state === 'snapshot') {
      // Whatever brought it here: once the log reaches it, replication goes on.
      if (member.match + 1 >= this.log.first) {
        member.becomeProbe();
        member.becomeReplicate();
      }
    } else {
      member.inflights.freeTo(index);
    }
    const other = member.id !== this.id;
    if (this.maybeCommit()) {
      this.releaseReads();
      this.broadcastAppend();
    } else if (other && member.canBumpCommit(this.log.committed)) {
      this.maybeSendAppend(member, true);
    }
    if (!other) return;
    while (this.maybeSendAppend(member, false)) {
      // As many messages as the window now allows.
    }
    if (member.id === this.transferee && this.mayTakeOver(member)) this.sendTimeoutNow(member.id);
  }

  protected ownAppendDurable(index: number): void {
    if (this.role !== 'leader') return;
    const self = this.group.member(this.id);
    if (self !== null) this.acknowledged(self, index);
  }

  protected handleHeartbeatResponse(member: Progress, m: RaftMessage): void {
    member.heartbeatAnswered();
    if (m.hint > member.leaseAckUs && m.hint > this.clock.peakUs) member.leaseAckUs = m.hint;
    if (member.match < this.log.last || member.state === 'probe') this.maybeSendAppend(member, true);
    if (m.context > member.readAck) {
      member.readAck = m.context;
      this.confirmReads();
    }
  }

  // Log replication: the follower.

  protected handleAppend(from: NodeId, m: RaftMessage): void {
    const { log } = this;
    if (m.index < log.committed) {
      this.sendDurable(from, this.appResp(log.committed));
      return;
    }
    if (this.appendFits(m.index, m.logTerm)) {
      if (m.entries.length > 0) this.#takeEntries(m.index + 1, m.entries);
      log.commitTo(this.commitIndexIn(m));
      this.sendDurable(from, this.appResp(m.index + m.entries.length));
      return;
    }
    const hint = log.findConflictByTerm(Math.min(m.index, log.last), m.logTerm);
    this.sendDurable(from, this.message(messageTypes.appResp, this.term, m.index, hint.term, 0, true, hint.index, 0));
  }

  #takeEntries(first: number, entries: readonly Entry[]): void {
    const { log } = this;
    const conflict = log.findConflict(first, entries);
    if (conflict === 0) return;
    if (conflict > log.last || this.truncates(conflict)) {
      log.replaceFrom(conflict, entries, conflict - first);
    } else if (first + entries.length - 1 > log.last) {
      log.replaceFrom(log.last + 1, entries, log.last + 1 - first);
    }
  }

  /** Does the log contain (index, term), so that entries may follow it (Raft 5.3)? */
  protected appendFits(index: number, term: number): boolean {
    return this.log.matches(index, term);
  }

  /** Whether a conflicting entry at `index` is removed, with all later ones (Raft 5.3). */
  protected truncates(_index: number): boolean {
    return true;
  }

  /** How far the leader's commit index holds in this log: up to the last entry that it sent (Raft figure 2, AppendEntries 5). */
  protected commitIndexIn(append: RaftMessage): number {
    return Math.min(append.commit, append.index + append.entries.length);
  }

  protected handleHeartbeat(from: NodeId, m: RaftMessage): void {
    this.log.commitTo(m.commit);
    this.send(from, this.message(messageTypes.heartbeatResp, this.term, 0, 0, 0, false, m.hint, m.context));
  }

  protected appResp(index: number): RaftMessage {
    return this.message(messageTypes.appResp, this.term, index, 0, 0, false, 0, 0);
  }

  // Safety (Raft 5.4).

  /** Is a candidate's log at least as new as this one (Raft 5.4.1)? */
  protected isUpToDate(index: number, term: number): boolean {
    return this.log.isUpToDate(index, term);
  }

  /** Commits the entries that a quorum holds. Returns true if the commit index grew. */
  protected maybeCommit(): boolean {
    const index = this.quorumHolds();
    if (index <= this.log.committed || !this.mayCommit(index)) return false;
    this.log.commitTo(index);
    return true;
  }

  /** The highest index that a quorum is known to hold durably (Raft 5.3). */
  protected quorumHolds(): number {
    const outgoing = this.outgoingVoters();
    const incoming = this.group.majorityHolds(this.configuration.voters);
    return outgoing.length === 0 ? incoming : Math.min(incoming, this.group.majorityHolds(outgoing));
  }

  /** Does a leader commit `index` once a quorum holds it? Only entries of its own term count (Raft 5.4.2, figure 8). */
  protected mayCommit(index: number): boolean {
    return this.log.term(index) === this.term;
  }

  /** The largest value that a quorum reaches: a majority, in a joint configuration two. */
  #quorum(valueIn: (member: Progress | null, id: NodeId) => number): number {
    const outgoing = this.outgoingVoters();
    const incoming = this.group.majority(this.configuration.voters, valueIn);
    return outgoing.length === 0 ? incoming : Math.min(incoming, this.group.majority(outgoing, valueIn));
  }

  // Storage: what is durable before it counts (Raft 5.1, figure 2; thesis 3.8, 10.2.1).

  /** Is the vote part of what is durable before it is announced (Raft 5.1, figure 2)? */
  protected mustPersistVote(): boolean {
    return true;
  }

  /** Must this message wait until everything that led to it is durable (thesis 3.8)? */
  protected mustWaitForStorage(_message: RaftMessage): boolean {
    return true;
  }

  /** Do a candidate's own vote and a leader's own entries count only once they are durable (thesis 10.2.1)? */
  protected ownMustBeDurable(_own: 'vote' | 'entries'): boolean {
    return true;
  }

  /** Hands to storage what has changed, and to the network the messages that wait for it. */
  protected flush(): void {
    const { log, outbox } = this;
    const vote = this.mustPersistVote() ? this.vote : this.storedVote;
    const complete = this.checkpointDue || log.snapshotDue;
    if (log.last >= log.inProgress || this.term !== this.storedTerm || vote !== this.storedVote || complete) {
      // Group commit: what comes now goes with the next write. What waits for it waits longer.
      if (outbox.writesInFlight >= this.config.maxInflightPersists) return;
      this.#write(vote, complete);
    } else if (outbox.ownVote !== null) {
      const own = outbox.ownVote;
      outbox.ownVote = null;
      this.receive(this.id, own);
    }
    outbox.release(this.out);
  }

  #write(vote: NodeId, complete: boolean): void {
    const { log, term, outbox } = this;
    const token = outbox.nextToken();
    const snapshotIndex = log.snapshotInProgress ? 0 : log.pendingSnapshot;
    const first = complete ? log.first : log.inProgress;
    const entries = first > log.last ? NO_ENTRIES : log.from(first, Number.POSITIVE_INFINITY);
    const snapshot = complete ? log.snapshot : null;
    const record: RaftRecord = { term, vote, commit: log.committed, first, entries, snapshot, baseTerm: complete ? log.baseTerm : 0 };
    if (complete) this.out.checkpoint(token, record);
    else this.out.persist(token, record);
    const index = log.hasUnstable ? log.last : 0;
    const { ownIndex, ownVote } = outbox;
    outbox.writing({ token, term, index, logTerm: log.lastTerm, ownIndex, ownVote, snapshotIndex });
    outbox.forgetOwn();
    this.storedTerm = term;
    this.storedVote = vote;
    this.checkpointDue = false;
    log.handedOver();
  }

  /** Everything up to `token` is durable. */
  protected persisted(token: Token): void {
    const { log, outbox } = this;
    for (let write = outbox.written(token); write !== null; write = outbox.written(token)) {
      if (write.ownVote !== null) this.receive(this.id, write.ownVote);
      if (write.ownIndex !== 0 && write.term === this.term) this.ownAppendDurable(write.ownIndex);
      // A newer term may be about to overwrite these entries on disk: its own write will report them (ABA race).
      if (write.index !== 0 && write.term === this.term) log.stableTo(write.index, write.logTerm);
      if (write.snapshotIndex !== 0) log.snapshotDurable(write.snapshotIndex);
    }
  }

  // Snapshots (Raft 7).

  /** `snapshot` stands for everything up to its index from now on. */
  protected compact(snapshot: Snapshot): void {
    const { log } = this;
    log.snapshot = snapshot;
    log.compactTo(this.compactionLimit(Math.max(log.base, snapshot.index - this.config.retainedEntries)));
    this.checkpointDue = true;
    this.group.history.forgetBefore(snapshot.index);
  }

  /**
   * How far the log is dropped, at most to `wanted`. A leader keeps the entries after a snapshot that it has sent, until that
   * follower has caught up. Otherwise every slow snapshot would be out of date when it arrives.
   */
  protected compactionLimit(wanted: number): number {
    const { log } = this;
    let limit = wanted;
    for (const member of this.members) {
      if (this.role !== 'leader' || member.catchUpFrom === 0) continue;
      const needed = Math.max(member.catchUpFrom, member.match);
      const mostBytes = Math.max(CATCH_UP_BYTES, 2 * valueBytes(log.snapshot?.data ?? null));
      if (member.match >= wanted || needed < log.base || log.bytesBetween(needed + 1, wanted + 1) > mostBytes) member.catchUpFrom = 0;
      else limit = Math.min(limit, needed);
    }
    return limit;
  }

  /** The snapshot for a follower that needs entries which the log has dropped. It must cover all of them. */
  protected snapshotToSend(): Snapshot | null {
    return this.latestSnapshot();
  }

  protected handleSnapshot(from: NodeId, m: RaftMessage): void {
    const installed = m.snapshot !== null && this.installSnapshot(m.snapshot);
    this.sendDurable(from, this.appResp(installed ? this.log.last : this.log.committed));
  }

  /** Replaces the log by `snapshot`. Returns false if the log stays. */
  protected installSnapshot(snapshot: Snapshot): boolean {
    const { log } = this;
    const { configuration, index } = snapshot;
    const news = this.newsOf(snapshot);
    if (news === 'none') return false;
    invariant(this.role === 'follower', 'snapshot', `node ${this.id} got a snapshot as ${this.role}`);
    if (!this.acceptsSnapshot(configuration)) return false;
    if (news === 'commit') {
      log.commitTo(index);
      return false;
    }
    log.install(snapshot);
    this.restoreDue = true;
    this.#configure('restart', index, configuration);
    return true;
  }

  /**
   * What a snapshot tells this node (Raft 7, figure 13). `none`: all of it is committed here. `commit`: the log has it all
   * and keeps what follows; only the commit index was behind. `state`: it replaces the log.
   */
  protected newsOf({ index, term }: Snapshot): 'none' | 'commit' | 'state' {
    if (index <= this.log.committed) return 'none';
    return this.log.matches(index, term) ? 'commit' : 'state';
  }

  // Membership changes (Raft 6; thesis 4). A change is a log entry and takes effect when it is applied. Only one is made at
  // a time. A change of more than one voter goes through a joint configuration, which the leader leaves by itself if the
  // change says so.

  /** The outgoing voters whose majority must agree, too (thesis 4.3). */
  protected outgoingVoters(): readonly NodeId[] {
    return this.configuration.outgoing;
  }

  /** Returns the reason to refuse a membership change, or null. Only one change may be under way (thesis 4.1). */
  protected refusesChange(leaves: boolean): string | null {
    if (this.pendingChangeIndex > this.log.applied) {
      return `possible unapplied conf change at index ${this.pendingChangeIndex} (applied to ${this.log.applied})`;
    }
    const joint = isJoint(this.configuration);
    if (joint && !leaves) return 'must transition out of joint config first';
    return !joint && leaves ? 'not in joint state; refusing empty conf change' : null;
  }

  /** Appends a membership change. Returns the reason if it is refused. */
  protected proposeChange(change: MembershipChange, kind: EntryKind, asker: Asker | null): string | null {
    if (asker !== null && this.awaitedChange !== null) return 'a change is under way';
    const refused = this.config.validateChanges ? (this.refusesChange(leavesJoint(change)) ?? this.impossibleChange(change)) : null;
    if (refused !== null) return refused;
    const entry = changeEntry(this.term, kind, change, asker);
    // The index is claimed first: it must be set when the entry is seen anywhere.
    const before = this.pendingChangeIndex;
    this.pendingChangeIndex = this.log.last + 1;
    if (!this.appendEntry(entry)) {
      this.pendingChangeIndex = before;
      return 'too much is uncommitted already';
    }
    if (asker !== null) this.awaitedChange = { ...asker, index: this.log.last, term: this.term };
    this.broadcastAppend();
    return null;
  }

  /** What configuration arithmetic alone makes impossible; etcd finds out on applying. */
  protected impossibleChange(change: MembershipChange): string | null {
    if (change.changes.some(({ type }) => type === 'add-witness') && this.spokenByAll() < 2) {
      return 'a member speaks protocol version 1, which has no witnesses';
    }
    const after = changeConfiguration(this.configuration, change);
    return 'refused' in after ? after.refused : null;
  }

  /** The entry at `index` is applied: what it says is in force. */
  protected applyChange(entry: Entry, index: number): void {
    const after = changeConfiguration(this.configuration, changeOf(entry));
    // Everyone refuses alike: the same entry meets the same configuration everywhere.
    if (!('refused' in after)) this.#configure('enter', index, after);
    const awaited = this.awaitedChange;
    if (awaited !== null && awaited.index === index && 'refused' in after) {
      this.awaitedChange = null;
      this.refuse(awaited, 'LC_MEMBERSHIP', 'fail', after.refused);
    }
    if (this.role !== 'leader' || (isJoint(this.configuration) && this.configuration.autoLeave)) return;
    if (this.sealsChanges() && this.#leadsFromOutside()) this.#seal();
    else this.#changeDone();
  }

  /** Puts `configuration` in force from `index` on. `restart` also drops the earlier configurations. */
  #configure(how: 'enter' | 'restart', index: number, configuration: Configuration): void {
    // Subclasses of `Group` override its two methods, and subclasses of the first release override `switchConfiguration`.
    if (this.switchConfiguration === Raft.prototype.switchConfiguration) {
      this.group[how](index, configuration, this.#nextOfNewcomer);
      this.#configurationChanged();
    } else {
      this.group.history[how === 'enter' ? 'add' : 'restart'](index, configuration);
      this.switchConfiguration(configuration);
    }
  }

  get #nextOfNewcomer(): number {
    return Math.max(this.log.last, 1);
  }

  /** A leader's quorums are others now. */
  #configurationChanged(): void {
    if (this.role !== 'leader') return;
    if (this.#leadsFromOutside() && !this.sealsChanges()) {
      if (this.leavesAfterRemoval()) this.becomeFollower(this.term, 0);
      return;
    }
    if (this.maybeCommit()) {
      this.releaseReads();
      this.broadcastAppend();
    } else {
      for (const member of this.members) if (member.id !== this.id) this.maybeSendAppend(member, false);
    }
    this.confirmReads();
    if (this.transferee !== 0 && !isVoter(this.configuration, this.transferee)) this.abortTransfer();
  }

  #changeDone(): void {
    const awaited = this.awaitedChange;
    if (awaited === null || awaited.index > this.configuredAt) return;
    this.awaitedChange = null;
    this.#succeed(awaited, configurationValue(this.configuration));
  }

  protected dropAwaitedChange(): void {
    const awaited = this.awaitedChange;
    this.awaitedChange = null;
    this.sealIndex = 0;
    // It is in the log: whoever leads next may still commit it.
    if (awaited !== null) this.refuse(awaited, 'LC_TIMEOUT', 'info');
  }

  /** This leader was removed, or made a learner. */
  #leadsFromOutside(): boolean {
    const self = this.group.member(this.id);
    return this.role === 'leader' && (self === null || self.learner);
  }

  /** Whether a leader that has lost its vote steps down (thesis 4.2.2). */
  protected leavesAfterRemoval(): boolean {
    return this.config.stepDownOnRemoval;
  }

  /**
   * Whether a removed leader stays until a quorum of the new configuration knows that it is in force. A message with a later entry
   * also carries the commit index. A leader that leaves at once, as in etcd, may be needed again.
   */
  protected sealsChanges(): boolean {
    return true;
  }

  #seal(): void {
    this.appendEntry(makeEntry(this.term, entryKinds.normal, 0, 0, null, 0));
    this.sealIndex = this.log.last;
    this.broadcastAppend();
  }

  /** Applied up to `index`: what waited for the seal goes on. */
  protected maybeSealed(index: number): void {
    if (this.sealIndex === 0 || index < this.sealIndex) return;
    this.sealIndex = 0;
    this.#changeDone();
    if (this.#leadsFromOutside() && this.leavesAfterRemoval()) this.becomeFollower(this.term, 0);
  }

  /** Applied up to `index`: leaves a joint configuration that is to be left by itself. */
  protected maybeLeaveJoint(index: number): void {
    if (!this.configuration.autoLeave || this.role !== 'leader' || index < this.pendingChangeIndex || !this.mayPropose()) return;
    this.proposeChange({ transition: 'auto', changes: [] }, entryKinds.changeV2, null);
  }

  // Leadership transfer (thesis 3.10).

  /** Hands leadership to `to` as soon as its log is complete. Returns false if that is not possible. */
  protected startTransfer(to: NodeId): boolean {
    const member = this.group.member(to);
    if (member === null || !this.mayLead(member)) return false;
    if (this.transferee === to) return true;
    this.abortTransfer();
    if (to === this.id) return true;
    // It has one election time-out.
    this.clock.waitAnew();
    this.transferee = to;
    if (this.mayTakeOver(member)) this.sendTimeoutNow(to);
    else this.maybeSendAppend(member, true);
    return true;
  }

  /** Is this member's log complete, so that it may be told to campaign (thesis 3.10)? */
  protected mayTakeOver(member: Progress): boolean {
    return member.match === this.log.last;
  }

  protected sendTimeoutNow(to: NodeId): void {
    this.orderedCampaign = true;
    this.send(to, this.message(messageTypes.timeoutNow, this.term, 0, 0, 0, false, 0, 0));
  }

  protected abortTransfer(): void {
    const awaited = this.awaitedTransfer;
    // The order to campaign may be on its way: whether it works is not known when time is up.
    if (awaited !== null && this.role === 'leader') {
      this.awaitedTransfer = null;
      this.refuse(awaited, 'LC_TIMEOUT', 'info');
    }
    this.transferee = 0;
  }

  /** There is a new leader. This ends a requested transfer: it succeeded if the new leader is the requested one. */
  protected settleTransfer(): void {
    const awaited = this.awaitedTransfer;
    if (awaited === null || this.leader === 0) return;
    this.awaitedTransfer = null;
    if (this.leader === awaited.to) this.#succeed(awaited);
    else this.refuse(awaited, 'LC_TIMEOUT', 'info');
  }

  // Clients (Raft 8). A request that is impossible on this node is refused at once. The refusal names the leader if it is
  // known.

  protected request(from: NodeId, request: Request): void {
    const asker: Asker = { from, session: request.session, id: request.id };
    switch (request.mode) {
      case 'write':
        this.#propose(asker, request.op);
        return;
      case 'linearizable':
        this.read(asker);
        return;
      case 'stale':
        this.#readReady(request, this.log.applied);
        return;
      case 'admin':
        this.admin(asker, request.op);
    }
  }

  #propose(asker: Asker, op: Value): void {
    // In the log it would look like a new leader's empty entry, which is never applied or answered.
    if (op === null && asker.session === 0)
      return this.refuse(asker, 'LC_USAGE', 'fail', 'op is null: give an operation, or use a session');
    const leads = this.role === 'leader';
    const entry = makeEntry(leads ? this.term : 0, entryKinds.normal, asker.session, asker.id, op, valueBytes(op));
    if (leads) {
      if (!this.mayPropose()) this.refuseNoLeader(asker);
      else if (!this.appendEntry(entry)) this.refuse(asker, 'LC_OVERLOADED');
      else this.broadcastAppend();
    } else if (this.role === 'follower' && this.leader !== 0 && this.config.forwardProposals) {
      this.send(this.leader, this.message(messageTypes.prop, 0, 0, 0, 0, false, 0, 0, [entry]));
    } else {
      this.refuseNoLeader(asker);
    }
  }

  /** May a leader propose? Not while it hands over (thesis 3.10), nor after its removal (thesis 4.2.2). */
  protected mayPropose(): boolean {
    return this.transferee === 0 && this.group.member(this.id) !== null;
  }

  /** A proposal that a follower passed on; where it cannot be taken, its client will ask again. */
  protected forwarded(m: RaftMessage): void {
    if (this.role === 'leader') {
      if (!this.mayPropose()) return;
      let appended = false;
      for (const { kind, session, id, op, size } of m.entries) {
        const entry = makeEntry(this.term, kind, session, id, op, size);
        if (isChange(entry)) this.forwardedChange(entry);
        else appended = this.appendEntry(entry) || appended;
      }
      if (appended) this.broadcastAppend();
    } else if (this.role === 'follower' && this.leader !== 0 && this.leader !== this.id && this.config.forwardProposals) {
      this.send(this.leader, m);
    }
  }

  protected forwardedChange(entry: Entry): void {
    const change = entry.op === null ? changeOf(entry) : parseChange(entry.op as Order);
    if (change !== null) this.proposeChange(change, entry.kind, null);
  }

  protected refuse(asker: Asker, code: string, outcome: 'fail' | 'info' = 'fail', value?: Value): void {
    this.out.reply(asker.from, refusal(asker, outcome, code, this.leader === this.id ? 0 : this.leader, value));
  }

  protected refuseNoLeader(asker: Asker): void {
    // A leader that hands over, or was left out, sends nobody to itself.
    this.refuse(asker, this.leader === 0 || this.leader === this.id ? 'LC_NO_LEADER' : 'LC_NOT_LEADER');
  }

  #succeed(asker: Asker, value: Value = null): void {
    this.out.reply(asker.from, success(asker, value));
  }

  // Reads that see every write acknowledged before them (Raft 8; thesis 6.4), without writing to the log. The leader notes
  // its commit index and makes sure that it still leads, by a lease or by a round of heartbeats that a quorum answers.

  protected read(asker: Asker): void {
    if (this.role === 'leader') {
      if (this.reads.length >= this.config.maxPendingReads) this.refuse(asker, 'LC_OVERLOADED');
      else this.leaderRead({ node: this.id, from: asker.from, session: asker.session, id: asker.id, index: 0 });
    } else if (this.leader === 0) {
      this.refuseNoLeader(asker);
    } else {
      const ask = makeEntry(0, entryKinds.normal, asker.session, asker.id, null, 0);
      this.send(this.leader, this.message(messageTypes.readIndex, 0, 0, 0, 0, false, 0, 0, [ask]));
    }
  }

  /** A read passed on by a follower. */
  protected handleReadIndex(node: NodeId, m: RaftMessage): void {
    const ask = m.entries[0];
    if (ask === undefined) return;
    if (this.role !== 'leader') {
      if (this.leader !== 0 && this.leader !== this.id) this.send(this.leader, m);
      return;
    }
    if (this.reads.length >= this.config.maxPendingReads) return;
    this.leaderRead({ node, from: 0, session: ask.session, id: ask.id, index: 0 });
  }

  protected leaderRead(read: PendingRead): void {
    const { reads } = this;
    const { committed } = this.log;
    if (!this.mayServeReads()) {
      // Also alone: after a restart the commit index may be older than what was acknowledged in the former life.
      reads.addEarly(read);
    } else if (!this.readNeedsQuorum()) {
      this.answerRead(read, committed);
    } else if (this.config.readMode === 'lease' && this.mayUseLease() && this.clock.now < this.leaseEndUs()) {
      this.answerRead(read, committed);
    } else {
      reads.add({ ...read, index: committed });
      const self = this.group.member(this.id);
      if (self !== null) self.readAck = this.readContext();
      // While a round is out, later reads wait and share the next one.
      if (!this.config.batchReads || !reads.asking) this.#sendReadRound();
    }
  }

  /** May a leader answer reads at its commit index? Not before it has committed an entry of its own term (thesis 6.4). */
  protected mayServeReads(): boolean {
    return this.log.term(this.log.committed) === this.term;
  }

  /** Must a quorum confirm that this leader still leads before it answers a read (thesis 6.4)? */
  protected readNeedsQuorum(): boolean {
    const { voters, outgoing } = this.configuration;
    // A leader that was left out may lead on for a moment: the only voter is then somebody else.
    return voters.length !== 1 || voters[0] !== this.id || outgoing.length > 0;
  }

  /** May a leader rely on its lease? Not in a term in which it told another node to campaign (thesis 6.4.1). */
  protected mayUseLease(): boolean {
    return this.transferee === 0 && !this.orderedCampaign;
  }

  /** When the lease runs out: a quorum answered heartbeats sent no earlier than this, less the margin (thesis 6.4.1). */
  protected leaseEndUs(): number {
    const since = this.#quorum((member, id) => (id === this.id ? this.clock.now : (member?.leaseAckUs ?? -1)));
    if (since < 0) return Number.NEGATIVE_INFINITY;
    return since + Math.floor((this.config.electionTimeoutUs * this.config.leasePercent) / 100);
  }

  #sendReadRound(): void {
    this.reads.roundSent();
    this.broadcastHeartbeat();
  }

  /** A commit in this term lets early reads go on. */
  protected releaseReads(): void {
    if (!this.reads.hasEarly || !this.mayServeReads()) return;
    for (const read of this.reads.takeEarly()) this.leaderRead(read);
  }

  /** The newest round of heartbeats that a quorum has answered (thesis 6.4). */
  protected confirmedRound(): number {
    return this.#quorum(readAckOf);
  }

  /** Answers the reads whose round a quorum has confirmed. */
  protected confirmReads(): void {
    const { reads } = this;
    if (reads.round === 0) return;
    const confirmed = reads.confirm(this.confirmedRound());
    if (confirmed === null) return;
    for (const read of confirmed) this.answerRead(read, read.index);
    if (this.config.batchReads && reads.round !== 0 && !reads.asking) this.#sendReadRound();
  }

  protected answerRead(read: PendingRead, index: number): void {
    if (read.node === this.id) {
      this.#readReady(read, index);
      return;
    }
    const ask = makeEntry(0, entryKinds.normal, read.session, read.id, null, 0);
    this.send(read.node, this.message(messageTypes.readIndexResp, this.term, index, 0, 0, false, 0, 0, [ask]));
  }

  protected handleReadIndexResponse(m: RaftMessage): void {
    const ask = m.entries[0];
    if (ask !== undefined) this.#readReady(ask, m.index);
  }

  #readReady({ session, id }: { readonly session: number; readonly id: number }, index: number): void {
    this.out.indicate({ kind: 'readReady', session, id, index });
  }

  /** A node that no longer leads cannot answer: its clients ask again elsewhere. */
  protected dropReads(): void {
    for (const read of this.reads.clear()) if (read.node === this.id) this.refuseNoLeader(read);
  }

  // Operations on the group itself.

  protected admin(asker: Asker, op: Value): void {
    if (op === null || typeof op !== 'object' || Array.isArray(op) || op instanceof Uint8Array) return this.refuse(asker, 'LC_USAGE');
    const order = op as Order;
    switch (order.type) {
      case 'compact':
        return this.#compactAt(asker, order);
      case 'change-membership':
        return this.#changeMembership(asker, order);
      case 'transfer-leadership':
        return this.#transfer(asker, order);
      case 'forget-leader':
        // Under leases a forgotten leader could still answer reads from its lease.
        if (this.config.readMode === 'lease') return this.refuse(asker, 'LC_USAGE');
        if (this.role === 'follower') this.leader = 0;
        return this.#succeed(asker);
      case 'campaign':
        this.campaign(false);
        return this.#succeed(asker);
      case 'report-unreachable':
      case 'report-snapshot':
        this.#reportMember(order);
        return this.#succeed(asker);
      case 'set-election-timeout':
        if (typeof order.timeoutUs !== 'number' || !(order.timeoutUs > 0)) return this.refuse(asker, 'LC_USAGE');
        this.clock.timeoutUs = order.timeoutUs;
        this.clock.timersDue = true;
        return this.#succeed(asker);
      default:
        this.refuse(asker, 'LC_USAGE');
    }
  }

  #compactAt(asker: Asker, { index, snapshot }: Order): void {
    const oldest = this.log.snapshot?.index ?? 0;
    if (typeof index !== 'number' || !Number.isSafeInteger(index) || index <= oldest || index > this.log.applied) {
      return this.refuse(asker, 'LC_USAGE');
    }
    const term = this.log.term(index);
    if (term < 0 || snapshot === undefined) return this.refuse(asker, 'LC_USAGE');
    this.compact({ index, term, configuration: this.configurationAt(index), data: snapshot });
    this.#succeed(asker);
  }

  #changeMembership(asker: Asker, order: Order): void {
    const change = parseChange(order);
    if (change === null) return this.refuse(asker, 'LC_USAGE');
    if (this.role !== 'leader' || !this.mayPropose()) return this.refuseNoLeader(asker);
    const refused = this.proposeChange(change, entryKinds.changeV2, asker);
    if (refused !== null) this.refuse(asker, 'LC_MEMBERSHIP', 'fail', refused);
  }

  #transfer(asker: Asker, { to }: Order): void {
    if (typeof to !== 'number') return this.refuse(asker, 'LC_USAGE');
    if (this.role !== 'leader') return this.refuseNoLeader(asker);
    if (!this.startTransfer(to)) return this.refuse(asker, 'LC_MEMBERSHIP');
    if (this.transferee === 0) return this.#succeed(asker);
    if (this.awaitedTransfer !== null) this.refuse(asker, 'LC_OVERLOADED');
    else this.awaitedTransfer = { ...asker, to };
  }

  #reportMember(order: Order): void {
    const member = typeof order.node === 'number' ? this.group.member(order.node) : null;
    if (member === null || this.role !== 'leader') return;
    if (order.type === 'report-unreachable') {
      if (member.state === 'replicate') member.becomeProbe();
    } else if (member.state === 'snapshot') {
      if (order.ok !== true) member.pendingSnapshot = 0;
      member.becomeProbe();
      // Wait for the follower, or for the next heartbeat, before sending again.
      member.flowPaused = true;
    }
  }

  // Time: elections, heartbeats, and the check that a quorum still follows (thesis 6.2). Timers are lazy: a message from the
  // leader only writes a time, and a timer that fires too early sets itself again. The clock may jump.

  /** Between one and two election time-outs (Raft 5.2), plus what a lower priority adds. */
  protected randomTimeoutUs(): number {
    const { electionTimeoutUs, electionSlots } = this.config;
    const slot = this.out.choose(electionSlots);
    return electionTimeoutUs + this.deferrals() * electionTimeoutUs + Math.floor((slot * electionTimeoutUs) / electionSlots);
  }

  /**
   * Election time-outs that a lower priority waits longer, so that others campaign first. One fewer for each term that
   * passed without a leader: the preferred node may be unable to win, and its campaigns put the others' off.
   */
  protected deferrals(): number {
    const { priority, version } = this.config;
    return version < 2 ? 0 : Math.max(0, 3 - priority - Math.max(0, this.leaderlessTerms - 1));
  }

  protected timerFired(timer: number): void {
    this.clock.timerFired(timer);
    if (timer === timers.heartbeat) this.#heartbeatTimerFired();
    else if (this.role === 'leader') this.#checkQuorum();
    else this.#electionTimedOut();
  }

  #electionTimedOut(): void {
    if (this.electionElapsedUs < this.clock.timeoutUs || !this.mayCampaign()) return;
    this.clock.waitAnew();
    this.campaign(false);
  }

  #heartbeatTimerFired(): void {
    if (!this.clock.heartbeatDue) return;
    if (this.role === 'leader') {
      this.clock.beatAnew();
      this.broadcastHeartbeat();
    } else if (this.config.retryVotes && this.campaigns) {
      this.clock.beatAnew();
      this.askForVotesAgain();
    }
  }

  /** Once in an election time-out: a leader that a quorum does not answer steps down (thesis 6.2). */
  #checkQuorum(): void {
    if (this.electionElapsedUs < this.config.electionTimeoutUs) return;
    this.clock.waitAnew();
    if (this.config.checkQuorum) {
      if (!this.quorumActive() || this.diskHangs()) this.becomeFollower(this.term, 0);
      for (const member of this.members) if (member.id !== this.id) member.active = false;
    }
    // A snapshot that the network lost is not reported. It is sent again, each time after a longer wait.
    for (const member of this.members) if (member.state === 'snapshot' && this.snapshotSeemsLost(member)) member.snapshotFailed();
    // A transfer that took longer than this has failed: take proposals again.
    if (this.role === 'leader') this.abortTransfer();
  }

  /** Has a quorum been heard of since the last check (thesis 6.2)? */
  protected quorumActive(): boolean {
    const active = (id: NodeId): boolean => {
      const member = this.group.member(id);
      return member !== null && !member.learner && member.active;
    };
    return jointVote(this.configuration.voters, this.outgoingVoters(), active) === 'won';
  }

  /**
   * Has this leader's disk failed, for a whole election time-out, to store an entry that a quorum of others holds? The leader
   * applies only what it has stored, so it answers nobody, while its heartbeats keep the others from electing a better one.
   */
  protected diskHangs(): boolean {
    const { committed, offset } = this.log;
    const before = this.#unwrittenAtCheck;
    this.#unwrittenAtCheck = committed >= offset ? offset : 0;
    return before !== 0 && before === this.#unwrittenAtCheck;
  }

  /** Does hearing from a live leader forbid to take part in an election (thesis 4.2.3, 6.4.1, 9.6)? */
  protected ignoresCampaigns(): boolean {
    const { checkQuorum, electionTimeoutUs } = this.config;
    if (checkQuorum && this.leader !== 0 && this.electionElapsedUs < electionTimeoutUs) return true;
    return this.mayOweLease();
  }

  /**
   * With leases: whether a leader may still rely on this node (thesis 6.4.1). It may if the node recently answered any leader, or
   * has just restarted and may have answered before.
   */
  protected mayOweLease(): boolean {
    return this.config.readMode === 'lease' && this.clock.mayOweLease;
  }

  protected clockWentBack(now: number): void {
    this.#forgetLeases();
    this.clock.wentBack(now);
  }

  /** The leader's clock has jumped: no lease holds on it any more (thesis 6.4.1). */
  #forgetLeases(): void {
    if (this.role === 'leader') this.group.forgetLeases();
  }

  // Outputs.

  protected message(
    type: MessageType,
    term: number,
    index: number,
    logTerm: number,
    commit: number,
    reject: boolean,
    hint: number,
    context: number,
    entries: readonly Entry[] = NO_ENTRIES,
    snapshot: Snapshot | null = null,
  ): RaftMessage {
    const version = this.role === 'leader' ? this.spokenByAll() : this.config.version;
    return { type, term, index, logTerm, commit, reject, hint, context, version, entries, snapshot };
  }

  protected send(to: NodeId, message: RaftMessage): void {
    this.out.send(to, message, 0);
  }

  /** Sends once everything that is now in memory is durable. */
  protected sendDurable(to: NodeId, message: RaftMessage): void {
    if (this.mustWaitForStorage(message)) this.outbox.add(to, message);
    else this.send(to, message);
  }

  /** Hands on what is committed and durable here. Returns whether there was something. */
  #applyCommitted(): boolean {
    const { log } = this;
    if (this.restoreDue) {
      this.restoreDue = false;
      const { snapshot } = log;
      if (snapshot !== null && !this.isWitness) this.out.indicate({ kind: 'restore', index: snapshot.index, snapshot: snapshot.data });
    }
    if (log.pendingSnapshot !== 0) return false;
    const last = Math.min(log.committed, log.offset - 1);
    const first = log.applied + 1;
    if (first > last) return false;
    const entries = log.between(first, last + 1, Number.POSITIVE_INFINITY);
    if (!this.isWitness) this.out.indicate({ kind: 'apply', first, commands: commandsOf(entries) });
    for (let i = 0; i < entries.length; i++) {
      const entry = entries[i] as Entry;
      // Entries of former leaders were never counted.
      if (entry.term === this.term) this.uncommittedBytes = Math.max(0, this.uncommittedBytes - entry.size);
      if (isChange(entry)) this.applyChange(entry, first + i);
    }
    this.appliedTo(last);
    return true;
  }

  /** Everything up to `index` is applied. */
  protected appliedTo(index: number): void {
    const { log } = this;
    log.applied = Math.max(log.applied, index);
    this.maybeLeaveJoint(index);
    this.maybeSealed(index);
    if (this.isWitness && index - log.base > this.config.witnessLogEntries) {
      this.compact({ index, term: log.term(index), configuration: this.configuration, data: null });
    }
  }

  /** Reports the beliefs that have changed. */
  #report(): void {
    const { term, standing, leader, configuration } = this;
    const out = this.out;
    const reports = this.#reports;
    if (reports.isNews(term, standing, leader, configuration)) {
      reports.epoch(out, term);
      reports.role(out, standing, term);
      if (reports.leader(out, leader, term)) this.settleTransfer();
      reports.members(out, configuration, configurationValue);
    }
    reports.position(out, this.log.applied);
  }

  // Copies and bytes.

  clone(): Raft {
    const copy = new (this.constructor as typeof Raft)(this.id, this.peers, this.config);
    copy.term = this.term;
    copy.vote = this.vote;
    copy.role = this.role;
    copy.leader = this.leader;
    copy.log.copy(this.log);
    copy.group.copy(this.group, this.role === 'leader');
    copy.reads.copy(this.reads);
    copy.copyStorage(this);
    if (this.votes.size > 0) copy.votes = new Map(this.votes);
    copy.leaderlessTerms = this.leaderlessTerms;
    copy.groupVersion = this.groupVersion;
    copy.uncommittedBytes = this.uncommittedBytes;
    copy.pendingChangeIndex = this.pendingChangeIndex;
    copy.awaitedChange = this.awaitedChange;
    copy.sealIndex = this.sealIndex;
    copy.transferee = this.transferee;
    copy.awaitedTransfer = this.awaitedTransfer;
    copy.orderedCampaign = this.orderedCampaign;
    copy.#unwrittenAtCheck = this.#unwrittenAtCheck;
    copy.restoreDue = this.restoreDue;
    copy.copyTimers(this);
    copy.#reports.copy(this.#reports);
    return copy;
  }

  /** Encodes times relative to now, because the absolute time does not affect behaviour. */
  encode(w: Writer): void {
    w.uint(this.term);
    w.uint(this.vote);
    w.u8(roleNumbers[this.role]);
    w.uint(this.leader);
    this.log.encode(w);
    this.encodeStorage(w);
    this.encodeElections(w);
    this.encodeTimers(w);
    this.encodeReads(w);
    encodeAsker(w, this.awaitedTransfer);
    w.uint(this.awaitedTransfer?.to ?? 0);
    w.bool(this.restoreDue);
  }

  /** @deprecated Override `clone`. */
  protected copyStorage(from: Raft): void {
    this.storedTerm = from.storedTerm;
    this.storedVote = from.storedVote;
    this.checkpointDue = from.checkpointDue;
    this.outbox.copy(from.outbox);
    this.group.history.copy(from.group.history);
  }

  /** @deprecated Override `clone`. */
  protected copyTimers(from: Raft): void {
    this.clock.copy(from.clock);
    this.campaignContext = from.campaignContext;
  }

  /** @deprecated Override `encode`. */
  protected encodeStorage(w: Writer): void {
    w.uint(this.storedTerm);
    w.uint(this.storedVote);
    this.outbox.encode(w);
    w.bool(this.checkpointDue);
  }

  /** @deprecated Override `encode`. */
  protected encodeElections(w: Writer): void {
    this.group.encode(w, this.role === 'leader', this.clock.now);
    this.#encodeLeadership(w);
    this.clock.encode(w);
    encodeAsker(w, this.awaitedChange);
    w.uint(this.awaitedChange?.index ?? 0);
    w.uint(this.sealIndex);
  }

  /** @deprecated Override `encode`. */
  protected encodeTimers(w: Writer): void {
    this.clock.encodeTimers(w);
  }

  /** @deprecated Override `encode`. */
  protected encodeReads(w: Writer): void {
    this.reads.encodeReads(w);
    this.reads.encodeRounds(w);
  }

  #encodeLeadership(w: Writer): void {
    w.uint(this.votes.size);
    for (const [id, granted] of [...this.votes].sort((a, b) => a[0] - b[0])) {
      w.uint(id);
      w.bool(granted);
    }
    w.uint(this.transferee);
    w.uint(this.pendingChangeIndex);
    w.uint(this.uncommittedBytes);
    w.uint(this.groupVersion);
    w.uint(this.leaderlessTerms);
    w.uint(this.#unwrittenAtCheck * 2 + Number(this.orderedCampaign));
    w.uint(this.campaigns ? this.campaignContext : 0);
  }

  // Hooks of the first release. The node calls each of them where that release did.

  /** @deprecated Change the records of the `start` input. */
  protected recover(records: readonly RaftRecord[]): void {
    this.log.recover(records);
    const newest = records.at(-1);
    if (newest === undefined) return;
    this.term = newest.term;
    this.vote = newest.vote;
    this.storedTerm = newest.term;
    this.storedVote = newest.vote;
  }

  /** @deprecated Override `ignoresCampaigns`. */
  protected mustIgnoreCampaign(m: RaftMessage): boolean {
    return m.context !== BY_ORDER && this.ignoresCampaigns();
  }

  protected rejectPreVote(from: NodeId): void {
    this.sendDurable(from, this.#voteResponse(messageTypes.preVote, this.term, true));
  }

  /** @deprecated Override `mustWaitForStorage`. */
  protected asksDurably(): boolean {
    return true;
  }

  protected askForVotesAgain(): void {
    // Unless the disk still holds the first requests back.
    if (this.role === 'pre-candidate' || this.votes.has(this.id)) this.askForVotes();
  }

  /** Whether votes contain the commit index. */
  protected sharesCommit(): boolean {
    return true;
  }

  /** @deprecated Override `ownMustBeDurable`. */
  protected acknowledgeOwnVote(message: RaftMessage): void {
    this.outbox.acknowledgeOwnVote(message);
  }

  /** @deprecated Override `ownMustBeDurable`. */
  protected acknowledgeOwnAppend(index: number): void {
    this.outbox.acknowledgeOwnEntries(index);
  }

  /** @deprecated Use `outbox.forgetOwn`. */
  protected forgetOwnAcknowledgements(): void {
    this.outbox.forgetOwn();
  }

  /** @deprecated Override `snapshotToSend`. */
  protected latestSnapshot(): Snapshot | null {
    return this.log.snapshot;
  }

  /** @deprecated Override `newsOf`. */
  protected acceptsSnapshot(_configuration: Configuration): boolean {
    return true;
  }

  protected snapshotSeemsLost(member: Progress): boolean {
    return ++member.snapshotChecks >= Math.max(2, member.snapshotPatience);
  }

  /** @deprecated Use `group.enter`. */
  protected switchConfiguration(configuration: Configuration): void {
    this.group.adoptConfiguration(configuration, this.#nextOfNewcomer);
    this.#configurationChanged();
  }

  /** @deprecated Use `group.configurationAt`. */
  protected configurationAt(index: number): Configuration {
    return this.group.configurationAt(index);
  }

  /** @deprecated Use `configurationHistory`. */
  protected get configuredAt(): number {
    return this.configurationHistory.at(-1)?.index ?? 0;
  }

  /** @deprecated Use `progress`. */
  protected isMember(id: NodeId): boolean {
    return isMember(this.configuration, id);
  }

  /** @deprecated Override `newProgress` of `Group`. */
  protected newProgress(id: NodeId): Progress {
    return new Progress(id, new Inflights(this.config.maxInflightMessages, this.config.maxInflightBytes));
  }

  /** @deprecated Use `group.spokenByAll`. */
  protected spokenByAll(): number {
    return this.group.spokenByAll(this.config.version);
  }

  /** @deprecated Use `reads.round`. */
  protected readContext(): number {
    return this.reads.round;
  }

  /** @deprecated Use `clock.waitedUs`. */
  protected get electionElapsedUs(): number {
    return this.clock.waitedUs;
  }

  /** @deprecated Use `clock.wasSet`. */
  protected clockSet(): void {
    this.clockWentBack(this.clock.now);
    this.clock.wasSet();
  }

  /** @deprecated Use `clock.setTimers`. */
  protected armTimers(): void {
    this.clock.setTimers(this.out, this.role === 'leader', this.campaigns);
  }

  // Fields of the first release that have moved into the node's parts.

  /** @deprecated Use `clock.now`. */
  protected get now(): number {
    return this.clock.now;
  }
  protected set now(value: number) {
    this.clock.now = value;
  }

  /** @deprecated Use `clock.timeoutUs`. */
  protected get timeoutUs(): number {
    return this.clock.timeoutUs;
  }
  protected set timeoutUs(value: number) {
    this.clock.timeoutUs = value;
  }

  /** @deprecated Use `clock.timersDue`. */
  protected get timersDirty(): boolean {
    return this.clock.timersDue;
  }
  protected set timersDirty(value: boolean) {
    this.clock.timersDue = value;
  }

  /** @deprecated Use `clock.peakUs`. */
  protected get clockPeakUs(): number {
    return this.clock.peakUs;
  }
  protected set clockPeakUs(value: number) {
    this.clock.peakUs = value;
  }

  /** @deprecated Use `clock.waitedUs` and `clock.waitAnew`. */
  protected get electionResetUs(): number {
    return this.clock.electionResetUs;
  }
  protected set electionResetUs(value: number) {
    this.clock.electionResetUs = value;
  }

  /** @deprecated Use `clock.heartbeatDue` and `clock.beatAnew`. */
  protected get heartbeatResetUs(): number {
    return this.clock.heartbeatResetUs;
  }
  protected set heartbeatResetUs(value: number) {
    this.clock.heartbeatResetUs = value;
  }

  /** @deprecated Use `clock.mayOweLease`. */
  protected get startedUs(): number {
    return this.clock.startedUs;
  }
  protected set startedUs(value: number) {
    this.clock.startedUs = value;
  }

  /** @deprecated Use `clock.mayOweLease`. */
  protected get leaderContactUs(): number {
    return this.clock.leaderContactUs;
  }
  protected set leaderContactUs(value: number) {
    this.clock.leaderContactUs = value;
  }

  /** @deprecated Use `group.history`. */
  protected get configurations(): ConfigurationAt[] {
    return this.group.history.mutableEntries;
  }
  protected set configurations(value: ConfigurationAt[]) {
    this.group.history.mutableEntries = value;
  }

  /** @deprecated Use `reads`. */
  protected get unconfirmed(): PendingRead[] {
    return this.reads.numberedReads;
  }
  protected set unconfirmed(value: PendingRead[]) {
    this.reads.numberedReads = value;
  }

  /** @deprecated Use `reads`. */
  protected get earlyReads(): PendingRead[] {
    return this.reads.earlyReads;
  }
  protected set earlyReads(value: PendingRead[]) {
    this.reads.earlyReads = value;
  }

  /** @deprecated Use `reads`. */
  protected get confirmedReads(): number {
    return this.reads.confirmedReads;
  }
  protected set confirmedReads(value: number) {
    this.reads.confirmedReads = value;
  }

  /** @deprecated Use `reads`. */
  protected get sentReads(): number {
    return this.reads.sentReads;
  }
  protected set sentReads(value: number) {
    this.reads.sentReads = value;
  }
}

const movedFields = {
  configuration: 'group',
  configurations: 'group',
  members: 'group',
  now: 'clock',
  timeoutUs: 'clock',
  timersDirty: 'clock',
  clockPeakUs: 'clock',
  electionResetUs: 'clock',
  heartbeatResetUs: 'clock',
  startedUs: 'clock',
  leaderContactUs: 'clock',
  unconfirmed: 'reads',
  earlyReads: 'reads',
  confirmedReads: 'reads',
  sentReads: 'reads',
};

const readAckOf = (member: Progress | null): number => (member === null ? 0 : member.readAck);

/** Messages that answer one of ours: meaningless from strangers. */
function isAnswer(m: RaftMessage): boolean {
  switch (m.type) {
    case messageTypes.appResp:
    case messageTypes.voteResp:
    case messageTypes.preVoteResp:
    case messageTypes.heartbeatResp:
    case messageTypes.readIndexResp:
      return true;
    default:
      return false;
  }
}

/** Entries are their own commands; only where some are none is a new list made. */
function commandsOf(entries: readonly Entry[]): readonly (Command | null)[] {
  for (let i = 0; i < entries.length; i++)
    if (!isCommand(entries[i] as Entry)) return entries.map((entry) => (isCommand(entry) ? entry : null));
  return entries;
}

const isCommand = (entry: Entry): boolean => entry.kind === entryKinds.normal && (entry.session !== 0 || entry.op !== null);
