/**
 * A member's dealings with machines that are not connected to it as peers: it answers their questions, looks for members that have
 * moved, and finds other stores at the addresses of its own.
 */
import { clearTimeout, performance, setTimeout } from '../../../base/node/real-time.ts';
import { type Ancestry, adviseOnConflict, descendsFrom, findStopReason, includesAddress, type StoreProfile } from './ancestry.ts';
import { MemberError, type MemberOptions } from './contract.ts';
import { type FolderReport, noAnswer, type PeerAnswer, profileOf, type Question, STATUS } from './inquiry.ts';
import type { Member } from './member.ts';
import type { Peers } from './peers.ts';
import { isSameAddress } from './roster.ts';
import { findSuspension, type Suspension } from './suspension.ts';

/** Another store is reported for this many election timeouts after it was last seen. */
const CONFLICT_TIMEOUTS = 3;
/** A question must fit into the first frame of a connection. An answer has all restores. */
const INTRODUCED_RESTORES = 32;

export interface NeighboursOptions extends Pick<MemberOptions<unknown>, 'founding' | 'neighbourUrls' | 'abandoned' | 'log'> {
  readonly member: Pick<Member<unknown>, 'id' | 'clusterId' | 'peerUrl' | 'leader' | 'members' | 'barrier' | 'addMember' | 'removeMember'>;
  readonly peers: Peers;
  readonly electionTimeoutMs: number;
  isRunning(id: number): boolean;
  ancestry(): Ancestry;
  suspend(suspension: Suspension): void;
}

export class Neighbours {
  /** A member of another store was met, for which this store would stop if that store had a leader. */
  awaitsRival = false;
  readonly #options: NeighboursOptions;
  readonly #clusterId: string;
  /** The addresses whose answer is awaited. */
  readonly #asking = new Set<string>();
  /** By the address at which another store was seen. */
  readonly #conflicts = new Map<string, { readonly text: string; readonly untilMs: number }>();

  constructor(options: NeighboursOptions) {
    this.#options = options;
    this.#clusterId = options.member.clusterId.toString(16);
  }

