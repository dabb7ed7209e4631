/** A process of Node.js ends when it has nothing left to wait for. That is fine for a job that has done its work, and else a failure. */

import type { Life } from '../runtime/process/life.ts';
import { withAdvice } from './advice.ts';

const STACK_FRAME = /\s{2}at .+:\d+:\d+/;

export interface Ending {
  /** Its entry has run to the end. */
  readonly isLoaded: boolean;
  /** It has opened a connection or a port, or it was restarted and may have found its work done. */
  readonly hasWorked: boolean;
}

const lastWords = ({ lastPrinted }: Life): string => (lastPrinted === '' ? '' : `. It printed: ${withAdvice(lastPrinted)}`);

/** Why the running process would exit with a code other than 0, or null. */
export function failedExit(life: Life, { isLoaded }: Ending): string | null {
  const code = Number(process.exitCode ?? 0);
  if (code !== 0) return `it had nothing left to do, and exited with code ${code}${lastWords(life)}`;
  return isLoaded ? null : `it had nothing left to do, and its top-level await can never end${lastWords(life)}`;
}

/** Why an exit with code 0 does not look like a job that is done, or null. */
export function doubtfulExit(life: Life, { hasWorked }: Ending): string | null {
  if (STACK_FRAME.test(life.lastPrinted)) return `${life.name} ended after it printed an error: ${withAdvice(life.lastPrinted)}`;
  return hasWorked ? null : `${life.name} ended before it opened any connection or port: does its \`entry\` start it?`;
}
