/** Runs the seeds of a protocol, built in or of the user, in this thread and others. */
import { type CampaignResult, noResults, runSeed, type Subject } from '../../simulator/index.ts';
import type { ProtocolThreadData } from './protocol-thread.ts';
import { type SeedSearch, searchInThreads } from './seed-threads.ts';
import { threadScript } from './simulation-pool.ts';

/** Threads start after this time, if the seeds that are left would take longer than the second one. */
const ALONE_MS = 100;
const WORTH_MS = 1000;

/** `subject` is the one that `data` describes. */
export function searchProtocol(
  subject: Subject,
  data: ProtocolThreadData,
  search: SeedSearch,
  threads: number,
  nowMs: () => number,
): Promise<CampaignResult> {
  const campaign = { ...data.options, subject };
  const startMs = nowMs();
  const isWorthThreads = (runs: number): boolean => {
    const spentMs = nowMs() - startMs;
    return spentMs >= ALONE_MS && (spentMs / runs) * (search.seeds - runs) >= WORTH_MS;
  };
  const script = threadScript('protocol-thread');
  const runHere = (seed: number): CampaignResult => runSeed(campaign, seed).results;
  return searchInThreads({ script, data, runHere, threads, isWorthThreads }, search, noResults(subject));
}
