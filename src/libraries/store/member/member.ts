/** One member of a Raft cluster. This class connects the parts, and starts and stops them; README.md says what each does. */

import { LightconeError, type Reader } from '../../../base/core/index.ts';
import { clearInterval, nextTick, performance, setImmediate, setInterval, setTimeout } from '../../../base/node/real-time.ts';
import { isChange, messageSchema, messageTypes, type RaftMessage } from '../../../protocols/raft/index.ts';
import { Administration } from './administration.ts';
import { UNKNOWN_ANCESTRY } from './ancestry.ts';
import { Applier, checkBatch } from './applier.ts';
import { type BarrierCallback, Barriers } from './barriers.ts';
import { callSafely } from './callbacks.ts';
import { frameKinds } from './connection.ts';
import { Consensus, MemberRaft, raftConfig } from './consensus.ts';
import { MemberError, type MemberErrorReason, type MemberInfo, type MemberOptions, type MemberStats } from './contract.ts';
import { MemberFolder } from './folder.ts';
import { dropTicket } from './founding-files.ts';
import { Neighbours } from './neighbours.ts';
import { checkOptions, describeDiskError, KEEP_FOLDER, unusableFolder } from './options.ts';
import { PeerPort } from './peer-port.ts';
import { Peers } from './peers.ts';
import { MAX_COMMAND_BYTES, type ProposalCallback, Proposals } from './proposals.ts';
import { applyChange, findMember, isSameAddress, parsePeerUrl, type RosterChange, votersOf } from './roster.ts';
import { Snapshots } from './snapshots.ts';
import { MemberStorage } from './storage.ts';
import { saveStoreId } from './store-id.ts';
import { type Suspension, suspensionError, writeSuspension } from './suspension.ts';

const TICKS_PER_ELECTION_TIMEOUT = 10;
const CONFLICT_WAIT_TICKS = 5 * TICKS_PER_ELECTION_TIMEOUT;
/** How often the lock is checked, and what is known of the peers' folders is saved. */
const CHECK_EVERY_MS = 1000;
const SNAPSHOT_AFTER_BYTES = 16 * 1024 * 1024;
/** A leader's answers to a forwarded batch, by their number on the wire. Null: send it again. */
const BATCH_REFUSALS: readonly (MemberErrorReason | null)[] = [null, 'disk-full'];
/**
 * These need no check of the folder's lock. Entries count only once they are synced, and a read only once it is confirmed or
 * answered, and each of those steps checks the lock.
 */
const CONFIRM_NOTHING: readonly number[] = [messageTypes.app, messageTypes.heartbeat, messageTypes.readIndex];

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

export class Member<Result> {
  readonly id: number;
  readonly clusterId: bigint;
  /** With the real port. */
  readonly peerUrl: string;
  readonly #options: MemberOptions<Result>;
  readonly #electionTimeoutMs: number;
  readonly #folder: MemberFolder;
  readonly #storage: MemberStorage;
  readonly #peers: Peers;
  readonly #consensus: Consensus;
  readonly #applier: Applier<Result>;
  readonly #proposals: Proposals<Result>;
  readonly #barriers: Barriers;
  readonly #snapshots: Snapshots;
  readonly #administration: Administration;
  readonly #neighbours: Neighbours;
  #state: 'opening' | 'running' | 'closing' | 'stopped' = 'opening';
  #openError: Error | null = null;
  #released: Promise<void> | null = null;
  #closed: Promise<void> | null = null;
  #ticker: NodeJS.Timeout | undefined;
  #ticks = 0;
  #checkedAtMs = performance.now();
  #checksLock = false;
  #firstTerm = 0;
  #reportedLeader = 0;
  #leaderChanges = 0;
  #leaderHeardAtMs = Number.NEGATIVE_INFINITY;
  #reportedFull = false;
  #catchingUp = false;
  /** The folder may have forgotten a later term, and no quorum of the others has confirmed the leader's yet. */
  #mayLackTerm: boolean;

