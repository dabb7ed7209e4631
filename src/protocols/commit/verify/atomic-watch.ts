/**
 * Checks the promises of every atomic commitment protocol at each step (Bernstein, Hadzilacos, Goodman 1987, 7.3). AC1:
 * agreement. AC2: stability. AC3: commit only if all voted yes. AC4: abort only for a reason. Each protocol adds the
 * promises of its own messages.
 */
import { fail, getOrCreate, type NodeId, type Value } from '../../../base/core/index.ts';
import { type AnyNode, Invariants, type Reach, type WatchedWorld } from '../../../simulator/index.ts';
import { type CommitIndication, type CommitRecord, DecisionWatch, keyOf, Ledger, type TransactionId } from '../index.ts';

interface Begun {
  readonly atUs: number;
  readonly sites: readonly NodeId[];
}

export abstract class AtomicWatch extends Invariants {
  protected readonly reach: Reach;
  protected readonly world: WatchedWorld;
  /** True: check the protocol's own invariants. False: only record the goals that were reached. */
  protected readonly own: boolean;
  protected readonly begun = new Map<string, Begun>();
  protected readonly down = new Set<NodeId>();
  readonly #decisions = new DecisionWatch();
  readonly #disks = new Map<NodeId, Ledger>();
  readonly #voted = new Map<string, boolean>();
  readonly #refused = new Set<string>();
  readonly #remember: number;
  /** The minimum time in microseconds before a coordinator may give up. */
  readonly #patienceUs: number;
  #faultUs = -1;
  /** True after a disk was lost. The promises rely on disks, so they are no longer checked. */
  protected diskGone = false;

  constructor(reach: Reach, own: boolean, world: WatchedWorld, remember: number, patienceUs: number) {
    super();
    this.reach = reach;
    this.own = own;
    this.world = world;
    this.#remember = remember;
    this.#patienceUs = patienceUs;
  }

  /** Reads the disk of `id`, as a restart would. */
  protected onDisk(id: NodeId): Ledger {
    return getOrCreate(this.#disks, id, () => new Ledger(id, this.#remember, { commit: false, abort: false }));
  }

  override stepped(id: NodeId, _node: AnyNode): void {
    if (this.down.size > 0) this.down.delete(id);
  }

  override restarted(id: NodeId): void {
    this.down.add(id);
    this.#faultUs = this.world.now;
  }

  override diskLost(): void {
    this.diskGone = true;
  }

  override clockJumped(): void {
    this.#faultUs = Number.POSITIVE_INFINITY;
  }

  protected get watches(): boolean {
    return this.own && !this.diskGone;
  }

  /** Called when a record of the ledger is durable on `id`. */
  protected ledgerWritten(id: NodeId, record: CommitRecord): void {
    const disk = this.onDisk(id);
    if (record.type === 'snapshot') return disk.restore((record.ledger as readonly Value[])[0] as Value);
    const change = disk.apply(record);
    if (change?.what === 'refused') {
      this.reach('participant-refused');
      this.#refused.add(keyOf(change.participated.tx));
    }
    if (change?.what === 'decided') this.committed(keyOf(change.coordinated.tx), change.coordinated.state === 'committed');
    if (change?.what === 'finished') this.committed(keyOf(change.participated.tx), change.participated.state === 'committed');
  }

  protected hasVoted(site: NodeId, tx: TransactionId): boolean {
    const disk = this.onDisk(site);
    return disk.participated.get(keyOf(tx))?.voted === true || disk.forgotten(tx);
  }

  protected hasRefused(tx: string): boolean {
    return this.#refused.has(tx);
  }

  /** A decision is on a disk. */
  protected committed(tx: string, commit: boolean): void {
    if (!commit || !this.watches) return;
    const id = idOf(tx);
    const missing = this.begun.get(tx)?.sites.find((site) => !this.hasVoted(site, id));
    if (missing !== undefined) fail('validity', `transaction ${tx} is committed, but n${missing} has not voted yes`);
  }

  protected begin(tx: string, sites: readonly NodeId[], atUs = this.world.now): void {
    if (!this.begun.has(tx)) this.begun.set(tx, { atUs, sites });
  }

  override believed(id: NodeId, kind: string, value: Value): void {
    if (kind !== 'decision') return;
    const { decision } = value as { readonly decision: string };
    this.reach(decision === 'commit' ? 'committed' : 'aborted');
    if (!this.own) return;
    const broken = this.#decisions.decided(id, value);
    if (broken !== null) fail(broken.invariant, broken.message);
  }

  override indicated(id: NodeId, indication: unknown): void {
    const { tx, commit, role } = indication as CommitIndication;
    if (!this.watches) return;
    this.committed(tx, commit);
    if (!commit && role === 'coordinator') this.#aborts(id, tx);
  }

  /** An abort needs a reason: a participant refused, a node failed, or the coordinator waited for its full time-out. */
  #aborts(id: NodeId, tx: string): void {
    const begun = this.begun.get(tx);
    if (begun === undefined || this.#refused.has(tx) || this.#faultUs >= begun.atUs) return;
    const waitedUs = this.world.now - begun.atUs;
    if (waitedUs < this.#patienceUs)
      fail('abort-validity', `n${id} aborts transaction ${tx} after ${waitedUs} us, though nobody refused or failed`);
  }

  protected votes(id: NodeId, tx: TransactionId, yes: boolean): void {
    const key = `${keyOf(tx)}@${id}`;
    const before = this.#voted.get(key);
    if (yes && !this.hasVoted(id, tx)) fail('vote-durable', `n${id} votes yes on transaction ${keyOf(tx)} before that is durable`);
    if (before !== undefined && before !== yes && this.onDisk(id).inDoubt.has(keyOf(tx)))
      fail('vote-kept', `n${id} voted ${before ? 'yes' : 'no'} on transaction ${keyOf(tx)} and now the contrary`);
    if (before === undefined) this.#voted.set(key, yes);
  }

  /** A node that announces a decision has it on its own disk. */
  protected tells(id: NodeId, tx: TransactionId, commit: boolean): void {
    const disk = this.onDisk(id);
    const states = [disk.coordinated.get(keyOf(tx))?.state, disk.participated.get(keyOf(tx))?.state];
    if (states.includes(commit ? 'committed' : 'aborted')) return;
    fail('decision-durable', `n${id} tells ${commit ? 'commit' : 'abort'} of transaction ${keyOf(tx)} before that is durable`);
  }
}

export function idOf(tx: string): TransactionId {
  const [coordinator, number] = tx.split('.').map(Number) as [number, number];
  return { coordinator, number };
}
