/** What Sentinels add to the views of their servers. */
import { leftover, PAUSE_SYNCS } from '../../graph/fences.ts';
import { type Answer, hasAnswered, type ReportedFault, type View } from '../../polling/view.ts';
import { datalessFields } from '../dataless.ts';
import { listed } from '../words.ts';
import type { Fields } from './commit.ts';
import { addressIn, type Reading, type Service } from './reader.ts';

const has = ({ flags = '' }: Fields, flag: string): boolean => flags.split(',').includes(flag);
const isNamedBy = (view: View, server: Fields): boolean =>
  view.node === addressIn(server) || (hasAnswered(view) && view.instance === server.runid);
const holdsData = ({ membership }: View): boolean => membership !== 'monitor';

/** Compares what a Sentinel tells clients with what the servers say. Clients are stuck only if every Sentinel misleads them. */
function beliefFaults({ primary }: Service, servers: readonly View[], all: readonly Service[]): readonly ReportedFault[] {
  const answers = servers.filter(hasAnswered);
  if (answers.every(({ role }) => role !== 'primary') || has(primary, 'failover_in_progress')) return [];
  const roleOf = (named: Fields): Answer['role'] | undefined => answers.find((view) => isNamedBy(view, named))?.role;
  if (roleOf(primary) === 'primary') {
    const reason = 'is a Sentinel that holds the running primary to be down: check its route and password (auth-pass)';
    return has(primary, 's_down') ? [{ state: 'degraded', reason }] : [];
  }
  const misleads = ({ primary: named }: Service): boolean =>
    !has(named, 'failover_in_progress') && (roleOf(named) === 'standby' || (roleOf(named) === undefined && has(named, 's_down')));
  const what = roleOf(primary) === 'standby' ? 'a replica' : 'not the primary that answers';
  const reason = `is a Sentinel that sends clients to ${addressIn(primary)}, which is ${what}`;
  return [{ state: all.every(misleads) ? 'cannot-write' : 'disagreement', reason }];
}

/** The limits of `sentinelSelectSlave` (sentinel.c). */
const PING_VALIDITY_MS = 5000;
const INFO_VALIDITY_MS = 30_000;
const LINK_DOWN_FACTOR = 10;

/** Returns null for a replica that `sentinelSelectSlave` accepts. */
function whyNotPromotable(replica: Fields, primary: Fields): string | null {
  const isDown = ['s_down', 'o_down', 'disconnected'].some((flag) => has(replica, flag));
  if (isDown || Number(replica['last-ok-ping-reply']) > PING_VALIDITY_MS) return 'is out of its reach';
  if ((replica['slave-priority'] ?? replica['replica-priority']) === '0') return 'has replica-priority 0';
  // `info-refresh` is also 0 before the first reply to INFO, which brings the run id.
  if (replica.runid === '' || Number(replica['info-refresh']) > INFO_VALIDITY_MS) return 'does not answer its INFO';
  const isOutdated = Number(replica['master-link-down-time']) > LINK_DOWN_FACTOR * Number(primary['down-after-milliseconds']);
  return isOutdated ? 'has been detached for too long' : null;
}

/** Any Sentinel may be elected to lead a failover, and then chooses the replica by its own knowledge. */
function whyNoFailover({ primary, replicas, hidesReplicas, hasQuorum }: Service, info: Fields): string | null {
  if (hasQuorum === false) return 'reaches too few others for a failover';
  if (info.sentinel_tilt === '1') return 'is in TILT mode, and starts no failover';
  // A replica with `replica-announced no` is counted and may be promoted, but is not listed.
  if (hidesReplicas === true || Number(primary['num-slaves']) !== replicas.length || has(primary, 'failover_in_progress')) return null;
  if (replicas.length === 0) return 'could not fail over: it knows no replica';
  if (replicas.some((replica) => whyNotPromotable(replica, primary) === null)) return null;
  return `could not fail over: ${listed(replicas.map((replica) => `${addressIn(replica)} ${whyNotPromotable(replica, primary)}`).sort())}`;
}