  /**
   * Replays the snapshot and the log. It does not wait for a leader.
   * @throws LC_FILE if the folder is damaged or in use, LC_ENVIRONMENT if the port is taken
   */
  static async open<Result>(options: MemberOptions<Result>): Promise<Member<Result>> {
    const { dir, segmentBytes, bootstrap, machine } = options;
    const address = checkOptions(options);
    const folder = options.folder ?? (await MemberFolder.take(dir, options.files));
    let port: PeerPort | null = null;
    let member: Member<Result> | null = null;
    try {
      port = await PeerPort.listen(address, options.tls);
      const onFailure = (error: Error): void => (member === null ? undefined : member.#fail(error));
      const storage = await MemberStorage.open({ dir, files: folder.files, segmentBytes, bootstrap, machine, onFailure });
      member = new Member(options, folder, port, storage);
      if (options.folder !== undefined) await dropTicket(folder);
      await saveStoreId(folder, member.clusterId.toString(16));
      await member.#start();
      return member;
    } catch (error) {
      if (member !== null) await member.#stop(false);
      else {
        port?.close();
        folder.release();
      }
      throw describeDiskError(error, dir);
    }
  }

  private constructor(options: MemberOptions<Result>, folder: MemberFolder, port: PeerPort, storage: MemberStorage) {
    const peers = new Peers(port);
    const { machine, electionTimeoutMs = 1000, requestTimeoutMs = 5000 + 2 * electionTimeoutMs, log } = options;
    this.id = storage.identity.id;
    this.clusterId = storage.identity.clusterId;
    this.peerUrl = options.peerUrl.replace(/:0+\/?$/, `:${port.number}`);
    this.#options = options;
    this.#electionTimeoutMs = electionTimeoutMs;
    this.#folder = folder;
    this.#storage = storage;
    this.#mayLackTerm = !storage.upToDate && storage.writes > 0;
    this.#peers = peers;
    const failed = (error: Error): void => this.#fail(error);
    const consensus = new Consensus(new MemberRaft(this.id, [], raftConfig(electionTimeoutMs)), storage.roster, storage, {
      send: (to, message) => this.#sendRaftMessage(to, message),
      committed: (entry, roster) => {
        applier.push(entry, roster);
        // Members that restart with the old voters may wait for ever for one that is gone.
        if (isChange(entry)) nextTick(() => this.#saveProgress());
      },
      installed: (snapshot) => {
        applier.restore(snapshot);
        this.#proposals.snapshotInstalled();
        this.#snapshots.installed();
      },
      readReady: (round, index) => this.#readConfirmed(round, index),
      leaderChanged: () => nextTick(() => this.#leaderChanged()),
      failed,
    });
    const applier = new Applier(machine, storage.roster, {
      readSnapshot: (index) => storage.readSnapshot(index),
      applied: ({ term, session, id }, results) => {
        this.#proposals.reachedTerm(term);
        if (session === consensus.session) this.#proposals.applied(id, results);
      },
      advanced: () => {
        this.#barriers.release();
        if (this.#state === 'running') this.#snapshots.writeIfDue();
      },
      failed,
    });
    this.#consensus = consensus;
    this.#applier = applier;
    const timeoutTicks = Math.ceil((requestTimeoutMs * TICKS_PER_ELECTION_TIMEOUT) / electionTimeoutMs);
    const hasLeader = (): boolean => consensus.leads || peers.isConnected(this.leader);
    this.#proposals = new Proposals(
      { send: (id, batch) => this.#sendBatch(id, batch), whyUnsent: () => (hasLeader() ? 'overloaded' : 'no-leader') },
      timeoutTicks,
    );
    this.#barriers = new Barriers(
      {
        ask: (round) => consensus.read(round),
        appliedIndex: () => applier.index,
        whyUnanswered: () => (hasLeader() ? 'timeout' : 'no-leader'),
      },
      timeoutTicks,
    );
    const afterBytes = options.snapshotAfterBytes ?? SNAPSHOT_AFTER_BYTES;
    this.#snapshots = new Snapshots({ consensus, storage, peers, applier, machine, afterBytes, log, failed });
    this.#administration = new Administration({
      consensus,
      peers,
      electionTimeoutMs,
      requestTimeoutMs,
      isDiskFull: () => storage.log.full,
    });
    this.#neighbours = this.#createNeighbours();
  }

  #createNeighbours(): Neighbours {
    return new Neighbours({
      ...this.#options,
      member: this,
      peers: this.#peers,
      electionTimeoutMs: this.#electionTimeoutMs,
      isRunning: (id) => this.#administration.isRunning(id),
      ancestry: () => this.#options.machine.ancestry?.(this.#consensus.commandsAfter(this.#applier.index)) ?? UNKNOWN_ANCESTRY,
      suspend: (suspension) => this.#suspend(suspension),
    });
  }

