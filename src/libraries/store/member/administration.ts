/**
 * Membership changes and leadership transfers. Any member takes a request and passes it to the leader, which checks it against its
 * roster and proposes it. A request is repeated only after a refusal, so it never takes effect twice.
 */

import { type Reader, schema, type Value } from '../../../base/core/index.ts';
import { performance, setTimeout } from '../../../base/node/real-time.ts';
import { refuseChange } from './change-rules.ts';
import { frameKinds } from './connection.ts';
import type { Consensus } from './consensus.ts';
import { isMemberErrorReason, MemberError, type MemberErrorReason } from './contract.ts';
import type { Peers } from './peers.ts';
import { findMember, nextMemberId, publicationFields, type RosterChange, raftChangeOf, votersOf } from './roster.ts';

/** The leader chooses the id of an added member. */
export type AdminRequest =
  | RosterChange
  | { readonly type: 'move-leader'; readonly id: number }
  /** An `update` by the member that listens at the address, which goes ahead although another is still listed there. */
  | { readonly type: 'claim'; readonly id: number; readonly peerUrl: string };

const { uint, text, bool, struct } = schema;
const requestSchema = schema.union<AdminRequest>({
  add: struct({ id: uint, peerUrl: text, learner: bool }),
  promote: struct({ id: uint }),
  remove: struct({ id: uint }),
  update: struct({ id: uint, peerUrl: text }),
  publish: struct(publicationFields),
  'move-leader': struct({ id: uint }),
  claim: struct({ id: uint, peerUrl: text }),
});

interface Outcome {
  readonly reason: MemberErrorReason | null;
  /** The member that it concerns. */
  readonly id: number;
  /** The change is in force from this index on. */
  readonly index: number;
}

const failure = (reason: MemberErrorReason): Outcome => ({ reason, id: 0, index: 0 });
const PASSING_REASONS: readonly (MemberErrorReason | null)[] = ['no-leader', 'not-leader', 'change-pending'];
const POLL_MS = 10;
/** A learner may lack this many entries, or a tenth of all, and still be promoted. */
const CAUGHT_UP_ENTRIES = 16;

export interface AdministrationOptions {
  readonly consensus: Consensus;
  readonly peers: Peers;
  readonly electionTimeoutMs: number;
  readonly requestTimeoutMs: number;
  isDiskFull(): boolean;
}

export class Administration {
  readonly #options: AdministrationOptions;
  readonly #outcomes = new Map<number, Outcome | null>();
  #lastId = 0;
  #changing = false;
  #stopped = false;
  #removed = false;

  constructor(options: AdministrationOptions) {
    this.#options = options;
  }

  stop(removed: boolean): void {
    this.#stopped = true;
    this.#removed = removed;
  }

  /** Resolves with the id of the member concerned, once this member has seen the change. @throws MemberError */
  async request(request: AdminRequest): Promise<number> {
    const { consensus, requestTimeoutMs } = this.#options;
    const deadlineMs = performance.now() + requestTimeoutMs;
    let outcome = await this.#askLeader(request, deadlineMs);
    while (PASSING_REASONS.includes(outcome.reason) && performance.now() < deadlineMs) {
      await pause();
      outcome = await this.#askLeader(request, deadlineMs);
    }
    if (outcome.reason !== null) throw new MemberError(outcome.reason === 'not-leader' ? 'no-leader' : outcome.reason);
    const { id, index } = outcome;
    await this.#until(() => (request.type === 'move-leader' ? consensus.raft.leader === id : consensus.raft.applied >= index), deadlineMs);
    return id;
  }