  /** One sentence for each machine that holds another store, with what to do. */
  get conflicts(): string[] {
    for (const [url, { untilMs }] of this.#conflicts) if (untilMs < performance.now()) this.#conflicts.delete(url);
    return Array.from(this.#conflicts.values(), ({ text }) => text);
  }

  /** It never rejects. */
  async answer(question: Question): Promise<PeerAnswer> {
    const { member, isRunning } = this.#options;
    const { introduction } = question;
    if (introduction !== undefined) {
      const { to, folder } = introduction;
      const news = isSameAddress(to, member.peerUrl) ? { folder } : { misdirectedTo: folder.store };
      void this.#meet(folder.peerUrl, { ...noAnswer('asks'), ...news });
    }
    if (question.type === 'status') return this.#status(await this.#hasQuorum());
    if (question.clusterId !== this.#clusterId) return noAnswer('belongs to another store now');
    try {
      if (question.type === 'remove') {
        if (isRunning(question.id)) return noAnswer(`still hears from member ${question.id}, which has this address`);
        await member.removeMember(question.id);
      }
      const peerUrl = question.type === 'add' ? question.peerUrl : question.replacementUrl;
      if (peerUrl === undefined) return this.#status(true);
      const { id } = await member.addMember({ peerUrl, learner: true });
      return member.members.some((other) => other.id === id) ? this.#status(true) : noAnswer('is behind its leader');
    } catch (error) {
      return noAnswer(`cannot change the members now (${error instanceof MemberError ? error.message : error})`);
    }
  }

  /** A member of another store has dialled this member. A member of an earlier release stops only when it is told that it was removed. */
  calledBy(answer: PeerAnswer): 'refuse' | 'dismiss' {
    // Stale DNS can lead the members of any store here.
    if (answer.type !== 'member' || !includesAddress(profileOf(answer).memberUrls, this.#options.member.peerUrl)) return 'refuse';
    void this.#meet(answer.peerUrl, answer);
    const own = this.#profile;
    const reason = answer.folder === undefined ? findStopReason(profileOf(answer), own) : undefined;
    // Such a member renames its folder if this store lists its address, and doubt does not justify that.
    const keepsFolder = !includesAddress(own.memberUrls, answer.peerUrl);
    return reason === 'successor' || (reason !== undefined && keepsFolder) ? 'dismiss' : 'refuse';
  }

  /** Asks at every address where a member is expected and none is connected. Without a leader, the roster may be outdated, so it asks at all. */
  async survey(): Promise<void> {
    const { member, peers, neighbourUrls = [] } = this.#options;
    const others = member.members.filter(({ id }) => id !== member.id);
    const connected = member.leader === 0 ? [] : others.filter(({ id }) => peers.isConnected(id));
    const skipped = new Set([member.peerUrl, ...this.#asking, ...connected.map(({ peerUrl }) => peerUrl)]);
    const expected = new Set([...neighbourUrls, ...others.map(({ peerUrl }) => peerUrl)]);
    await Promise.all([...expected].filter((url) => !skipped.has(url)).map((url) => this.#visit(url)));
  }

  async #visit(url: string): Promise<void> {
    const { member, peers, electionTimeoutMs } = this.#options;
    const own = this.#profile;
    const folder = this.#report({ ...own, restores: own.restores?.slice(-INTRODUCED_RESTORES) ?? null });
    this.#asking.add(url);
    const answer = await peers.ask(url, { ...STATUS, introduction: { to: url, folder } }, 2 * electionTimeoutMs);
    this.#asking.delete(url);
    if (member.leader === 0 && answer.type === 'member' && answer.clusterId === this.#clusterId) peers.suggestAddress(answer.id, url);
    await this.#meet(url, answer);
  }

  async #meet(url: string, answer: PeerAnswer): Promise<void> {
    const { suspend } = this.#options;
    const own = this.#profile;
    let suspension = findSuspension(own, answer);
    // A member that is catching up knows neither the data nor the ancestry of its store.
    if (suspension !== undefined && suspension.reason !== 'successor' && own.isBlank && own.isServing)
      suspension = (await this.#hasQuorum()) ? findSuspension(this.#profile, answer) : undefined;
    const other = profileOf(answer);
    if (answer.type === 'member' && findStopReason(own, { ...profileOf(answer), isServing: true })) this.awaitsRival = true;
    if (suspension !== undefined) suspend(suspension);
    else if (other !== undefined && other.id !== own.id) this.#noteConflict(url, other);
    else this.#conflicts.delete(url);
  }

  #noteConflict(url: string, other: StoreProfile): void {
    const { electionTimeoutMs, log } = this.#options;
    const ownId = this.#clusterId;
    const text = descendsFrom(this.#profile, other.id)
      ? `${url} holds store ${other.id}, which this store has replaced: it joins this store if it runs this release with the same --peers`
      : `${url} holds ${other.isBlank ? 'the blank ' : ''}store ${other.id}, and this member store ${ownId}: ${adviseOnConflict(other.id, ownId)}`;
    if (!this.conflicts.includes(text)) log(text);
    this.#conflicts.set(url, { text, untilMs: performance.now() + CONFLICT_TIMEOUTS * electionTimeoutMs });
  }

  get #profile(): StoreProfile {
    const { member, ancestry, founding, abandoned = [] } = this.#options;
    const { members } = member;
    const isServing = member.leader !== 0 || members.every(({ id, learner }) => id === member.id || learner);
    const foundedAt = founding?.clusterId === this.#clusterId ? Number(founding.revision) : 0;
    return { ...ancestry(), id: this.#clusterId, memberUrls: members.map(({ peerUrl }) => peerUrl), isServing, foundedAt, abandoned };
  }

  #report(store: StoreProfile): FolderReport {
    return { peerUrl: this.#options.member.peerUrl, store, stoppedFor: null };
  }

  #status(hasQuorum: boolean): PeerAnswer {
    const { member, founding } = this.#options;
    const clusterId = this.#clusterId;
    return {
      type: 'member',
      peerUrl: member.peerUrl,
      clusterId,
      id: member.id,
      members: member.members,
      hasQuorum,
      founding: founding?.clusterId === clusterId ? founding : null,
      folder: this.#report(this.#profile),
    };
  }

  async #hasQuorum(): Promise<boolean> {
    const { member, electionTimeoutMs } = this.#options;
    if (member.leader === 0) return false;
    return await new Promise((resolve) => {
      const timer = setTimeout(resolve, electionTimeoutMs, false);
      member.barrier((error) => {
        clearTimeout(timer);
        resolve(error === null);
      });
    });
  }
}
