/**
 * A site's durable knowledge of transactions. It depends only on the site's records, so it is equal on every replica of
 * a group and after every replay. The first record about a matter counts, and later ones change nothing. The ledger
 * makes no decisions.
 */
import { equalValues, type Value, type Writer } from '../../base/core/index.ts';
import { type CommitRecord, keyOf, type Part, type Site, type TransactionId, type Write } from './transaction.ts';

/** A transaction as its coordinator knows it. */
export interface Coordinated {
  readonly tx: TransactionId;
  readonly session: number;
  readonly id: number;
  /** The parts of the transaction. Empty after the decision and after a restart, when only the sites matter. */
  readonly parts: readonly Part[];
  /** The participants. After the decision, only the sites that write, because they need to know it. */
  readonly sites: readonly Site[];
  readonly state: 'voting' | 'committed' | 'aborted';
  /** The transaction may be forgotten. Every site that still asks gets the right answer from the presumption. */
  readonly ended: boolean;
  /** The beginning of the transaction is on the log (presumed commit). */
  readonly collected: boolean;
}

/** A transaction as a participant knows it. */
export interface Participated {
  readonly tx: TransactionId;
  readonly sites: readonly Site[];
  /** The writes for which the participant holds locks. Empty unless it is prepared. */
  readonly writes: readonly Write[];
  readonly state: 'prepared' | 'committed' | 'aborted';
  /** The participant was prepared once. False: it refused. */
  readonly voted: boolean;
}

/** What a record changed. Null: nothing. */
export type Change =
  | { readonly what: 'begun' | 'collected' | 'decided' | 'ended'; readonly coordinated: Coordinated }
  | { readonly what: 'prepared' | 'refused' | 'finished'; readonly participated: Participated }
  | { readonly what: 'session'; readonly id: number; readonly session: number }
  | null;

/** Numbers that one life of a coordinator can give. */
const LIFE = 2 ** 20;

const begun = { state: 'voting', ended: false, collected: false } as const;

const ascending = (a: TransactionId, b: TransactionId): number => a.coordinator - b.coordinator || a.number - b.number;

/** The decisions that participants must acknowledge before the coordinator may forget them. */
export interface Acknowledged {
  readonly commit: boolean;
  readonly abort: boolean;
}

export class Ledger {
  readonly site: Site;
  readonly acknowledged: Acknowledged;
  /**
   * The number of decided transactions that the site remembers in each role. Older ones are forgotten, and their numbers
   * are refused.
   */
  readonly remember: number;
  /** The newest number given to a transaction or session of this site. */
  number = 0;
  /**
   * Where this life's numbers begin (sites with lives only). What older sessions asked and was not committed was aborted,
   * or never came. Not encoded: it follows from `number`, up to 2^20 transactions in a life.
   */
  #born = 0;
  /** Newest session that was forgotten to make room. */
  #evicted = 0;
  coordinated = new Map<string, Coordinated>();
  participated = new Map<string, Participated>();
  /** The keys of coordinated transactions that have not ended and still need work. Not encoded: it follows from them. */
  open = new Set<string>();
  /**
   * The keys of transactions that are prepared here. They hold locks until the site learns the decision. Not encoded: it
   * follows from them.
   */
  inDoubt = new Set<string>();
  /** The values that committed transactions wrote here. */
  data = new Map<string, Value>();
  /** The newest transaction of each session. */
  sessions = new Map<number, { readonly id: number; readonly key: string }>();
  /** For each coordinator, the number up to which its transactions are settled here. Later messages about them change nothing. */
  settled = new Map<Site, number>();

  constructor(site: Site, remember: number, acknowledged: Acknowledged = { commit: true, abort: false }) {
    this.site = site;
    this.remember = remember;
    this.acknowledged = acknowledged;
  }

  apply(record: CommitRecord): Change {
    switch (record.type) {
      case 'life':
        this.number = (Math.floor(this.number / LIFE) + 1) * LIFE;
        this.#born = this.number;
        return null;
      case 'session':
        this.number += 1;
        return { what: 'session', id: record.id, session: this.number };
      case 'begin':
        return this.#begin(record.session, record.id, record.parts);
      case 'collecting':
        return this.#collect(record);
      case 'decided':
        return this.#decide(record);
      case 'ended':
        return this.#end(record.tx);
      case 'prepared':
        return this.#prepare(record);
      case 'finished':
        return this.#finish(record.tx, record.commit);
      case 'snapshot':
        this.restore(record.ledger);
        return null;
    }
  }

  /** The transaction that already belongs to this request, if there is one. */
  known(session: number, id: number): Coordinated | null {
    const newest = this.sessions.get(session);
    if (session === 0 || newest === undefined || newest.id !== id) return null;
    return this.coordinated.get(newest.key) ?? null;
  }