  receive(from: number, kind: number, body: Reader): void {
    const number = body.uint();
    if (kind === frameKinds.adminResponse) {
      const reason = body.text();
      if (reason !== '' && !isMemberErrorReason(reason)) body.fail('the reason of a refusal is unknown');
      const outcome = { reason: reason === '' ? null : (reason as MemberErrorReason), id: body.uint(), index: body.uint() };
      if (body.uint() === this.#options.consensus.session && this.#outcomes.has(number)) this.#outcomes.set(number, outcome);
      return;
    }
    const session = body.uint();
    this.#carryOut(requestSchema.read(body), ({ reason, id, index }) => {
      this.#options.peers.send(from, frameKinds.adminResponse, (w) => {
        w.uint(number);
        w.text(reason ?? '');
        for (const field of [id, index, session]) w.uint(field);
      });
    });
  }

  /** Starts a transfer to the running voter with the longest log and room on its disk. Returns its id, or 0 if there is none. */
  handOver(): number {
    const { consensus, peers } = this.#options;
    const { raft } = consensus;
    if (raft.transferee !== 0) return raft.transferee;
    const match = (id: number): number => raft.progress(id)?.match ?? 0;
    const [to = 0] = votersOf(consensus.roster)
      .filter((id) => id !== raft.id && this.isRunning(id) && !peers.hasFullDisk(id))
      .sort((a, b) => match(b) - match(a));
    if (to !== 0) consensus.order({ type: 'transfer-leadership', to });
    return to;
  }

  async #until(holds: () => boolean, deadlineMs: number): Promise<void> {
    while (!holds() && !this.#stopped && performance.now() < deadlineMs) await pause();
  }

  async #askLeader(request: AdminRequest, deadlineMs: number): Promise<Outcome> {
    const { consensus, peers } = this.#options;
    const { raft } = consensus;
    const { leader, term } = raft;
    if (this.#stopped) return failure('stopped');
    const number = ++this.#lastId;
    const sent =
      consensus.leads ||
      peers.send(leader, frameKinds.adminRequest, (w) => {
        w.uint(number);
        w.uint(consensus.session);
        requestSchema.write(w, request);
      });
    if (!sent) return failure('no-leader');
    this.#outcomes.set(number, null);
    if (consensus.leads) this.#carryOut(request, (outcome) => this.#outcomes.has(number) && this.#outcomes.set(number, outcome));
    const hasNewLeader = (): boolean => raft.term !== term && raft.leader !== 0;
    // A leader that hands over still answers, unless it has failed.
    await this.#until(() => this.#outcomes.get(number) !== null || hasNewLeader(), deadlineMs);
    await this.#until(
      () => this.#outcomes.get(number) !== null || !peers.isConnected(leader),
      Math.min(deadlineMs, performance.now() + 200),
    );
    const outcome = this.#outcomes.get(number);
    this.#outcomes.delete(number);
    const { type, id } = request;
    const isDone = type === 'move-leader' ? raft.leader === id : type === 'remove' && id === raft.id && this.#removed;
    if (isDone) return { reason: null, id, index: 0 };
    return outcome ?? failure(performance.now() < deadlineMs ? 'leader-changed' : 'timeout');
  }

  isRunning(id: number): boolean {
    const { consensus, peers, electionTimeoutMs } = this.#options;
    return id === consensus.raft.id || (peers.isConnected(id) && performance.now() - peers.heardAtMs(id) < 2 * electionTimeoutMs);
  }

  #isCaughtUp(id: number): boolean {
    const { raft } = this.#options.consensus;
    const match = raft.progress(id)?.match ?? 0;
    return match > 0 && raft.commit - match <= Math.max(CAUGHT_UP_ENTRIES, raft.commit / 10);
  }

  #carryOut(request: AdminRequest, done: (outcome: Outcome) => void): void {
    const { consensus } = this.#options;
    const { raft, roster } = consensus;
    if (!consensus.leads || raft.transferee !== 0) return done(failure('not-leader'));
    // Until its first entry is applied, the roster of a new leader may lack a change.
    if (this.#changing || raft.log.term(raft.applied) !== raft.term) return done(failure('change-pending'));
    if (request.type === 'move-leader') return this.#moveLeader(request.id, done);
    const asked: RosterChange = request.type === 'claim' ? { ...request, type: 'update' } : request;
    const change = asked.type === 'add' ? { ...asked, id: nextMemberId(roster) } : asked;
    const reason = refuseChange(change, { roster, isRunning: (id) => this.isRunning(id), isCaughtUp: (id) => this.#isCaughtUp(id) });
    if (reason !== null && !(request.type === 'claim' && reason === 'peer-url-exists')) return done(failure(reason));
    // The next leader removes this one, so the cluster is never without a leader.
    if (change.type === 'remove' && change.id === raft.id) return done(failure(this.handOver() === 0 ? 'disk-full' : 'not-leader'));
    if (this.#options.isDiskFull()) return done(failure(this.handOver() === 0 ? 'disk-full' : 'not-leader'));
    this.#changing = true;
    consensus.order({ type: 'change-membership', changes: [{ ...raftChangeOf(change) }], context: change as Value }, ({ outcome }) => {
      this.#changing = false;
      if (outcome === 'ok') done({ reason: null, id: change.id, index: raft.applied });
      else done(failure(outcome === 'fail' ? 'change-pending' : 'leader-changed'));
    });
  }

  #moveLeader(to: number, done: (outcome: Outcome) => void): void {
    const { consensus } = this.#options;
    if (findMember(consensus.roster, to)?.learner !== false) return done(failure('bad-transferee'));
    consensus.order({ type: 'transfer-leadership', to }, ({ outcome }) => {
      if (outcome === 'ok') done({ reason: null, id: to, index: 0 });
      else done(failure(outcome === 'fail' ? 'change-pending' : 'timeout'));
    });
  }
}

const pause = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, POLL_MS));
