/** Recognises the statements with which workers ask a database for jobs. */
import type { Exchange } from '../../traffic/index.ts';

/** These are hardly used for anything else. */
const CERTAIN = /\bskip locked\b|^(B?[LR]M?POP|B?RPOPLPUSH|B?LMOVE|B?ZM?POP(MIN|MAX)?|SPOP|XREAD(GROUP)?|XAUTOCLAIM) /i;
/** These fetch jobs if they are polled. */
const POSSIBLE = /^(EVAL|EVALSHA|FCALL) |^\S+\.findAndModify\(|\b(update|delete)\b.*\breturning\b/is;
/** Scripts that find nothing commonly answer with numbers alone. */
const EMPTY_REPLY = /^(nil|[\d\s,[\]-]*)$/;

export interface Fetch {
  readonly isCertain: boolean;
  /** The number of jobs that its answer delivered. Null if it failed or got no answer. */
  readonly jobs: number | null;
}

export const isScript = ({ text }: Exchange): boolean => /^(EVAL|EVALSHA|FCALL)(_RO)? /.test(text);

function countJobs(exchange: Exchange): number | null {
  const { text, result, failed } = exchange;
  if (result === null || failed) return null;
  const count = /^(no|\d+) (rows?|documents?)\b/.exec(result)?.[1];
  if (count !== undefined) return Number(count) || 0;
  if (isScript(exchange)) return Number(!EMPTY_REPLY.test(result));
  if (result === 'nil' || result === '[]') return 0;
  // The reply is shortened, so it shows only that there may be several.
  return /^([LRS]POP \S+ \d+$|XREAD|XAUTOCLAIM|B?[LZ]MPOP)/.test(text) ? 2 : 1;
}

/** Null if it cannot fetch a job. */
export function fetchOf(exchange: Exchange): Fetch | null {
  // A migration may define a function that fetches jobs.
  if (/^(create|alter|drop|lock|do) /i.test(exchange.text)) return null;
  const texts = [exchange.text, exchange.whole ?? ''];
  const isCertain = texts.some((text) => CERTAIN.test(text));
  return isCertain || texts.some((text) => POSSIBLE.test(text)) ? { isCertain, jobs: countJobs(exchange) } : null;
}
