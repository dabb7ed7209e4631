/** The collector of a cluster that a configuration or the command line names: its servers, and the canary if it may write. */
import { Canary } from '../canary/canary.ts';
import { CanaryMeasures } from '../canary/canary-measures.ts';
import type { WatchedCluster } from '../configuration/clusters.ts';
import { type Collector, lookingAt } from './collector.ts';
import { steadyUnixTime } from './steady-time.ts';

export function clusterCollector({ name, look, close, canary: access, plannedWriteMs }: WatchedCluster): Collector {
  if (access === null) return { ...lookingAt(name, look), ...(close === undefined ? {} : { close }) };
  const canary = new Canary(access, steadyUnixTime);
  const measures = new CanaryMeasures();
  const planned = plannedWriteMs === undefined ? [] : [{ name: 'predicted_write_seconds', labels: {}, value: plannedWriteMs / 1000 }];
  return {
    name,
    async collect(timeoutMs) {
      const views = await look(timeoutMs);
      const operations = canary.take(views);
      return { views, operations, measures: [...measures.after(operations), ...planned] };
    },
    close: async () => void (await Promise.all([canary.close(), close?.()])),
  };
}