/** An earlier release did not mark its pause. A pause outlasts every fence, so a fenced server suggests a paused Sentinel. */
function pauseFaults({ name, 'parallel-syncs': syncs }: Fields, servers: readonly View[]): readonly ReportedFault[] {
  const own = Number(syncs) - PAUSE_SYNCS;
  const isMarked = own > 0 && own < 1000;
  if (!isMarked && !servers.filter(hasAnswered).some(({ faults = [] }) => faults.some(({ isLeftover }) => isLeftover))) return [];
  const resume = `SENTINEL SET ${name} rename-command SLAVEOF SLAVEOF rename-command REPLICAOF REPLICAOF`;
  const what = `is a Sentinel that ${isMarked ? 'cannot fail over, because it is' : 'may be'} paused by \`lightcone recover\``;
  return [leftover(what, `send it \`${resume}${isMarked ? ` parallel-syncs ${own}` : ''}\``)];
}

/** A Sentinel holds no data. `servers` are the views of those that do, and `all` is what every Sentinel says. */
export function sentinelView(
  { node, info, clock, access = [] }: Reading,
  service: Service,
  servers: readonly View[],
  all: readonly Service[],
): Answer {
  const { primary, replicas } = service;
  const faults = [...beliefFaults(service, servers, all), ...pauseFaults(primary, servers)];
  const obstacle = whyNoFailover(service, info);
  if (obstacle !== null) faults.push({ state: 'degraded', reason: `is a Sentinel that ${obstacle}` });
  if (servers.length === 0 && has(primary, 'o_down')) faults.push({ state: 'cannot-write', reason: 'is a Sentinel whose primary is down' });
  return {
    node,
    cluster: '',
    instance: info.run_id as string,
    ...datalessFields('monitor'),
    members: [primary, ...replicas].filter((one) => !servers.some((view) => isNamedBy(view, one))).map((one) => ({ name: addressIn(one) })),
    faults,
    ...(access.length === 0 ? {} : { access }),
    ...clock,
  };
}

/**
 * After a fail-over the old primary keeps its role for about 10 s, but Sentinels send no client there. It is a split brain only if it
 * advances. Without any server that holds data, the primary that they name is reported as not asked.
 */
export function withSentinels(views: readonly View[], services: readonly Service[]): readonly View[] {
  const isFailingOver = (primary: Fields): number => Number(has(primary, 'failover_in_progress'));
  const [named] = services
    .map(({ primary }) => primary)
    .sort((a, b) => Number(b['config-epoch']) - Number(a['config-epoch']) || isFailingOver(b) - isFailingOver(a));
  // Sentinels that all fail to answer stand in for their unknown servers, so that a refused login is not taken for a missing primary.
  if (named === undefined) return views.some(holdsData) ? views : views.map((view) => ({ ...view, membership: 'voter' }));
  if (!views.some(holdsData)) {
    const silence = 'is the primary according to the Sentinels, and was not asked';
    return [...views, { node: addressIn(named), silence, cause: 'watcher', grant: 'add it to `servers`, or set `discover: true`' }];
  }
  const primaries = views.filter(hasAnswered).filter(({ role }) => role === 'primary');
  const chosen = primaries.filter((view) => isNamedBy(view, named));
  const others = primaries.filter((view) => chosen.every(({ instance }) => instance !== view.instance));
  if (chosen.length === 0 || others.length === 0) return views;
  // A Sentinel adopts only a higher epoch, so Sentinels that differ in equal epochs send clients to both primaries for ever.
  const isRival = ({ primary }: Service): boolean =>
    primary['config-epoch'] === named['config-epoch'] && others.some((view) => isNamedBy(view, primary));
  if (isFailingOver(named) === 0 && services.some(isRival)) return views;
  // Until a fail-over ends, the Sentinel that leads it still names the old primary.
  const replaced: readonly View[] = isFailingOver(named) === 1 ? chosen : others;
  const deposed = { heldBack: 'deposed', commit: { can: 'no', reason: 'is not the primary that the Sentinels chose' } } as const;
  return views.map((view) => (replaced.includes(view) ? { ...view, ...deposed } : view));
}
