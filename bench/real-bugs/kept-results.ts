/** A whole run takes hours. So `results.json` keeps the newest result of each part with its commit, and a run replaces only what it has run. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parts } from './outcome.ts';
import type { Summaries, Summary } from './summary.ts';

export type KeptResults = { readonly [bug: string]: Summaries };

const file = join(import.meta.dirname, 'results.json');

export const readKeptResults = (): KeptResults => JSON.parse(readFileSync(file, 'utf8')) as KeptResults;

export const writeKeptResults = (results: KeptResults): void => writeFileSync(file, `${JSON.stringify(results, null, 2)}\n`);

/** A search with fewer seeds that has no violation says less than the kept result. */
const isWeaker = (fresh: Summary, kept: Summary): boolean => fresh.limit < kept.limit && fresh.verdict !== 'violation';

/** `service` is the fingerprint of the bug's present service. A kept result of another service is dropped. */
export function mergeResults(kept: Summaries, fresh: Summaries, service: string): Summaries {
  const entries = parts.flatMap((part) => {
    const [newer, older] = [fresh[part], kept[part]?.service === service ? kept[part] : undefined];
    const keepsOlder = newer === undefined || (older !== undefined && part !== 'stress' && isWeaker(newer, older));
    const summary = keepsOlder ? older : newer;
    return summary === undefined ? [] : [[part, summary]];
  });
  return Object.fromEntries(entries);
}
