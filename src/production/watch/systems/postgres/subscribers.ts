/**
 * Tells logical subscribers from the cluster itself. A server is one if another configured server has the slot of one of its
 * subscriptions. It stays one while it has that subscription, so that it is not taken for the primary when its publisher is down.
 */
import type { Link } from '../../polling/view.ts';
import type { Reporter } from './links.ts';
import { isUnread, type Status } from './status.ts';

interface Subscribed {
  readonly publisher: string;
  readonly slots: readonly (string | null)[];
}

/** Whether a refusal hides the subscription that would explain why two servers belong to different clusters. */
function maySubscribe(own: Status, other: Status): boolean {
  if (own.isStandby || other.isStandby || own.cluster === other.cluster) return false;
  if (isUnread(other, 'slots')) return own.subscriptions.length > 0 || isUnread(own, 'subscriptions');
  return other.logicalSlots.length > 0 && isUnread(own, 'subscriptions');
}

const UNSEEN = 'may be a logical subscriber, but subscriptions or slots cannot be read';

export class Subscribers {
  readonly #known = new Map<string, Subscribed>();

  /** The link of each subscriber to its publisher, by `node`. The physical standbys of a subscriber have null. */
  among(reporters: readonly Reporter[]): ReadonlyMap<string, Link | null> {
    const links = new Map<string, Link | null>();
    // A standby can publish since PostgreSQL 16. Since 17 it may also have mere copies of its primary's slots.
    const primariesFirst = reporters.toSorted((a, b) => Number(a.status.isStandby) - Number(b.status.isStandby));
    // Of two servers that subscribe to each other, the one that is named first counts as the primary.
    for (const { node, status } of reporters.toReversed()) {
      const hasSlot = (other: Reporter, slot: string | null): boolean => slot !== null && other.status.logicalSlots.includes(slot);
      const publisher = primariesFirst.find(
        (other) =>
          other.node !== node &&
          !(other.status.isStandby && other.status.cluster === status.cluster) &&
          this.#known.get(other.node)?.publisher !== node &&
          status.subscriptions.some(({ slot }) => hasSlot(other, slot)),
      );
      if (publisher !== undefined)
        this.#known.set(node, {
          publisher: publisher.node,
          slots: status.subscriptions.map(({ slot }) => slot).filter((slot) => hasSlot(publisher, slot)),
        });
      const known = this.#known.get(node);
      const own = status.isStandby ? [] : status.subscriptions.filter(({ slot }) => known?.slots.includes(slot) === true);
      const stopped = own.find(({ isRunning }) => !isRunning);
      const possible = reporters.find((other) => !links.has(other.node) && maySubscribe(status, other.status))?.node;
      const unseen = isUnread(status, 'subscriptions') ? (known?.publisher ?? possible) : known === undefined ? possible : undefined;
      if (unseen !== undefined) links.set(node, { server: unseen, state: 'unknown', reason: UNSEEN });
      else if (known === undefined || own.length === 0) this.#known.delete(node);
      else if (stopped === undefined) links.set(node, { server: known.publisher, state: 'live' });
      else links.set(node, { server: known.publisher, state: 'down', reason: `does not apply its subscription ${stopped.name}` });
    }
    const primaries = reporters.filter(({ status }) => !status.isStandby);
    for (const { node, status } of reporters.filter((reporter) => reporter.status.isStandby)) {
      const own = primaries.filter((primary) => primary.status.cluster === status.cluster);
      if (own.length > 0 && own.every((primary) => links.has(primary.node))) links.set(node, null);
    }
    return links;
  }
}
