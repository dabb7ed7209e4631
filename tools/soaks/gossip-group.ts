/** Many members in this process, each with sockets of its own: for the soak and the benchmark of gossip. */
import { setTimeout as sleep } from 'node:timers/promises';
import { LightconeError } from '../../src/base/core/index.ts';
import { type JoinOptions, Membership } from '../../src/libraries/membership/index.ts';

const PATIENCE_MS = 120_000;

/** @throws LC_TIMEOUT */
export async function until(what: string, holds: () => boolean): Promise<void> {
  const endMs = performance.now() + PATIENCE_MS;
  while (!holds()) {
    if (performance.now() > endMs) throw new LightconeError('LC_TIMEOUT', `${what}: not within ${PATIENCE_MS / 1000} s`);
    await sleep(5);
  }
}

export const allKnowAll = (group: readonly Membership[], size = group.length): Promise<void> =>
  until('all members know each other', () =>
    group.every(({ members }) => members.filter(({ status }) => status === 'alive').length === size),
  );

/** Starts a member on each port (0: any). All others join the first one at the same time. */
export async function startGroup([first = 0, ...ports]: readonly number[], options: JoinOptions): Promise<[Membership, ...Membership[]]> {
  const seed = await Membership.join({ ...options, port: first });
  return [seed, ...(await Promise.all(ports.map((port) => Membership.join({ ...options, port, seeds: [seed.address] }))))];
}

export const closeGroup = (group: readonly Membership[]): Promise<unknown> => Promise.all(group.map((member) => member.close()));
