/**
 * Checks the promises of three-phase commit besides atomicity. Phase two begins only after all have voted yes.
 * Acknowledged records are on the disk. No site commits while a site that never failed is still uncertain (Skeen's
 * condition: no committable state next to a non-committable one).
 */
import { fail, getOrCreate, type NodeId } from '../../../base/core/index.ts';
import { keyOf, type ThreePhaseMessage, type ThreePhaseRecord, type TransactionId } from '../index.ts';
import { AtomicWatch } from './atomic-watch.ts';

export class ThreePhaseWatch extends AtomicWatch {
  /** By transaction: the sites that are prepared and have not failed since, and those that are precommitted. */
  readonly #operational = new Map<string, Set<NodeId>>();
  readonly #precommitted = new Map<string, Set<NodeId>>();
  /** Transactions during which a site was down. Recovering sites may decide them only together. */
  readonly #decided = new Set<string>();

  override restarted(id: NodeId): void {
    super.restarted(id);
    for (const sites of this.#operational.values()) sites.delete(id);
  }

  override written(id: NodeId, written: unknown): void {
    const record = written as ThreePhaseRecord;
    if (record.type === 'precommitted') {
      getOrCreate(this.#precommitted, keyOf(record.tx), () => new Set()).add(id);
      return;
    }
    if (record.type === 'prepared') getOrCreate(this.#operational, keyOf(record.tx), () => new Set()).add(id);
    this.ledgerWritten(id, record);
    if ((record.type === 'finished' || record.type === 'decided') && record.commit) this.#commits(id, record.tx);
    if (record.type === 'finished') this.#operational.get(keyOf(record.tx))?.delete(id);
  }

  #commits(id: NodeId, tx: TransactionId): void {
    const key = keyOf(tx);
    if (this.#decided.has(key) || !this.watches) return;
    this.#decided.add(key);
    const uncertain = [...(this.#operational.get(key) ?? [])].find(
      (site) => site !== id && this.#precommitted.get(key)?.has(site) !== true,
    );
    if (uncertain !== undefined && this.onDisk(uncertain).inDoubt.has(key))
      fail('committable', `n${id} commits transaction ${key} while n${uncertain}, which never failed, is uncertain and may abort`);
  }

  override sent(from: NodeId, _to: NodeId, sent: unknown): void {
    const message = sent as ThreePhaseMessage;
    const { tx } = message;
    const key = keyOf(tx);
    if (message.type === 'prepare') this.begin(key, message.sites);
    if (message.type === 'inquire') this.reach(this.down.has(tx.coordinator) ? 'in-doubt-without-coordinator' : 'in-doubt');
    if (message.type === 'precommit' && from !== tx.coordinator) this.reach('precommit-by-backup');
    if (message.type === 'decision' && from !== tx.coordinator) this.reach('decided-by-participant');
    if (message.type === 'state' && message.recovered) this.reach('asked-while-recovering');
    if (!this.watches) return;
    if (message.type === 'vote') this.votes(from, tx, message.yes);
    else if (message.type === 'decision') this.tells(from, tx, message.commit);
    else if (message.type === 'precommit') this.#precommits(from, tx);
    else if (message.type === 'ack' && this.#precommitted.get(key)?.has(from) !== true)
      fail('ack-durable', `n${from} acknowledges phase two of transaction ${key} before that is durable`);
    else if (message.type === 'state' && message.state === 'precommitted' && this.#precommitted.get(key)?.has(from) !== true)
      fail('state-durable', `n${from} says that transaction ${key} is precommitted before that is durable`);
  }

  #precommits(id: NodeId, tx: TransactionId): void {
    const missing = this.begun.get(keyOf(tx))?.sites.find((site) => !this.hasVoted(site, tx));
    if (missing !== undefined)
      fail('precommit-validity', `n${id} begins phase two of transaction ${keyOf(tx)}, but n${missing} has not voted yes`);
  }
}
