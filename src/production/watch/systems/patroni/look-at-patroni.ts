/**
 * Asks the REST API of Patroni's members, all at the same time. It only reads. If Patroni cannot ask its PostgreSQL, it
 * answers with the role that it remembers, and without `xlog` (api.py, get_postgresql_status). That role proves nothing.
 */

import type { ServerAddress } from '../../../../clusters/adapters/index.ts';
import { shellWord } from '../../../../verdicts/report/index.ts';
import { leftover, PAUSE_KEY } from '../../graph/fences.ts';
import { type Answer, hasAnswered, type Link, type ReportedFault, type View } from '../../polling/view.ts';
import { askJson, askResource, type Json, object } from '../ask-json.ts';
import { jsonView, patroniFields } from '../json/look-at-json.ts';
import { silenceOf } from '../silence.ts';

/** A standby calls its link streaming until `wal_receiver_timeout`, so that is no proof that the other end runs. */
const LINK_IDLE_MS = 60_000;
/** Twice the default `ttl`, which leaves room for the clocks of two members to differ. */
const DCS_SILENCE_SECONDS = 60;
/** The default of `maximum_lag_on_failover`. */
const MAXIMUM_LAG_BYTES = 2 ** 20;

interface Told {
  readonly server: ServerAddress;
  /** A leader's `/config`. */
  readonly config: Json | string;
  readonly status: Json | string;
  /** Whether `synchronous_mode_strict` makes its commits wait for a standby that is not there. */
  readonly waits: boolean;
  /** Whether `synchronous_mode` is on and no standby is synchronous. */
  readonly lacksSynchronous: boolean;
  /** The error that kept that from being known. */
  readonly refusal: string | null;
}

const isPrimary = ({ role, xlog }: Json): boolean => patroniFields.leads.includes(role) && xlog !== undefined;
const isOn = (value: unknown): boolean => /^(true|on|yes|1|quorum)$/i.test(String(value));
const sendersOf = ({ replication }: Json): readonly Json[] => (Array.isArray(replication) ? replication.map(object) : []);
const receivedBy = ({ xlog }: Json): number => Number(object(xlog).location ?? object(xlog).received_location ?? 0);

/** `replication_state` came with Patroni 3.0.4. */
function showsLink({ patroni }: Json): boolean {
  const [major = 0, minor = 0, patch = 0] = String(object(patroni).version).split('.').map(Number);
  return major > 3 || (major === 3 && (minor > 0 || patch >= 4));
}

const down: Link = { server: null, state: 'down' };
const live: Link = { server: null, state: 'live', idleMs: LINK_IDLE_MS };

/** An older Patroni shows only the senders, and not its own name. They are counted against the replicas. */
function linkOf(own: Json, all: readonly Json[]): Link {
  if (own.replication_state === 'streaming') return live;
  if (own.replication_state !== undefined) return { server: null, state: 'unknown', reason: 'only restores from an archive' };
  if (showsLink(own)) return down;
  const leader = all.find(isPrimary) ?? all.find(({ role, xlog }) => role === 'standby_leader' && xlog !== undefined);
  if (leader === undefined) return own.cluster_unlocked === true ? down : { server: null, state: 'unknown' };
  const replicas = all.filter((other) => other !== leader && other.xlog !== undefined && !isPrimary(other));
  const senders = all.flatMap(sendersOf).filter(({ state }) => state === 'streaming' || state === 'catchup').length;
  if (senders >= new Set(replicas.map((replica) => replica.postmaster_start_time ?? replica)).size) return live;
  const ahead = replicas.filter((other) => receivedBy(other) > receivedBy(own)).length;
  if (ahead >= senders) return down;
  const behind = replicas.filter((other) => receivedBy(other) < receivedBy(own)).length;
  return behind >= replicas.length - senders ? live : { server: null, state: 'unknown', reason: 'may be the replica that does not stream' };
}

function faultsOf({ xlog, failsafe_mode_is_active: isFailsafe }: Json): readonly ReportedFault[] {
  return [
    ...(object(xlog).paused === true ? ['has paused its replay of WAL'] : []),
    ...(isFailsafe === true ? ['is in failsafe mode: without its DCS, Patroni cannot fail over'] : []),
  ].map((reason) => ({ state: 'degraded', reason }));
}

const positionOf = (member: Json): number => Math.max(receivedBy(member), Number(object(member.xlog).replayed_location ?? 0));

/** Follows `is_healthiest_node` (ha.py). The tag `nofailover` takes precedence over `failover_priority`. */
function whyExcluded(replica: Json, { status, config }: Told): string | null {
  const leader = object(status);
  const { synchronous_mode: mode, maximum_lag_on_failover: maximumLag = MAXIMUM_LAG_BYTES } = object(config);
  const { nofailover, failover_priority: priority = 1 } = object(replica.tags);
  if (nofailover ?? Number(priority) <= 0) return 'is excluded by its tags';
  if (replica.watchdog_failed === true) return 'has a failed watchdog';
  if (Number(leader.dcs_last_seen) - Number(replica.dcs_last_seen) > DCS_SILENCE_SECONDS) return 'does not reach the DCS';
  if (isPrimary(leader) && isOn(mode) && replica.sync_standby !== true && replica.quorum_standby !== true) return 'is not synchronous';
  const isLagging = typeof config !== 'string' && positionOf(leader) - positionOf(replica) > Number(maximumLag);
  return isLagging ? 'is further behind than maximum_lag_on_failover' : null;
}

