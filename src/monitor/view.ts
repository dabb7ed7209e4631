/** What servers say about themselves. A server may be wrong: what is true is decided from the views of all. */

/** The answer of one server. */
export interface Answer {
  /** Its address, without the login. */
  readonly node: string;
  /** The id of the cluster (PostgreSQL: `system_identifier`, etcd: `cluster_id`). */
  readonly cluster: string;
  /** The id of the running server, so that a server with two addresses counts once. */
  readonly instance: string;
  /** The role that the server believes it has. */
  readonly role: 'primary' | 'standby';
  /** The epoch, which increases with each change of leader (PostgreSQL: timeline, etcd: term). Null: unknown. */
  readonly epoch: number | null;
  /** How far it has written (a primary) or replayed (a standby), in bytes or entries. */
  readonly position: number;
  /** Why a primary acknowledges no writes. Null: its status shows no such reason. */
  readonly heldBack: 'read-only' | 'no-synchronous-standby' | 'deposed' | null;
  /** Whether a standby is receiving from another server. Always true for a primary. */
  readonly receives: boolean;
  /** Whether the server hears each other server, by `node`. A missing entry means unknown. */
  readonly hears?: { readonly [node: string]: boolean };
  /** A digest of all data at a revision. Equal data have equal digests. */
  readonly digest?: { readonly revision: number; readonly value: string };
  /** How far the server's clock is ahead of the observer's, and the uncertainty of that offset. */
  readonly clock?: { readonly aheadMs: number; readonly errorMs: number };
}

export interface Silence {
  readonly node: string;
  /** Why there is no answer, in words that follow the name of the server. */
  readonly silence: string;
}

/** What one server reports about itself, or why it did not answer. */
export type View = Answer | Silence;

export const hasAnswered = (view: View): view is Answer => 'role' in view;
