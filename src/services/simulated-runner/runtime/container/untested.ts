/** What the latest run of this thread could not test. A verdict lists it. */
import { deniedCalls } from './denials.ts';

const shared = new Set<string>();

/** Processes take turns between events, so the synchronous code of two of them never interleaves, as it does on a real machine. */
export const noteSharedState = (what: string): void => void shared.add(what);

export const forgetSharedState = (): void => shared.clear();

export const untestedInLatestRun = (): readonly string[] => [
  ...deniedCalls(),
  ...[...shared].map((what) => `races between synchronous calls on ${what}, which several processes or threads of a node share`),
];