/** Backups and logical subscribers stream too, so only `/cluster` tells. It reads the DCS, and is asked only if a stream is unexplained. */
async function mayHaveOtherReplicas(leader: Told, replicas: readonly Told[], timeoutMs: number): Promise<boolean> {
  const senders = [leader, ...replicas].flatMap(({ status }) => sendersOf(object(status))).filter(({ state }) => state === 'streaming');
  if (senders.length <= replicas.length) return false;
  const { members } = object(await askResource(leader.server, '/cluster', timeoutMs));
  return !Array.isArray(members) || members.length > replicas.length + 1;
}

/** A single member is not meant to fail over, and a replica that is not watched may be a candidate. */
async function whyNoFailover(leader: Told, all: readonly Told[], timeoutMs: number): Promise<string | null> {
  if (object(leader.status).pause === true) return 'Patroni is paused (patronictl resume)';
  const replicas = all.filter(({ status }) => object(status).role === 'replica' && object(status).xlog !== undefined);
  if (replicas.length === 0) return null;
  if (leader.lacksSynchronous) return 'synchronous_mode promotes only a synchronous standby, and there is none';
  if (replicas.some(({ status }) => whyExcluded(object(status), leader) === null)) return null;
  // A replica that answered before a busy leader only seems to lag, so each is asked again.
  const askAgain = async ({ server, status }: Told): Promise<string | null> =>
    whyExcluded({ ...object(status), ...object(await askJson(server, patroniFields.path, timeoutMs)) }, leader);
  const [hasOthers, ...reasons] = await Promise.all([mayHaveOtherReplicas(leader, replicas, timeoutMs), ...replicas.map(askAgain)]);
  return hasOthers || reasons.includes(null) ? null : `every replica ${[...new Set(reasons)].join(' or ')}`;
}

async function withFailover(view: View, own: Told, all: readonly Told[], timeoutMs: number): Promise<View> {
  if (!hasAnswered(view) || view.role !== 'primary') return view;
  const patch = object(own.config)[PAUSE_KEY];
  if (typeof patch === 'string' && object(own.status).pause === true) {
    const remedy = `run \`curl -X PATCH -d ${shellWord(patch)} ${own.server.tls ? 'https' : 'http'}://${view.node}/config\``;
    return { ...view, faults: [...(view.faults ?? []), leftover('could not fail over: Patroni is paused by `lightcone recover`', remedy)] };
  }
  const why = await whyNoFailover(own, all, timeoutMs);
  return why === null ? view : { ...view, faults: [...(view.faults ?? []), { state: 'degraded', reason: `could not fail over: ${why}` }] };
}

/** A standby cluster takes no writes by design. Its leader stands in for the primary, unless that is watched too. */
function asStandbyLeader(view: Answer, own: Json): Answer {
  const isCutOff = showsLink(own) && own.replication_state === undefined;
  const cutOff: ReportedFault = { state: 'degraded', reason: 'leads a standby cluster, and receives nothing from its source' };
  return {
    ...view,
    role: 'primary',
    notCompared: [{ what: 'history', reason: 'this is a standby cluster, whose source is not watched' }],
    faults: [...faultsOf(own), ...(isCutOff ? [cutOff] : [])],
  };
}

function viewOf({ server: { node }, status: own, waits, refusal }: Told, all: readonly Json[]): View {
  if (typeof own === 'string') return silenceOf(node, own);
  if (own.patroni !== undefined && own.xlog === undefined)
    return { node, silence: `runs Patroni, but its PostgreSQL does not answer (${String(own.state)})`, cause: 'full' };
  const plain = jsonView(node, own, patroniFields);
  if (!hasAnswered(plain)) return plain;
  // Patroni 3.0.2 does not say its name.
  const view = { ...plain, instance: String(own.postmaster_start_time ?? plain.instance), faults: faultsOf(own) };
  if (refusal !== null) return { ...view, notCompared: [{ what: 'synchronous mode', reason: `/config cannot be read (${refusal})` }] };
  if (view.role === 'primary') return waits ? { ...view, heldBack: 'no-synchronous-standby' } : view;
  if (own.role === 'standby_leader' && !all.some(isPrimary)) return asStandbyLeader(view, own);
  const follows = linkOf(own, all);
  return { ...view, follows, receives: follows.state !== 'down' };
}

async function toldBy(server: ServerAddress, timeoutMs: number): Promise<Told> {
  const status = await askJson(server, patroniFields.path, timeoutMs);
  const isSynchronous = sendersOf(object(status)).some(({ sync_state }) => sync_state === 'sync' || sync_state === 'quorum');
  const leads = isPrimary(object(status));
  const config = leads || object(status).role === 'standby_leader' ? await askResource(server, '/config', timeoutMs) : {};
  const mayWait = leads && !isSynchronous;
  const [settings, refusal] = [object(config), mayWait && typeof config === 'string' ? config : null];
  const lacksSynchronous = mayWait && isOn(settings.synchronous_mode);
  return { server, config, status, refusal, lacksSynchronous, waits: lacksSynchronous && isOn(settings.synchronous_mode_strict) };
}

/** Returns the view of each member, in the order of the addresses. A member that does not answer within `timeoutMs` is silent. */
export async function lookAtPatroni(servers: readonly ServerAddress[], timeoutMs: number): Promise<readonly View[]> {
  const told = await Promise.all(servers.map((server) => toldBy(server, timeoutMs)));
  const all = told.map(({ status }) => object(status));
  return await Promise.all(told.map((one) => withFailover(viewOf(one, all), one, told, timeoutMs)));
}
