/** What the small protocols of this module share: a client that asks once, and the answer to it. */
import type { Effects, NodeId, Request, Value } from '../../../base/core/index.ts';
import { RetryingClient } from '../../../base/ordering/index.ts';
import { type AnyNode, oneServer } from '../../../simulator/index.ts';

/** Longer than a forwarded request and its replication take. */
const PATIENCE_US = 900_000;

export function scriptedClient(id: NodeId, servers: readonly NodeId[], { incarnation }: { readonly incarnation: number }): AnyNode {
  const config = { servers, attemptUs: PATIENCE_US, giveUpUs: PATIENCE_US, backoffUs: PATIENCE_US, incarnation, duplicates: false };
  return new RetryingClient(id, config, oneServer(id, config)) as unknown as AnyNode;
}

/** A request that a server may pass on or answer later. */
export type Call = { client: NodeId; id: number; session: number; f: string; key: string };

export function callOf(client: NodeId, { id, session, op }: Request): Call {
  const { f, key = '' } = op as { readonly f: string; readonly key?: string };
  return { client, id, session, f, key };
}

export function answer(out: Pick<Effects<never, never, never>, 'reply'>, { client, id, session }: Call, value: Value): void {
  out.reply(client, { id, session, outcome: 'ok', value });
}
