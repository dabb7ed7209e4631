/** `lightcone watch rules` and `watch dashboard`: the alerts of the watch for Prometheus, and a page for Grafana. */
import { stringify } from 'yaml';
import { grafanaDashboard, linkFrom, prometheusRules, rulesWith } from '../../production/watch/index.ts';
import type { Arguments } from '../shell/arguments.ts';
import type { Io } from '../shell/verb.ts';
import { configurationIn } from './watch-clusters.ts';

async function rules(args: Arguments, io: Io): Promise<string> {
  const path = args.text('config');
  const { http, alerts } = path === undefined ? {} : await configurationIn(path, io.environment);
  const value = prometheusRules(rulesWith(alerts?.rules ?? []), linkFrom(args.text('url') ?? http?.url ?? null));
  return stringify(value, { lineWidth: 0 }).trimEnd();
}

/** What each word prints instead of watching. */
export const watchFiles: { readonly [word: string]: (args: Arguments, io: Io) => Promise<string> } = {
  rules,
  dashboard: async () => JSON.stringify(grafanaDashboard(), null, 2),
};
