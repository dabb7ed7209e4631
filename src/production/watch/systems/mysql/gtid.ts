/** Turns the GTIDs of MySQL and of MariaDB into sets of transactions that can be compared with those of the source. */
import type { SetHistory } from '../../polling/view.ts';
import type { MysqlStatus } from './status.ts';

type Executed = { [source: string]: (readonly [first: number, last: number])[] };

/** `uuid:1-5:7:tag:1-2,uuid:1`. The transactions of a tag are counted under `uuid:tag`. */
export function parseGtidSet(text: string): Executed {
  const executed: Executed = {};
  for (const entry of text.split(',')) {
    const [uuid = '', ...parts] = entry.trim().toLowerCase().split(':');
    let source = uuid;
    for (const part of parts) {
      const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(part) ?? [];
      if (first === undefined) source = `${uuid}:${part}`;
      else executed[source] = [...(executed[source] ?? []), [Number(first), Number(last)]];
    }
  }
  return executed;
}

/** MariaDB numbers the transactions of a domain, whichever server writes them. */
interface MariadbGtid {
  readonly domain: number;
  readonly server: number;
  readonly sequence: number;
}

const parseMariadbGtids = (text: string): MariadbGtid[] =>
  [...text.matchAll(/(\d+)-(\d+)-(\d+)/g)].map(([, domain, server, sequence]) => ({
    domain: Number(domain),
    server: Number(server),
    sequence: Number(sequence),
  }));

const gtidsOf = ({ logged, applied }: MysqlStatus): MariadbGtid[] => parseMariadbGtids(`${logged},${applied}`);
const lastOf = (gtids: readonly MariadbGtid[], domain: number, server?: number): number =>
  Math.max(0, ...gtids.filter((gtid) => gtid.domain === domain && (server ?? gtid.server) === gtid.server).map(({ sequence }) => sequence));
const sizeOf = (ranges: readonly (readonly [number, number])[]): number => ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0);

export const transactionsIn = ({ executed }: SetHistory): number => sizeOf(Object.values(executed).flat());

/** A number that grows when this server commits a write of a client, and not when it applies one of its source. */
export function ownWrites(status: MysqlStatus): number {
  const { server_id: id, server_uuid: uuid = '' } = status.values;
  if (!status.isMariadb)
    return sizeOf(Object.entries(parseGtidSet(status.logged)).flatMap(([source, all]) => (source.startsWith(uuid) ? all : [])));
  return parseMariadbGtids(status.logged).reduce((sum, { server, sequence }) => sum + (server === Number(id) ? sequence : 0), 0);
}

/** A source that replicates from elsewhere also passes on what it receives. */
const hasInbound = ({ channels }: MysqlStatus): boolean => (channels ?? []).some(({ receiver }) => receiver === 'running');

/** `isConnected`: the server replicates, so it may have more of the source's own transactions only because it was asked later. */
function mysqlExecuted(status: MysqlStatus, source: MysqlStatus, isConnected: boolean): Executed {
  const [own, other] = [parseGtidSet(status.logged), parseGtidSet(source.logged)];
  if (!isConnected) return own;
  for (const [name, ranges] of Object.entries(own)) {
    const isPassedOn = hasInbound(source) && name in other && !name.startsWith(status.values.server_uuid ?? '');
    const end = isPassedOn || name.startsWith(source.values.server_uuid ?? '') ? (other[name]?.at(-1)?.[1] ?? 0) : Number.POSITIVE_INFINITY;
    own[name] = ranges.filter(([first]) => first <= end).map(([first, last]) => [first, Math.min(last, end)]);
  }
  return own;
}

/**
 * MariaDB keeps only the last GTID of each server and domain. What the source has is counted under the domain, and what it lacks
 * under the server that wrote it.
 */
function mariadbExecuted(status: MysqlStatus, source: MysqlStatus, isConnected: boolean): Executed {
  const [ours, theirs, appliedThere] = [gtidsOf(status), gtidsOf(source), parseMariadbGtids(source.applied)];
  const isErrant = ({ domain, server, sequence }: MariadbGtid): boolean => {
    if (sequence <= lastOf(theirs, domain, server) || (isConnected && server === Number(source.values.server_id))) return false;
    if (isConnected && hasInbound(source) && server !== Number(status.values.server_id) && lastOf(theirs, domain, server) > 0) return false;
    // A source that was a replica, and did not log what it applied, remembers only the last writer of each domain.
    const mayHaveForgotten = lastOf(appliedThere, domain, server) === 0 && source.values.log_replica_updates !== 'ON';
    return !(mayHaveForgotten && sequence < lastOf(appliedThere, domain));
  };
  const shared = ours.filter((gtid) => !isErrant(gtid));
  const executed: Executed = {};
  for (const { domain } of shared) {
    const last = Math.min(lastOf(shared, domain), lastOf(theirs, domain));
    if (last > 0) executed[`domain ${domain}`] = [[1, last]];
  }
  for (const { domain, server } of ours.filter(isErrant)) {
    const last = lastOf(ours, domain, server);
    executed[`server ${server} in domain ${domain}`] = [[last, last]];
  }
  return executed;
}

/** The history of a server, in the terms of `source`. For a source, or without one, pass the server itself. */
export function historyOf(status: MysqlStatus, source: MysqlStatus, isConnected: boolean): SetHistory {
  const { server_id: id, server_uuid: uuid = `server ${id}` } = status.values;
  return { kind: 'set', source: uuid, executed: (status.isMariadb ? mariadbExecuted : mysqlExecuted)(status, source, isConnected) };
}