  /** 0: none is known. */
  get leader(): number {
    return this.#state === 'stopped' ? 0 : this.#consensus.raft.leader;
  }

  get term(): number {
    return this.#consensus.raft.term;
  }

  get commitIndex(): number {
    return this.#consensus.raft.commit;
  }

  get appliedIndex(): number {
    return this.#applier.index;
  }

  /** Ascending by id. This member's own name and URLs show before they are replicated. */
  get members(): readonly MemberInfo[] {
    return applyChange(this.#consensus.roster, this.#publication).members;
  }

  /** One sentence for each machine that holds another store where a member of this store is expected. */
  get conflicts(): readonly string[] {
    return this.#neighbours.conflicts;
  }

  get diskBytes(): number {
    return this.#storage.log.diskBytes + this.#storage.snapshotBytes;
  }

  get stats(): MemberStats {
    const { log, snapshotIndex } = this.#storage;
    const { raft, roster, leads } = this.#consensus;
    const others = roster.members.filter(({ id }) => id !== this.id);
    return {
      leaderChanges: this.#leaderChanges,
      snapshotsWritten: this.#snapshots.written,
      snapshotsSent: this.#snapshots.sent,
      snapshotsReceived: this.#snapshots.received,
      snapshotIndex,
      fsyncs: log.syncs.count,
      fsyncSecondsTotal: log.syncs.totalMs / 1000,
      lastFsyncMs: log.syncs.lastMs,
      pendingFsyncMs: log.pendingMs,
      contactAgeMs: Math.max(0, performance.now() - this.#contactAtMs()),
      diskFull: log.full,
      pendingProposals: this.#proposals.count,
      pendingReads: this.#barriers.count,
      peers: others.map(({ id }) => ({
        id,
        connected: this.#peers.isConnected(id),
        matchIndex: leads ? (raft.progress(id)?.match ?? 0) : 0,
      })),
    };
  }

  /**
   * Replicates `command`, and calls `done` with the result of this member's machine. It is applied at most once. `command` must not
   * change afterwards. `done` is never called from within `propose`.
   */
  propose(command: Uint8Array, done: ProposalCallback<Result>): void {
    let reason: MemberErrorReason | null = null;
    if (this.#state !== 'running') reason = 'stopped';
    else if (command.length > MAX_COMMAND_BYTES) reason = 'too-large';
    else if (this.#storage.log.full) reason = 'disk-full';
    else if (!this.#proposals.add(command, done)) reason = 'overloaded';
    if (reason !== null) setImmediate(done, new MemberError(reason));
  }

  /** Calls `done` once the machine has every write that any member acknowledged before this call. */
  barrier(done: BarrierCallback): void {
    if (this.#state !== 'running') setImmediate(done, new MemberError('stopped'));
    else if (!this.#barriers.add(done)) setImmediate(done, new MemberError('overloaded'));
  }

  /** Replaces the log by a snapshot, to free its space. False if none was written, as on a full disk. */
  writeSnapshot(): Promise<boolean> {
    return this.#snapshots.writeNow();
  }

  async addMember({ peerUrl, learner }: { readonly peerUrl: string; readonly learner: boolean }): Promise<MemberInfo> {
    const id = await this.#administration.request({ type: 'add', id: 0, peerUrl: checkedUrl(peerUrl), learner });
    return findMember(this.#consensus.roster, id) ?? { id, name: '', peerUrl, clientUrls: [], learner };
  }

  async promoteMember(id: number): Promise<void> {
    await this.#administration.request({ type: 'promote', id: checkedId(id, 'member-not-found') });
  }

  async removeMember(id: number): Promise<void> {
    await this.#administration.request({ type: 'remove', id: checkedId(id, 'member-not-found') });
  }

  async updateMember(id: number, peerUrl: string): Promise<void> {
    await this.#administration.request({ type: 'update', id: checkedId(id, 'member-not-found'), peerUrl: checkedUrl(peerUrl) });
  }

  async moveLeader(id: number): Promise<void> {
    await this.#administration.request({ type: 'move-leader', id: checkedId(id, 'bad-transferee') });
  }

  /** Finishes waiting requests and hands leadership over, each for at most an election time-out. Then it releases everything. */
  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  // Starting and stopping.

  get #publication(): RosterChange {
    const { name, clientUrls } = this.#options;
    return { type: 'publish', id: this.id, name, peerUrl: this.peerUrl, clientUrls };
  }

  async #start(): Promise<void> {
    const { log, dir } = this.#options;
    const storage = this.#storage;
    const consensus = this.#consensus;
    if (storage.log.repairedBytes > 0) log(`dropped ${storage.log.repairedBytes} bytes of an unfinished write from the log in ${dir}`);
    consensus.raft.mayVote = false;
    consensus.start();
    this.#firstTerm = this.term;
    while (!this.#applier.idle && this.#state === 'opening') await sleep(1);
    const outdatedUrl = this.#outdatedUrl;
    if (outdatedUrl !== undefined) await this.#options.checkMove?.(outdatedUrl);
    if (this.#openError !== null) throw this.#openError;
    this.#state = 'running';
    consensus.raft.mayVote = storage.upToDate;
    this.#checkStanding();
    if (!storage.upToDate && storage.snapshotIndex > 0)
      log(
        `${dir} may be a copy: this member votes again once it has met all voters, or has caught up with a leader; if one is lost for good, restore a backup of this folder`,
      );
    this.#peers.start(storage, {
      roster: () => consensus.roster,
      frame: (from, kind, body) => this.#receive(from, kind, body),
      connected: () => this.#connected(),
      snapshotConnection: (from, connection) => this.#snapshots.receive(from, connection),
      removed: () => this.#removed(),
      staleFolder: (why) => this.#refuseFolder(why),
      answer: (question) => this.#neighbours.answer(question),
      calledBy: (answer) => this.#neighbours.calledBy(answer),
      log,
    });
    this.#ticker = setInterval(() => this.#tick(), this.#electionTimeoutMs / TICKS_PER_ELECTION_TIMEOUT);
    void this.#surveyBeforeElections();
    void this.#publish();
  }

  /** Two returning members would otherwise elect a leader and grant a lock before they hear that their store was replaced. */
  async #surveyBeforeElections(): Promise<void> {
    const { raft } = this.#consensus;
    raft.isSurveying = true;
    await this.#neighbours.survey();
    // Another store may be starting too, and shows that it runs only once it has a leader.
    while (this.#state === 'running' && this.#neighbours.awaitsRival && this.#ticks < CONFLICT_WAIT_TICKS)
      await sleep(this.#electionTimeoutMs / TICKS_PER_ELECTION_TIMEOUT);
    raft.isSurveying = false;
    if (this.#state === 'running') this.#campaignEarly(0);
  }

  /** The address that the roster has for this member, if that is not its own. */
  get #outdatedUrl(): string | undefined {
    const listed = findMember(this.#consensus.roster, this.id)?.peerUrl;
    return listed === undefined || isSameAddress(listed, this.peerUrl) ? undefined : listed;
  }

  async #correctAddress(): Promise<void> {
    const { id, peerUrl } = this;
    try {
      await this.#administration.request({ type: 'update', id, peerUrl });
    } catch (error) {
      // Only then, because a leader of an earlier release knows no claim.
      if ((error as MemberError).reason !== 'peer-url-exists') throw error;
      await this.#administration.request({ type: 'claim', id, peerUrl });
      this.#options.log(`has taken over ${peerUrl} from another member in the member list`);
    }
  }

  async #publish(): Promise<void> {
    const { hasMoved, checkMove } = this.#options;
    while (this.#state === 'running') {
      try {
        if (hasMoved) await this.#correctAddress();
        await this.#administration.request(this.#publication);
        if (checkMove && this.#outdatedUrl !== undefined) await this.#correctAddress();
        return;
      } catch {
        const untilTick = this.#ticks + 2;
        while (this.#ticks < untilTick && this.#state === 'running') await sleep(20);
      }
    }
  }

  async #close(): Promise<void> {
    if (this.#state === 'running') {
      this.#state = 'closing';
      const waitWhile = async (holds: () => boolean): Promise<void> => {
        const endMs = performance.now() + this.#electionTimeoutMs;
        while (this.#state === 'closing' && holds() && performance.now() < endMs) await sleep(2);
      };
      await waitWhile(() => this.#proposals.count + this.#barriers.count > 0 && this.leader !== 0 && this.#reachesQuorum());
      const successor = this.#consensus.leads && this.#reachesQuorum() ? this.#administration.handOver() : 0;
      await waitWhile(() => this.#peers.isConnected(successor) && this.#reachesQuorum() && (this.leader === this.id || this.leader === 0));
      if (this.#state === 'closing') this.#storage.noteCommit(this.#consensus.raft.storedCommit);
    }
    await this.#stop(false);
  }

  #stop(removed: boolean, lastWrite?: Promise<void>): Promise<void> {
    if (this.#released !== null) return this.#released;
    this.#state = 'stopped';
    clearInterval(this.#ticker);
    this.#consensus.stop();
    this.#administration.stop(removed);
    const work = [this.#applier.stop(), this.#snapshots.stop(), lastWrite];
    this.#peers.close();
    this.#released = (async () => {
      await null;
      this.#proposals.stop();
      this.#barriers.stop();
      await Promise.allSettled(work);
      await this.#storage.close();
      this.#folder.release();
    })();
    return this.#released;
  }

  #fail(cause: Error, lastWrite?: Promise<void>): void {
    if (this.#state === 'stopped') return;
    const error = describeDiskError(cause, this.#options.dir);
    const opening = this.#state === 'opening';
    if (opening) this.#openError = error;
    const stopped = this.#stop(false, lastWrite);
    if (!opening) void stopped.then(() => callSafely(this.#options.onFailure, error));
  }

  #refuseFolder(why: string): void {
    const { dir } = this.#options;
    const text = `${dir} cannot be used: ${why}; ${KEEP_FOLDER}`;
    if (this.#state !== 'stopped') this.#fail(unusableFolder(dir, text), this.#storage.markRefused(text));
  }

  #suspend(suspension: Suspension): void {
    if (this.#state === 'stopped') return;
    const { dir, log } = this.#options;
    const written = writeSuspension(this.#folder, suspension).catch((error: Error) =>
      log(`cannot record that its store has stopped, so do not start it again: ${describeDiskError(error, dir).message}`),
    );
    this.#fail(suspensionError(dir, this.clusterId.toString(16), suspension), written);
  }

  #diverged(leader: number): void {
    const { dir } = this.#options;
    const found = `${dir} has acknowledged writes that the leader, member ${leader}, lacks, because other members were put back to older copies`;
    const advice = 'keep this folder; `config backup FILE --dir` saves its writes';
    this.#fail(new LightconeError('LC_FILE', `${found}: ${advice}`, { path: dir }));
  }

  #removed(): void {
    if (this.#state === 'stopped') return;
    // The pause lets a `removeMember` of this member answer first.
    void Promise.all([this.#stop(true), sleep(50)]).then(() => callSafely(this.#options.onRemoved, undefined));
  }

  // Time and elections.

  #tick(): void {
    const { log } = this.#storage;
    this.#ticks++;
    if (this.#consensus.roster.removed.includes(this.id)) return this.#removed();
    if (performance.now() - this.#checkedAtMs >= CHECK_EVERY_MS) {
      this.#checkedAtMs = performance.now();
      void this.#checkLock();
      this.#saveProgress();
    }
    if (log.full !== this.#reportedFull)
      this.#options.log(
        log.full ? `the disk of ${this.#options.dir} is full: this member refuses writes until there is room` : 'the disk has room again',
      );
    this.#reportedFull = log.full;
    if (log.full && this.#consensus.leads) this.#administration.handOver();
    this.#peers.tick();
    this.#snapshots.tick();
    this.#checkStanding();
    if (this.#ticks % TICKS_PER_ELECTION_TIMEOUT === 0) void this.#neighbours.survey();
    if (this.#ticks <= TICKS_PER_ELECTION_TIMEOUT) this.#campaignEarly(this.#ticks >> 1);
    if (log.blocked) this.#barriers.failBeyond(this.#consensus.raft.applied, 'disk-full');
    this.#proposals.tick();
    this.#barriers.tick();
  }

  #saveProgress(): void {
    if (this.#state === 'stopped') return;
    this.#storage.noteCommit(this.#consensus.raft.storedCommit);
    this.#storage.saveProgress();
  }

  async #checkLock(): Promise<void> {
    if (this.#checksLock) return;
    this.#checksLock = true;
    if (await this.#folder.isLost()) this.#fail(this.#folder.lostError);
    this.#checksLock = false;
  }

  /** A process that thaws must not confirm reads or terms: its successor may have written and voted since. */
  readonly #holdsFolder = (): boolean => {
    try {
      if (this.#folder.isHeld) return true;
      nextTick(() => this.#fail(this.#folder.lostError));
    } catch (error) {
      nextTick(() => this.#fail(error as Error));
    }
    return false;
  };

  #reachesQuorum(): boolean {
    const voters = votersOf(this.#consensus.roster);
    return voters.filter((id) => id === this.id || this.#peers.isConnected(id)).length * 2 > voters.length;
  }

  #contactAtMs(): number {
    if (!this.#consensus.leads) return this.#leaderHeardAtMs;
    const times = votersOf(this.#consensus.roster).map((id) => (id === this.id ? performance.now() : this.#peers.heardAtMs(id)));
    return times.sort((a, b) => b - a)[times.length >> 1] as number;
  }

  #connected(): void {
    this.#checkStanding();
    this.#campaignEarly(0);
    // A read that nobody waits for makes a leader send its heartbeats now.
    if (this.#consensus.leads) this.#consensus.read(0);
    this.#proposals.resume();
    this.#barriers.retry();
  }

  /** A cluster that starts need not wait for a time-out: the reachable voter of this `rank` asks for pre-votes, which a live leader survives. */
  #campaignEarly(rank: number): void {
    const { raft, roster } = this.#consensus;
    if (this.#leaderChanges > 0 || raft.leader !== 0 || !this.#reachesQuorum()) return;
    // An election is under way.
    if (raft.role === 'candidate' || raft.term !== this.#firstTerm) return;
    const reachable = votersOf(roster).filter((id) => id === this.id || this.#peers.isConnected(id));
    if (reachable[rank] === this.id) this.#consensus.order({ type: 'campaign' });
  }

  /** A joined or copied folder may lack promises that its member made. Any voter that knows of them would have refused it. */
  #checkStanding(): void {
    const { raft, roster } = this.#consensus;
    if (raft.mayVote) return;
    const admit = (): void => {
      if (raft.mayVote || this.#state !== 'running') return;
      raft.mayVote = true;
      this.#mayLackTerm = false;
      this.#storage.markUpToDate();
    };
    if (votersOf(roster).every((id) => id === this.id || this.#peers.hasMet(id))) return admit();
    if (this.#catchingUp || raft.leader === 0) return;
    this.#catchingUp = true;
    this.barrier((error) => {
      this.#catchingUp = false;
      if (error === null) admit();
    });
  }

  #readConfirmed(round: number, index: number): void {
    this.#mayLackTerm = false;
    if (this.#holdsFolder()) this.#barriers.confirmed(round, index);
  }

  #leaderChanged(): void {
    const { leader } = this;
    if (this.#state === 'stopped') return;
    this.#proposals.resume();
    this.#barriers.retry();
    if (leader === this.#reportedLeader) return;
    this.#reportedLeader = leader;
    if (leader !== 0) this.#leaderChanges++;
    callSafely(this.#options.onLeader, leader);
  }

  // Frames.

  #sendRaftMessage(to: number, message: RaftMessage): void {
    // With its answers, a deposed leader would have a quorum again.
    if (this.#mayLackTerm && (message.type === messageTypes.appResp || message.type === messageTypes.heartbeatResp)) return;
    const mayLeave = CONFIRM_NOTHING.includes(message.type) ? undefined : this.#holdsFolder;
    if (message.type !== messageTypes.snap) this.#peers.send(to, frameKinds.raft, (w) => messageSchema.write(w, message), mayLeave);
    else if (this.#holdsFolder()) this.#snapshots.send(to, message);
  }

  #sendBatch(id: number, batch: Uint8Array): number {
    const { raft, session } = this.#consensus;
    const { leader, term } = raft;
    if (this.#state === 'stopped') return 0;
    if (leader === this.id) {
      const refusal = this.#appendBatch(term, session, id, batch);
      if (refusal !== undefined) this.#proposals.refused(id, refusal);
      return term;
    }
    const sent = this.#peers.send(leader, frameKinds.proposal, (w) => {
      w.uint(term);
      w.uint(session);
      w.uint(id);
      w.raw(batch);
    });
    return sent ? term : 0;
  }

  /** Returns one of `BATCH_REFUSALS`, or undefined if the batch was appended. */
  #appendBatch(term: number, session: number, id: number, batch: Uint8Array): MemberErrorReason | null | undefined {
    if (!this.#consensus.leads || term !== this.term) return null;
    if (this.#storage.log.full) return this.#administration.handOver() === 0 ? 'disk-full' : null;
    const code = this.#consensus.propose(session, id, batch);
    return code === null ? undefined : null;
  }

  #receive(from: number, kind: number, body: Reader): void {
    if (kind === frameKinds.raft) {
      const message = messageSchema.read(body);
      body.done();
      if (message.type === messageTypes.snap || message.type === messageTypes.prop) body.fail('a message is on the wrong connection');
      if (this.#consensus.raft.isContradictedBy(message)) return this.#diverged(from);
      this.#consensus.receive(from, message);
      if (from === this.leader) this.#leaderHeardAtMs = this.#peers.heardAtMs(from);
    } else if (kind === frameKinds.proposal) this.#receiveBatch(from, body);
    else if (kind === frameKinds.proposalRefused) {
      const [session, id, reason] = [body.uint(), body.uint(), body.uint()];
      if (session === this.#consensus.session) this.#proposals.refused(id, BATCH_REFUSALS[reason] ?? null);
    } else if (kind === frameKinds.adminRequest || kind === frameKinds.adminResponse) this.#administration.receive(from, kind, body);
    else body.fail(`${kind} is not a kind of frame`);
  }

  #receiveBatch(from: number, body: Reader): void {
    const [term, session, id] = [body.uint(), body.uint(), body.uint()];
    const batch = body.bytes.subarray(body.at);
    if (session === 0) body.fail('a batch has no session');
    checkBatch(batch);
    const refusal = this.#appendBatch(term, session, id, batch);
    if (refusal === undefined) return;
    this.#peers.send(from, frameKinds.proposalRefused, (w) => {
      for (const field of [session, id, BATCH_REFUSALS.indexOf(refusal)]) w.uint(field);
    });
  }
}

function checkedId(id: number, reason: MemberErrorReason): number {
  if (!Number.isSafeInteger(id) || id < 1) throw new MemberError(reason);
  return id;
}

function checkedUrl(url: string): string {
  if (parsePeerUrl(url) === null) throw new MemberError('bad-peer-url');
  return url;
}
