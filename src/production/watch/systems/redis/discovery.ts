/** The servers that Sentinels and the nodes of a Redis Cluster name. They are contacted only with `discover: true`. */
import { newestOf } from './cluster.ts';
import { addressIn, type Reading } from './reader.ts';

/** A server by its address and by an id that it reports itself: its run id, or its node id in a cluster. */
export interface NamedServer {
  readonly address: string;
  readonly id: string;
}

export function namedServers(readings: readonly Reading[]): readonly NamedServer[] {
  const newest = newestOf(readings);
  const monitored = readings.flatMap(({ service }) => (service === undefined ? [] : [service.primary, ...service.replicas]));
  return [...(newest?.cluster?.nodes ?? []), ...monitored.map((one) => ({ address: addressIn(one), id: one.runid ?? '' }))];
}
