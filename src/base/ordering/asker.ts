/** The client to answer when the work that its request started has ended, and the answers. */
import type { NodeId, Outcome, Reply, Value, Writer } from '../core/index.ts';

export interface Asker {
  readonly from: NodeId;
  readonly session: number;
  readonly id: number;
}

export const success = ({ id, session }: Asker, value: Value = null): Reply => ({ id, session, outcome: 'ok', value });

/** `leader`: the node to ask instead. 0: unknown. */
export function refusal({ id, session }: Asker, outcome: Outcome, code: string, leader: NodeId, value?: Value): Reply {
  return { id, session, outcome, code, ...(leader === 0 ? {} : { leader }), ...(value === undefined ? {} : { value }) };
}

export function encodeAsker(w: Writer, asker: Asker | null): void {
  w.bool(asker !== null);
  if (asker === null) return;
  w.uint(asker.from);
  w.uint(asker.session);
  w.uint(asker.id);
}
