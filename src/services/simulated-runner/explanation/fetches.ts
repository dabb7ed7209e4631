/** Recognises the statements with which workers ask a database for jobs. */
import { type Exchange, isRedisScript } from '../../wire/index.ts';

/** These are hardly used for anything else. */
const CERTAIN = /\bskip locked\b|^(B?[LR]M?POP|B?RPOPLPUSH|B?LMOVE|B?ZM?POP(MIN|MAX)?|SPOP|XREAD(GROUP)?|XAUTOCLAIM) /i;
/** These fetch jobs if they are polled. */
const POSSIBLE = /^(EVAL|EVALSHA|FCALL) |^\S+\.findAndModify\(|\b(update|delete)\b.*\breturning\b/is;
/** Scripts that find nothing commonly answer with numbers alone. */
const hasOnlyNumbers = (reply: unknown): boolean =>
  Array.isArray(reply) ? reply.every(hasOnlyNumbers) : /^[\d\s,[\]-]+$/.test(String(reply));

export interface Fetch {
  readonly isCertain: boolean;
  /** The number of jobs that its answer delivered. Null if it failed or got no answer. */
  readonly jobs: number | null;
}

function countJobs(exchange: Exchange): number | null {
  const { result, failed, rowCount, reply, command = '', args = [] } = exchange;
  if (result === null || failed) return null;
  if (rowCount !== undefined) return rowCount;
  if (reply === null || (Array.isArray(reply) && reply.length === 0)) return 0;
  if (isRedisScript(exchange)) return Number(!hasOnlyNumbers(reply));
  // The reply is shortened, so it shows only that there may be several.
  return /^(XREAD|XAUTOCLAIM|B?[LZ]MPOP)/.test(command) || (/^[LRS]POP$/.test(command) && args.length > 1) ? 2 : 1;
}

/** Null if it cannot fetch a job. */
export function fetchOf(exchange: Exchange): Fetch | null {
  // A migration may define a function that fetches jobs.
  if (/^(create|alter|drop|lock|do) /i.test(exchange.text)) return null;
  const texts = [exchange.text, exchange.whole ?? ''];
  const isCertain = texts.some((text) => CERTAIN.test(text));
  return isCertain || texts.some((text) => POSSIBLE.test(text)) ? { isCertain, jobs: countJobs(exchange) } : null;
}
