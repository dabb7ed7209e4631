/** How far a server's clock is ahead of ours, read in the middle of a question and its answer (Cristian 1989). */
import type { Answer } from '../polling/view.ts';

/** `serverMs` is what the server read; not a number: it did not say. The other two are ours, before and after. */
export function clockReading(serverMs: number, askedMs: number, answeredMs: number): Pick<Answer, 'clock'> {
  if (!Number.isFinite(serverMs)) return {};
  return { clock: { aheadMs: serverMs - (askedMs + answeredMs) / 2, errorMs: (answeredMs - askedMs) / 2 } };
}
