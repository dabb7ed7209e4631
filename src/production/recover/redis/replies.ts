/** Replies in RESP 2, with their strings as bytes. */
import type { RespValue } from '../../../clusters/adapters/index.ts';

export type Reply = RespValue;

export const itemsOf = (reply: Reply | undefined): readonly Reply[] => (Array.isArray(reply) ? reply : []);

/** The value after `name` in a flat list of names and values. */
export function fieldOf(reply: Reply, name: string): Reply {
  const items = itemsOf(reply);
  const at = items.findIndex((item, i) => i % 2 === 0 && String(item) === name);
  return at < 0 ? null : (items[at + 1] ?? null);
}
