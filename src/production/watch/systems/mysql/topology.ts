/** Who replicates from whom in one observation of a MySQL or MariaDB cluster, and which servers are meant to be sources. */
import type { NamedMember } from '../../polling/view.ts';
import { isReadOnly } from './commit.ts';
import { ownWrites } from './gtid.ts';
import type { Channel, MysqlStatus } from './status.ts';

export interface MysqlReport {
  readonly node: string;
  readonly user: string | undefined;
  readonly status: MysqlStatus;
}

export const idAlias = (serverId: number | string | undefined): string => `server_id ${serverId}`;
export const instanceOf = ({ values }: MysqlStatus): string =>
  [values.server_id, values.server_uuid, values.hostname, values.port].join(' ');

export class Topology {
  readonly #reports: readonly MysqlReport[];
  readonly #nodes: readonly string[];

  /** `nodes`: all configured addresses, also those without an answer. */
  constructor(reports: readonly MysqlReport[], nodes: readonly string[]) {
    this.#reports = reports;
    this.#nodes = nodes;
  }

  /** The configured address of a channel's source if it is known, or else the replica's own name for it. */
  sourceOf({ address, sourceId }: Channel): string {
    if (this.#nodes.includes(address)) return address;
    const byId = this.#reports.find(({ status }) => Number(status.values.server_id) === sourceId);
    return byId?.node ?? (sourceId !== 0 && this.#reports.length < this.#nodes.length ? idAlias(sourceId) : address);
  }

  upstreamOf({ status }: MysqlReport): MysqlReport | undefined {
    const [channel] = status.channels ?? [];
    return channel === undefined ? undefined : this.#reports.find(({ node }) => node === this.sourceOf(channel));
  }

  /** Whether its channels lead back to it, as in a pair of sources that replicate from each other. */
  isInRing(report: MysqlReport): boolean {
    let next = this.upstreamOf(report);
    for (let steps = 0; next !== undefined && steps < this.#reports.length; steps++, next = this.upstreamOf(next))
      if (instanceOf(next.status) === instanceOf(report.status)) return true;
    return false;
  }

  /** Whether the server is meant to take writes. `read_only` is off by default, so it alone does not make a replica a source. */
  isSource(report: MysqlReport): boolean {
    const { status } = report;
    if (status.channels === null) return false;
    if (status.channels.length === 0) return true;
    if (isReadOnly(status)) return false;
    if (this.isInRing(report)) return true;
    // A promotion may leave the stopped channel in place, and so may the failure of the other half of a ring.
    const upstream = this.upstreamOf(report);
    const isFollowed = this.#reports.some((other) => this.upstreamOf(other) === report);
    const isStopped = status.channels.every(({ receiver }) => receiver === 'stopped');
    if (upstream !== undefined) return isStopped && isReadOnly(upstream.status) && upstream.status.channels?.length === 0;
    // It may also take in changes from a server outside the cluster, as in a migration.
    const isInbound = status.channels.every((channel) => channel.receiver !== 'running' || this.#reports.length === this.#nodes.length);
    return isStopped || (isFollowed && isInbound && ownWrites(status) > 0);
  }

  unconfiguredAt({ status }: MysqlReport): readonly NamedMember[] {
    if (this.#reports.length < this.#nodes.length) return [];
    const others = (status.replicas ?? []).filter(({ serverId }) =>
      this.#reports.every((one) => Number(one.status.values.server_id) !== serverId),
    );
    return others.map(({ serverId, address }) => ({ name: idAlias(serverId), live: true, ...(address === null ? {} : { address }) }));
  }
}
