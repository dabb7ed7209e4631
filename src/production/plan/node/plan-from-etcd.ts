/** The members of an etcd cluster, how far each is behind, and the round trips that they measure between themselves. */
import { LightconeError } from '../../../base/core/index.ts';
import { type Found, noAnswer, ownNames, PATIENCE_MS, planOf } from './plan-found.ts';

interface Member {
  readonly ID: string;
  readonly name?: string;
  readonly isLearner?: boolean;
}

/** What one member says of itself. */
interface Status {
  readonly endpoint: string;
  /** Its number in hexadecimal, as peers name it. */
  readonly id: string;
  readonly leads: boolean;
  /** The last entry of the log that it knows to be decided, and the last one that it has carried out. */
  readonly decided: number;
  readonly applied: number;
  /** Mean round trips to its peers in milliseconds. */
  readonly peers: ReadonlyMap<string, number>;
}

const hexadecimal = (id: string): string => BigInt(id).toString(16);

function endpointOf(address: string): string {
  const url = /^https?:\/\//.test(address) ? address : `http://${address}`;
  if (!URL.canParse(url) || new URL(url).username !== '' || /[@?#]/.test(url))
    throw new LightconeError(
      'LC_USAGE',
      '--from: write members of etcd as http://HOST:PORT, without user and password, with commas between them',
    );
  return url.replace(/\/+$/, '');
}

async function ask(url: string, body?: string): Promise<string> {
  try {
    const answer = await fetch(url, { ...(body === undefined ? {} : { method: 'POST', body }), signal: AbortSignal.timeout(PATIENCE_MS) });
    if (answer.ok) return await answer.text();
    throw new Error(`status ${answer.status}`);
  } catch (error) {
    throw noAnswer(url, error);
  }
}

/** `field` is in every answer of etcd to this question. */
async function askForJson<T>(url: string, field: keyof T): Promise<T> {
  const text = await ask(url, '{}');
  try {
    const json = JSON.parse(text) as T;
    if (json[field] !== undefined) return json;
  } catch {}
  throw new LightconeError('LC_ENVIRONMENT', `${url} does not answer as etcd does: is it the address for clients?`, { url });
}

/** Mean round trip to each peer in milliseconds, by its number in hexadecimal. */
export function peerRoundTrips(metrics: string): ReadonlyMap<string, number> {
  const read = (kind: string): Map<string, number> =>
    new Map(
      [...metrics.matchAll(new RegExp(`^etcd_network_peer_round_trip_time_seconds_${kind}\\{To="([0-9a-f]+)"\\} (\\S+)$`, 'gm'))].map(
        ([, to = '', value]) => [to, Number(value)],
      ),
    );
  const counts = read('count');
  return new Map(
    [...read('sum')].flatMap(([to, seconds]) =>
      (counts.get(to) ?? 0) > 0 ? [[to, (1000 * seconds) / (counts.get(to) as number)] as const] : [],
    ),
  );
}

async function statusOf(endpoint: string): Promise<Status> {
  const { header, leader, raftIndex, raftAppliedIndex } = await askForJson<{
    readonly header: { readonly member_id: string };
    readonly leader?: string;
    readonly raftIndex?: string;
    readonly raftAppliedIndex?: string;
  }>(`${endpoint}/v3/maintenance/status`, 'header');
  return {
    endpoint,
    id: hexadecimal(header.member_id),
    leads: leader === header.member_id,
    decided: Number(raftIndex ?? 0),
    applied: Number(raftAppliedIndex ?? raftIndex ?? 0),
    peers: peerRoundTrips(await ask(`${endpoint}/metrics`)),
  };
}

const entries = (count: number): string => `${count} log ${count === 1 ? 'entry' : 'entries'}`;

/** Behind the newest entry that any member knows to be decided. */
function lagOf({ id, leads, applied }: Status, newest: number, names: ReadonlyMap<string, string>): string {
  return `${names.get(id) ?? id}${leads ? ', the leader' : ''}: ${entries(Math.max(0, newest - applied))} behind`;
}

function tripsBetween(all: readonly Status[], names: ReadonlyMap<string, string>) {
  const trips = new Map<string, { readonly between: readonly [string, string]; readonly ms: number }>();
  for (const { id, peers } of all)
    for (const [to, ms] of peers) {
      const [own, peer] = [names.get(id), names.get(to)];
      if (own !== undefined && peer !== undefined)
        trips.set([own, peer].sort().join('\n'), { between: [own, peer], ms: Math.max(0.001, Number(ms.toPrecision(3))) });
    }
  return trips;
}

/** Each member stands in a region of its own name, since etcd does not know where it is. */
export async function fromEtcd(addresses: string): Promise<Found> {
  const endpoints = addresses.split(',').map((address) => endpointOf(address.trim()));
  const answers = await Promise.allSettled(endpoints.map(statusOf));
  const all = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
  const silent = answers.flatMap((answer) => (answer.status === 'rejected' ? [answer.reason as LightconeError] : []));
  const [first] = all;
  if (first === undefined) throw silent[0];
  const { members } = await askForJson<{ readonly members: readonly Member[] }>(`${first.endpoint}/v3/cluster/member/list`, 'members');
  const called = ownNames(members.map(({ ID, name }) => name || hexadecimal(ID)));
  const names = new Map(members.map(({ ID }, i) => [hexadecimal(ID), called[i] as string]));
  const trips = tripsBetween(all, names);
  const unknown = called.flatMap((name, i) =>
    called.slice(i + 1).flatMap((other) => (trips.has([name, other].sort().join('\n')) ? [] : [`${name} and ${other}`])),
  );
  const remedy =
    all.length < members.length
      ? 'name the addresses of all members'
      : 'etcd measures them in the first seconds after its start: ask again';
  const newest = Math.max(...all.map(({ decided }) => decided));
  const nodes = members.map(({ isLearner = false }, i) => {
    const name = called[i] as string;
    return { name, region: name, ...(isLearner ? { weight: 0 } : {}) };
  });
  return {
    plan: planOf('etcd', nodes, [...trips.values()]),
    seen: [
      ...all.map((status) => lagOf(status, newest, names)),
      ...silent.map(({ message }) => message),
      ...(unknown.length === 0
        ? []
        : [`No round trip is known between ${unknown.join('; ')}: ${remedy}, or replace the regions by cities.`]),
    ],
  };
}
