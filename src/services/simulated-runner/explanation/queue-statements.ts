/** Shows what a job queue sends for itself in a few words. Its scripts and long statements would fill an explanation. */
import { isRedisScript, oneLine } from '../../wire/index.ts';
import type { Statement } from './statements.ts';

const LONGEST_TEXT = 70;
const LONGEST_RESULT = 50;

export const isQueueScript = ({ queue, exchange }: Statement): boolean => Boolean(queue) && isRedisScript(exchange);

/** Null if no queue sent it. */
export function queueTextOf({ queue, exchange }: Statement): string | null {
  if (!queue) return null;
  if (!isRedisScript(exchange)) return oneLine(exchange.text, LONGEST_TEXT);
  return `a script of ${queue.name}${queue.functionName === '' ? '' : ` (${queue.functionName})`}`;
}

/** Null if no queue sent it, or if it has no answer. An error is shown whole. */
export function queueResultOf({ queue, exchange: { result, failed } }: Statement): string | null {
  return queue && result !== null && !failed ? oneLine(result, LONGEST_RESULT) : null;
}
