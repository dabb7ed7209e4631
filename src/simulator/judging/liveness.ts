/**
 * The liveness phase: which servers must make progress, how long that may take, and the faults that freeze all other
 * servers for good.
 */
import { type NodeId, Random } from '../../base/core/index.ts';
import type { Fault } from '../../verdicts/scenario/index.ts';
import type { LivenessPlan, Plan } from '../plans/plan.ts';
import { timeoutMs } from '../plans/swarm.ts';
import type { World } from '../world/world.ts';
import type { Beliefs } from './beliefs.ts';

/**
 * The time that a group may need to process its earlier requests. In the worst case each request is an entry that
 * travels alone and is written at both ends before the next one leaves. A lost message is sent again after a time-out.
 */
export function backlogUs({ links, disk, bulkUs = 0, settings }: Plan, requests: number): number {
  const share = (ppm: number, us: number): number => Math.ceil((ppm * us) / 1_000_000);
  const messageUs = links.maxUs + share(links.tailPpm, links.tailUs) + share(links.lossPpm, timeoutMs(settings) * 1000);
  return bulkUs + requests * 2 * (messageUs + disk.syncMaxUs);
}

/**
 * Chooses a random quorum of honest servers, or a larger set. It prefers one that must make progress, if a few attempts
 * find one. If `freeze` is `nobody`, the core is all honest servers, and Byzantine servers without an end continue to
 * lie. Null: the honest servers are no quorum.
 */
export function chooseCore(world: World, beliefs: Beliefs, freeze: LivenessPlan['freeze']): readonly NodeId[] | null {
  const { plan, subject, liars, servers } = world;
  const honest = liars.size === 0 ? servers : servers.filter((id) => !liars.has(id));
  const survived = subject.survivesLiars?.(plan.nodes, plan.settings) ?? 0;
  const quorum = survived > 0 ? plan.nodes - survived : Math.floor(plan.nodes / 2) + 1;
  if (liars.size > survived || honest.length < quorum) return null;
  if (freeze === 'nobody') return honest;
  const random = new Random(plan.seed, 'core');
  let core: readonly NodeId[] = honest;
  for (let attempt = 0; attempt < 8; attempt++) {
    const size = random.between(quorum, honest.length);
    core = random
      .shuffle([...honest])
      .slice(0, size)
      .sort((a, b) => a - b);
    if ((subject.mayStall?.(world, beliefs, core) ?? null) === null) break;
  }
  return core;
}

/** The reason why a client may be refused forever, or null. It may be refused if the table of sessions is full. */
export function mayRefuse({ subject, plan }: World): string | null {
  const { maxSessions } = plan.settings;
  const full = subject.fullSessions === 'refuse' && typeof maxSessions === 'number' && maxSessions < plan.clients;
  return full ? 'there are fewer sessions than clients' : null;
}

export function freezeFaults({ freeze, disksOnly }: LivenessPlan, rest: readonly string[], core: readonly string[], atMs: number): Fault[] {
  if (rest.length === 0) return [];
  switch (freeze) {
    case 'nobody':
      return [];
    case 'kill':
      return rest.map((node) => ({ fault: 'kill', node, atMs }));
    case 'pause':
      return rest.map((node) => ({ fault: disksOnly ? 'disk-full' : 'pause', node, atMs }));
    case 'one-way-in':
      // They speak and are heard, but hear nothing: the core must not let them disturb it.
      return [{ fault: 'partition', shape: 'one-way', from: [...core], to: [...rest], atMs }];
    case 'one-way-out':
      return [{ fault: 'partition', shape: 'one-way', from: [...rest], to: [...core], atMs }];
    case 'cut':
      return [{ fault: 'partition', shape: 'groups', groups: [[...core], [...rest]], atMs }];
  }
}
