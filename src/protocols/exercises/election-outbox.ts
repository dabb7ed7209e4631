/**
 * Orders the saves and messages of a node. The simulated disk syncs all saves of a step together, so in "save, send, save" the
 * message would wait for the second save too, which `send` does not promise. Here that save begins once the message has left.
 */
import type { Effects, NodeId } from '../../base/core/index.ts';

type Output = { readonly saved: unknown } | { readonly to: NodeId; readonly message: unknown };
type Out = Effects<unknown, unknown, never>;

/** `awaited`: the save for which the newest message had to wait. */
export type Outbox = { saves: number; durable: number; awaited: number; deferred: Output[] };

export const emptyOutbox = (): Outbox => ({ saves: 0, durable: 0, awaited: 0, deferred: [] });

function emit(outbox: Outbox, output: Output, out: Out): void {
  if ('saved' in output) out.checkpoint(++outbox.saves, output.saved);
  else {
    outbox.awaited = outbox.saves;
    out.send(output.to, output.message, outbox.saves);
  }
}

export function submit(outbox: Outbox, output: Output, out: Out): void {
  if (outbox.deferred.length > 0 || ('saved' in output && outbox.durable < outbox.awaited)) outbox.deferred.push(output);
  else emit(outbox, output, out);
}

/** All deferred saves share the next sync, so a node that saves often builds up no backlog. */
export function markDurable(outbox: Outbox, token: number, out: Out): void {
  outbox.durable = token;
  if (token >= outbox.awaited) for (const output of outbox.deferred.splice(0)) emit(outbox, output, out);
}
