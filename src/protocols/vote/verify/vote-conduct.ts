/**
 * Checks an honest asker by its own clock. It shows only one set of answers, waits first for answers that could still
 * change the result, and ends in time. Agreement does not depend on this. An asker that breaks these rules splits
 * votes, aborts decisions that could succeed, or keeps clients waiting for ever.
 */
import { getOrCreate, InvariantViolation, type NodeId } from '../../../base/core/index.ts';
import type { WatchedWorld } from '../../../simulator/index.ts';
import { questionKey, type Verdict, type VoteConfig, type VoteMessage, type VoteNode } from '../index.ts';

type Ask = Extract<VoteMessage, { readonly type: 'ask' }>;
type Show = Extract<VoteMessage, { readonly type: 'show' }>;

interface Asked {
  readonly sinceUs: number;
  /** The set of answers that was shown. '': none was. */
  shown: string;
}

export class AskerConduct {
  readonly #world: WatchedWorld;
  readonly #asked = new Map<NodeId, Map<string, Asked>>();
  /** The question that a node should have given up, and the time at which it was first overdue. */
  readonly #overdue = new Map<NodeId, { readonly nonce: string; readonly sinceUs: number }>();

  constructor(world: WatchedWorld) {
    this.#world = world;
  }

  /** The node restarted or its clock jumped, so its earlier questions are no longer checked. */
  forget(id: NodeId): void {
    this.#asked.delete(id);
    this.#overdue.delete(id);
  }

  /**
   * Questions from before a clock jump, or from before the check began, are not checked, because their first message
   * was not seen.
   */
  asks(id: NodeId, { nonce, expiryUs }: Ask, { lifetimeUs }: VoteConfig): void {
    const sinceUs = this.#world.localNow(id);
    if (expiryUs - lifetimeUs !== sinceUs) return;
    const all = getOrCreate(this.#asked, id, () => new Map());
    // A client may ask again what was ended already: then it lives longer.
    const key = `${nonce} ${expiryUs}`;
    if (!all.has(key)) all.set(key, { sinceUs, shown: '' });
  }

  shows(id: NodeId, { nonce, expiryUs, question, answers }: Show, verdict: Verdict, config: VoteConfig): void {
    const asked = this.#asked.get(id)?.get(`${nonce} ${expiryUs}`);
    if (asked === undefined) return;
    const set = JSON.stringify(answers.map(({ voter, says }) => [voter, says]));
    if (asked.shown !== '' && asked.shown !== set)
      throw new InvariantViolation('one-set', `n${id} shows two sets of answers to ${questionKey(question)}`);
    const first = asked.shown === '';
    asked.shown = set;
    if (!first || verdict === 'go') return;
    const refused = answers.filter(({ says }) => says === 'not-ready').length;
    const needed =
      question.strategy === 'majority_ready_or_abort' ? Math.ceil((config.voters.length + config.faults + 1) / 2) : config.voters.length;
    const couldGo = config.voters.length - refused >= needed && answers.length < config.voters.length;
    const waitedUs = this.#world.localNow(id) - asked.sinceUs;
    if (couldGo && waitedUs < config.patienceUs)
      throw new InvariantViolation(
        'asker-patient',
        `n${id} lets ${question.id} abort after ${waitedUs} us, while others could still be ready`,
      );
  }

  /**
   * Checks the oldest question of a node. After a pause its timer fires at once, so only a question that is overdue
   * twice is a violation.
   */
  stepped(id: NodeId, { askings, config }: VoteNode): void {
    const [oldest] = askings.values();
    const now = this.#world.localNow(id);
    if (oldest === undefined || now - oldest.sinceUs <= config.timeoutUs + 2 * config.retryUs) {
      if (this.#overdue.size > 0) this.#overdue.delete(id);
      return;
    }
    const before = this.#overdue.get(id);
    if (before?.nonce !== oldest.nonce) this.#overdue.set(id, { nonce: oldest.nonce, sinceUs: now });
    else if (now - before.sinceUs > 3 * config.retryUs)
      throw new InvariantViolation('asker-gives-up', `n${id} has asked ${oldest.question.id} for ${now - oldest.sinceUs} us and goes on`);
  }
}
