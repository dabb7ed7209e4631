/** What `ready` of a member and of a map have in common, and why a member has not heard from its seeds. */
import { checkFields, LightconeError, type NodeId, type OptionFields } from '../../base/core/index.ts';
import { addressText } from './address.ts';
import type { ProbeResult } from './links.ts';

export interface ReadyOptions {
  /** The default is 10 s. */
  readonly timeoutMs?: number;
}

const READY_FIELDS: OptionFields<ReadyOptions> = { timeoutMs: 'warn' };

export const READY_MS = 10_000;
export const POLL_MS = 10;

/** On the clock of `performance.now`. @throws LC_USAGE */
export function deadlineOf(options: ReadyOptions): number {
  checkFields('ready', options, READY_FIELDS);
  const { timeoutMs = READY_MS } = options;
  if (typeof timeoutMs !== 'number' || !(timeoutMs >= 0))
    throw new LightconeError('LC_USAGE', `timeoutMs is ${String(timeoutMs)}: use a number of milliseconds from 0`, { path: 'timeoutMs' });
  return performance.now() + timeoutMs;
}

const refusals: { readonly [result in ProbeResult]?: string } = {
  'wrong key': 'has another key',
  'another group': 'belongs to a group with another name',
  'another version': 'speaks another version of the protocol',
};

export const isRefusal = (result: ProbeResult | undefined): boolean => result !== undefined && result in refusals;

function describe(result: ProbeResult = 'unreachable'): string {
  if (result === 'closed') return 'is not running';
  if (result === 'unreachable') return 'cannot be reached';
  return (
    refusals[result] ??
    'accepts connections but does not answer (another program, a blocked port for UDP, or an earlier release with another key or group)'
  );
}

export function seedsError(seeds: readonly NodeId[], results: ReadonlyMap<NodeId, ProbeResult>): LightconeError {
  const reasons = seeds.map((seed) => `${addressText(seed)} ${describe(results.get(seed))}`).join(', ');
  const isDenied = seeds.some((seed) => isRefusal(results.get(seed)));
  const advice = isDenied ? 'give all members the same key, group and version' : 'start a seed, or correct its address';
  return new LightconeError(isDenied ? 'LC_DENIED' : 'LC_UNAVAILABLE', `this member has not reached its group: ${reasons}; ${advice}`, {
    seeds: seeds.map(addressText),
  });
}
