/**
 * Asks the monitoring ports of NATS servers who leads JetStream's cluster, all at the same time. It only reads. A leader that
 * hears no majority commits nothing, although it may not know yet.
 */

import type { ServerAddress } from '../../../../clusters/adapters/index.ts';
import type { Answer, Link, ReportedFault, View } from '../../polling/view.ts';
import { askResource, type Json, object } from '../ask-json.ts';
import { clockReading } from '../clock-reading.ts';
import { isOutage, silenceOf } from '../silence.ts';

/** Followers are heard every second, and elect another leader after 4 s at the earliest. */
const HEARD_NS = 3e9;

interface Told {
  readonly node: string;
  readonly name: string;
  readonly view: Answer;
  /** Whom the leader hears, by the names of NATS. */
  readonly heard: readonly (readonly [name: string, heard: boolean])[];
}

/** Why JetStream stores nothing at this server. A server shuts it down when its disk is full, and `/varz` keeps its configuration. */
function whyNoStorage(server: Json, { disabled, storage, config }: Json): string | null {
  if (disabled === true)
    return object(server.jetstream).config === undefined ? null : 'has shut down JetStream, as it does when its disk is full';
  const limit = Number(object(config).max_storage);
  return limit > 0 && Number(storage) >= limit ? 'has reached its limit on storage (max_file_store)' : null;
}

function faultsOf(noStorage: string | null, isAlone: boolean, { rescue }: Json): readonly ReportedFault[] {
  const faults: ReportedFault[] = noStorage === null ? [] : [{ state: isAlone ? 'cannot-write' : 'degraded', reason: noStorage }];
  return rescue === true ? [...faults, { state: 'degraded', reason: 'has lowered its quorum for a rescue' }] : faults;
}

function told(node: string, server: Json, stream: Json, clock: Pick<Answer, 'clock'>): Told | View {
  const name = String(server.server_name);
  const meta = object(stream.meta_cluster);
  const isAlone = object(server.cluster).name === undefined;
  const noStorage = whyNoStorage(server, stream);
  if (!isAlone && stream.disabled === true && noStorage !== null) return { node, silence: noStorage };
  if (!isAlone && stream.meta_cluster === undefined)
    return { node, silence: 'has no JetStream, so there is no leader to watch', cause: 'watcher' };
  const leads = isAlone || meta.leader === name;
  const replicas = Array.isArray(meta.replicas) ? meta.replicas.map(object) : [];
  // `active` is also 0 for a peer that was never heard.
  const isHeard = ({ active, offline, current }: Json): boolean =>
    offline !== true && Number(active) < HEARD_NS && (Number(active) > 0 || current === true);
  const heard = leads ? replicas.map((replica) => [String(replica.name), isHeard(replica)] as const) : [];
  const leader = typeof meta.leader === 'string' && meta.leader !== '' ? meta.leader : null;
  const follows: Link = leader === null ? { server: null, state: 'down', reason: 'knows no leader' } : { server: leader, state: 'live' };
  const votes = 1 + heard.filter(([, is]) => is).length;
  const quorum = Number(meta.quorum_needed ?? Math.floor(Number(meta.cluster_size ?? 1) / 2) + 1);
  return {
    node,
    name,
    heard,
    view: {
      node,
      // The clusters of a supercluster have one leader together.
      cluster: object(server.gateway).name === undefined ? String(object(server.cluster).name ?? '') : '',
      aliases: [name],
      instance: String(server.server_id),
      epoch: null,
      position: 0,
      role: leads ? 'primary' : 'standby',
      heldBack: leads && votes < quorum ? 'deposed' : null,
      receives: leads || leader !== null,
      ...(leads ? { members: heard.map(([member, live]) => ({ name: member, live })) } : { follows }),
      faults: faultsOf(noStorage, isAlone, meta),
      ...clock,
    },
  };
}

/** `/varz` has the meta group and the storage too, but does not show that JetStream has shut down. */
function toldWithoutJsz(node: string, server: Json, clock: Pick<Answer, 'clock'>, code: string): Told | View {
  const { meta, config, stats } = object(server.jetstream);
  if (meta === undefined && object(server.cluster).name !== undefined) return silenceOf(node, code);
  const found = told(node, server, { meta_cluster: meta, config, storage: object(stats).storage }, clock);
  const notCompared = [{ what: 'state of JetStream', reason: `/jsz is refused (${code})` }];
  return 'view' in found ? { ...found, view: { ...found.view, notCompared } } : found;
}

async function lookAt(server: ServerAddress, timeoutMs: number): Promise<Told | View> {
  const { node } = server;
  const askedMs = Date.now();
  const about = await askResource(server, '/varz', timeoutMs);
  const answeredMs = Date.now();
  if (typeof about === 'string') return silenceOf(node, about);
  if (about.server_id === undefined) return silenceOf(node, 'NOT_NATS');
  const clock = clockReading(Date.parse(String(about.now)), askedMs, answeredMs);
  const stream = await askResource(server, '/jsz', Math.max(1, timeoutMs - (answeredMs - askedMs)));
  if (typeof stream !== 'string') return told(node, about, stream, clock);
  return isOutage(stream) ? silenceOf(node, stream) : toldWithoutJsz(node, about, clock, stream);
}

/** Returns the view of each server, in the order of the addresses. A server that does not answer within `timeoutMs` is silent. */
export async function lookAtNats(servers: readonly ServerAddress[], timeoutMs: number): Promise<readonly View[]> {
  const all = await Promise.all(servers.map((server) => lookAt(server, timeoutMs)));
  const nodes = new Map(all.flatMap((one) => ('view' in one ? [[one.name, one.node]] : [])));
  return all.map((one) => {
    if (!('view' in one)) return one;
    const hears = one.heard.flatMap(([name, isHeard]) => (nodes.has(name) ? [[nodes.get(name) as string, isHeard] as const] : []));
    return hears.length === 0 ? one.view : { ...one.view, hears: Object.fromEntries(hears) };
  });
}
