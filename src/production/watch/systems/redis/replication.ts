/** The view of a Redis server from the section `replication` of `INFO`. */

import { nodeAt } from '../../../../clusters/adapters/index.ts';
import type { Answer, Link, LogHistory, NamedMember, ReportedFault } from '../../polling/view.ts';
import { connectionShare, type Fields, isNearlyFull } from './commit.ts';
import { addressIn, type Reading } from './reader.ts';

/** A replica acknowledges every second. */
const HEARD_SECONDS = 10;

export const isPrimary = ({ info }: Reading): boolean => info.role === 'master';

/** `slave0:ip=10.0.0.2,port=6379,state=online,offset=28,lag=0` */
export function replicasOf({ info }: Reading): readonly Fields[] {
  const lines: Fields[] = [];
  for (let i = 0; info[`slave${i}`] !== undefined; i++)
    lines.push(Object.fromEntries((info[`slave${i}`] as string).split(',').map((pair) => pair.split('='))));
  return lines;
}

/** A replica's `second_repl_offset` is where it happened to reconnect, and not where the branch began. */
function historyOf(reading: Reading): LogHistory {
  const { master_replid: id = '', master_replid2 = '', second_repl_offset = -1 } = reading.info;
  const endsAt = Number(second_repl_offset) - 1;
  return { kind: 'log', id, ...(isPrimary(reading) && endsAt >= 0 ? { ancestors: [{ id: master_replid2, endsAt }] } : {}) };
}

/** Replicas often know their source by another address than the watcher. A live link then leads to a server with the same replication id. */
export function sourceOf(replica: Reading, all: readonly Reading[], nodes: ReadonlySet<string>): string {
  const { master_host, master_port, master_link_status, master_replid } = replica.info;
  const named = nodeAt(master_host, master_port);
  if (nodes.has(named) || master_link_status !== 'up') return named;
  const senders = all
    .filter((other) => other.info.run_id !== replica.info.run_id && other.info.master_replid === master_replid)
    .filter(({ info }) => Number(info.connected_slaves) > 0);
  const primary = senders.find(isPrimary);
  const atPort = senders.filter(({ info }) => info.tcp_port === master_port);
  return (atPort.length === 1 ? atPort[0] : primary)?.node ?? named;
}

function linkOf({ info }: Reading, server: string): Link {
  if (info.master_link_status === 'up') return { server, state: 'live', idleMs: 1000 * Number(info.master_last_io_seconds_ago ?? 0) };
  return {
    server,
    state: 'down',
    reason: info.master_sync_in_progress === '1' ? 'is still copying all data' : 'has no link to its source',
  };
}

/** Its replicas that are not configured. They count only if there are more replicas than configured servers that could be them. */
function othersOf(reading: Reading, followers: number, nodes: ReadonlySet<string>): readonly NamedMember[] {
  const replicas = replicasOf(reading).map(addressIn);
  return replicas.length <= followers ? [] : replicas.filter((name) => !nodes.has(name)).map((name) => ({ name }));
}

/** The watcher keeps its connection to a full server, so it is not turned away itself. Protected mode rejects clients too, but at any number. */
function isFull({ info, hasRejected = false }: Reading): boolean {
  if (info.maxclients === undefined) return hasRejected;
  return hasRejected ? isNearlyFull(info) : connectionShare(info) >= 1;
}

function faultsOf(reading: Reading): readonly ReportedFault[] {
  const leads = isPrimary(reading);
  const faults = [...(reading.faults ?? []), ...(reading.writability?.faults ?? [])];
  if (isFull(reading)) faults.push({ state: leads ? 'cannot-write' : 'degraded', reason: 'takes no more connections (maxclients)' });
  if (!leads && reading.info.slave_read_only === '0')
    faults.push({ state: 'degraded', reason: 'is a replica that accepts writes, so its data may differ (replica-read-only no)' });
  return faults;
}

/** `sources`: the source of each replica that answers, by its `node`. */
export function replicationView(reading: Reading, sources: ReadonlyMap<string, string>, nodes: ReadonlySet<string>): Answer {
  const { node, info, clock, isEmpty, stored, writability } = reading;
  const access = [...(writability?.access ?? []), ...(reading.access ?? [])];
  const leads = isPrimary(reading);
  const source = sources.get(node) ?? '';
  const changes = Number(info.rdb_changes_since_last_save ?? 0);
  const heard = replicasOf(reading).map((replica) => [addressIn(replica), Number(replica.lag) < HEARD_SECONDS]);
  return {
    node,
    cluster: '',
    instance: info.run_id as string,
    role: leads ? 'primary' : 'standby',
    // Redis counts no epochs. The offset at which a server was promoted grows in the same way.
    epoch: leads ? Math.max(0, Number(info.second_repl_offset ?? 0)) : null,
    position: Number((leads ? info.master_repl_offset : info.slave_repl_offset) ?? 0),
    // The offset also grows with pings and with the messages of Sentinels.
    committed: changes,
    hasUnsavedWrites: info.aof_enabled === '0' && changes > 0,
    isEmpty,
    ...(stored === undefined ? {} : { stored }),
    ...(Number(info.maxmemory) > 0 && info.maxmemory_policy?.startsWith('allkeys') ? { evicts: true } : {}),
    history: historyOf(reading),
    heldBack: null,
    receives: leads || info.master_link_status === 'up',
    hears: leads ? Object.fromEntries(heard) : { [source]: info.master_link_status === 'up' },
    members: othersOf(reading, [...sources.values()].filter((other) => other === node).length, nodes),
    ...(leads ? writability : { follows: linkOf(reading, source) }),
    faults: faultsOf(reading),
    ...(access.length === 0 ? {} : { access }),
    ...clock,
  };
}