  /**
   * Returns true if this site can no longer tell the outcome of a request. A newer request of its session has overtaken
   * it, or its transaction, its session or the coordinator's run is over and forgotten. If the site began the request
   * again, it might be carried out twice, or after it had been reported as failed.
   */
  late(session: number, id: number): boolean {
    if (session === 0) return false;
    const newest = this.sessions.get(session);
    if (newest !== undefined && id < newest.id) return true;
    if (newest?.id === id) return !this.coordinated.has(newest.key);
    return session <= this.#born || (newest === undefined && session <= this.#evicted);
  }

  /** Returns whether another prepared transaction holds one of these keys. */
  locked(writes: readonly Write[], except: string): boolean {
    for (const key of this.inDoubt) {
      if (key === except) continue;
      const { writes: held } = this.participated.get(key) as Participated;
      if (held.some((mine) => writes.some((theirs) => theirs.key === mine.key))) return true;
    }
    return false;
  }

  /** Returns whether the transaction is over here and its outcome is forgotten. */
  forgotten(tx: TransactionId): boolean {
    return !this.participated.has(keyOf(tx)) && tx.number <= (this.settled.get(tx.coordinator) ?? 0);
  }

  #begin(session: number, id: number, parts: readonly Part[]): Change {
    if (this.known(session, id) !== null || this.late(session, id)) return null;
    this.number += 1;
    const tx = { coordinator: this.site, number: this.number };
    const coordinated: Coordinated = { tx, session, id, parts, sites: parts.map(({ site }) => site), ...begun };
    this.#coordinate(coordinated);
    return { what: 'begun', coordinated };
  }

  #coordinate(coordinated: Coordinated): void {
    const key = keyOf(coordinated.tx);
    this.coordinated.set(key, coordinated);
    const { session, id, ended } = coordinated;
    if (ended) this.open.delete(key);
    else this.open.add(key);
    if (session !== 0 && id >= (this.sessions.get(session)?.id ?? 0)) this.sessions.set(session, { id, key });
    if (this.sessions.size > this.remember) {
      const oldest = this.sessions.keys().next().value as number;
      this.sessions.delete(oldest);
      this.#evicted = Math.max(this.#evicted, oldest);
    }
  }

  #collect({ tx, sites, session, id }: CommitRecord & { readonly type: 'collecting' }): Change {
    const known = this.coordinated.get(keyOf(tx));
    if (known !== undefined && known.state !== 'voting') return null;
    this.number = Math.max(this.number, tx.number);
    const coordinated: Coordinated = { tx, session, id, parts: [], sites, ...begun, ...known, collected: true };
    this.#coordinate(coordinated);
    return { what: 'collected', coordinated };
  }

  #decide(record: CommitRecord & { readonly type: 'decided' }): Change {
    const { tx, commit, sites, session, id } = record;
    const known = this.coordinated.get(keyOf(tx));
    if (known !== undefined && known.state !== 'voting') return null;
    this.number = Math.max(this.number, tx.number);
    const ended = sites.length === 0 || !(commit ? this.acknowledged.commit : this.acknowledged.abort);
    const collected = known?.collected ?? false;
    const coordinated: Coordinated = { tx, session, id, parts: [], sites, state: commit ? 'committed' : 'aborted', ended, collected };
    this.#coordinate(coordinated);
    this.#forgetCoordinated();
    return { what: 'decided', coordinated };
  }

  #end(tx: TransactionId): Change {
    const known = this.coordinated.get(keyOf(tx));
    if (known === undefined || known.state === 'voting' || known.ended) return null;
    const coordinated: Coordinated = { ...known, ended: true };
    this.#coordinate(coordinated);
    this.#forgetCoordinated();
    return { what: 'ended', coordinated };
  }

  /** Ended ones may go, oldest first. */
  #forgetCoordinated(): void {
    if (this.coordinated.size <= this.remember) return;
    for (const [key, { ended }] of this.coordinated) {
      if (!ended) continue;
      this.coordinated.delete(key);
      if (this.coordinated.size <= this.remember) return;
    }
  }

  /** Returns whether every write finds the value that it expects. */
  asExpected(writes: readonly Write[]): boolean {
    return writes.every(
      ({ key, expected }) => expected.length === 0 || expected.some((one) => equalValues(one, this.data.get(key) ?? null)),
    );
  }

  /** A record for keys that another prepared transaction took first, or has changed since, is a refusal. */
  #prepare(record: CommitRecord & { readonly type: 'prepared' }): Change {
    const { tx, sites, writes } = record;
    const key = keyOf(tx);
    if (this.participated.has(key) || this.forgotten(tx)) return null;
    if (this.locked(writes, key) || !this.asExpected(writes)) return this.#refuse(tx, sites);
    const participated: Participated = { tx, sites, writes, state: 'prepared', voted: true };
    this.participated.set(key, participated);
    this.inDoubt.add(key);
    this.#forgetParticipated();
    return { what: 'prepared', participated };
  }

  #refuse(tx: TransactionId, sites: readonly Site[]): Change {
    const participated: Participated = { tx, sites, writes: [], state: 'aborted', voted: false };
    this.participated.set(keyOf(tx), participated);
    this.#forgetParticipated();
    return { what: 'refused', participated };
  }

  #finish(tx: TransactionId, commit: boolean): Change {
    const known = this.participated.get(keyOf(tx));
    if (known === undefined) return commit || this.forgotten(tx) ? null : this.#refuse(tx, []);
    if (known.state !== 'prepared') return null;
    if (commit) for (const { key, value } of known.writes) this.data.set(key, value);
    const participated: Participated = { ...known, writes: [], state: commit ? 'committed' : 'aborted' };
    this.participated.set(keyOf(tx), participated);
    this.inDoubt.delete(keyOf(tx));
    return { what: 'finished', participated };
  }

  /**
   * Only with records that are forced: what was said on the strength of having forgotten must hold after a crash, and one
   * that loses a lazy record must not bring back what that record had pushed out.
   */
  #forgetParticipated(): void {
    if (this.participated.size <= this.remember) return;
    for (const [key, { state, tx }] of this.participated) {
      if (state === 'prepared') continue;
      this.participated.delete(key);
      this.settled.set(tx.coordinator, Math.max(this.settled.get(tx.coordinator) ?? 0, tx.number));
      return;
    }
  }

  /**
   * The whole ledger as a value. Without `voting`, transactions that are still being voted on are left out, unless their
   * beginning is on the log.
   */
  snapshot(voting = true): Value {
    // Without its parts nobody can be asked again: an abort that was told and not written down stays one.
    const coordinated = [...this.coordinated.values()]
      .filter((one) => voting || one.state !== 'voting' || one.collected)
      .map((one) => (voting || one.state !== 'voting' ? one : { ...one, parts: [] }));
    const kept = new Set(coordinated.map(({ tx }) => keyOf(tx)));
    return [
      this.number,
      coordinated as unknown as Value,
      [...this.participated.values()] as unknown as Value,
      [...this.data].sort((a, b) => (a[0] < b[0] ? -1 : 1)),
      [...this.sessions]
        .filter(([, { key }]) => kept.has(key) || !this.coordinated.has(key))
        .map(([session, { id, key }]) => [session, id, key]),
      [...this.settled].sort((a, b) => a[0] - b[0]),
      this.#evicted,
    ];
  }

  restore(snapshot: Value): void {
    const [number, coordinated, participated, data, sessions, settled, evicted] = snapshot as unknown as [
      number,
      readonly Coordinated[],
      readonly Participated[],
      readonly (readonly [string, Value])[],
      readonly (readonly [number, number, string])[],
      readonly (readonly [number, number])[],
      number,
    ];
    this.number = number;
    this.#evicted = evicted;
    this.coordinated = new Map(coordinated.map((each) => [keyOf(each.tx), each]));
    this.participated = new Map(participated.map((each) => [keyOf(each.tx), each]));
    this.data = new Map(data);
    this.sessions = new Map(sessions.map(([session, id, key]) => [session, { id, key }]));
    this.settled = new Map(settled);
    this.open = new Set(coordinated.filter(({ ended }) => !ended).map(({ tx }) => keyOf(tx)));
    this.inDoubt = new Set(participated.filter(({ state }) => state === 'prepared').map(({ tx }) => keyOf(tx)));
  }

  /** The coordinated transactions that still need work, ascending. */
  pending(): Coordinated[] {
    return [...this.open].map((key) => this.coordinated.get(key) as Coordinated).sort((a, b) => ascending(a.tx, b.tx));
  }

  /** The transactions that are prepared here, ascending. */
  doubted(): Participated[] {
    return [...this.inDoubt].map((key) => this.participated.get(key) as Participated).sort((a, b) => ascending(a.tx, b.tx));
  }

  clone(): Ledger {
    const copy = new Ledger(this.site, this.remember, this.acknowledged);
    copy.number = this.number;
    copy.#born = this.#born;
    copy.#evicted = this.#evicted;
    copy.coordinated = new Map(this.coordinated);
    copy.participated = new Map(this.participated);
    copy.open = new Set(this.open);
    copy.inDoubt = new Set(this.inDoubt);
    copy.data = new Map(this.data);
    copy.sessions = new Map(this.sessions);
    copy.settled = new Map(this.settled);
    return copy;
  }

  encode(w: Writer): void {
    w.value(this.snapshot());
  }
}
