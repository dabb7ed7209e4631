/** `lightcone watch` asks the servers of running clusters who leads, once or every second, and only reads. */
import { exitCodes } from '../../base/core/index.ts';
import {
  addressForms,
  clusterCollector,
  createMonitor,
  type Observation,
  TIMEOUT_MS,
  type WatchConfiguration,
  type WatchedSystem,
} from '../../production/watch/index.ts';
import type { Arguments } from '../shell/arguments.ts';
import { listed } from '../shell/listed.ts';
import { tlsOptions } from '../shell/tls-options.ts';
import type { Io, Verb } from '../shell/verb.ts';
import { recoverCommand, recoverHint } from './recover-hint.ts';
import { clustersOf } from './watch-clusters.ts';
import { exportOptions } from './watch-export-options.ts';
import { watchFiles } from './watch-files.ts';
import { initWatch } from './watch-init.ts';
import { watchOnce } from './watch-once.ts';
import { type Output, openOutputs, outputOptions } from './watch-outputs.ts';
import { pauseReporter } from './watch-pauses.ts';
import { subcommandOf } from './watch-usage.ts';

/** Prints what differs from the look before. */
function printer(io: Io, json: boolean, withName: boolean): (observation: Observation, system: WatchedSystem) => void {
  const before = new Map<string, string>();
  return (observation, system) => {
    const { cluster, atMs, finding, troubles } = observation;
    const stale = troubles.flatMap(({ kind, nodes }) => (kind === 'stale-information' ? nodes : []));
    const wrong = troubles.map(({ sentence }) => sentence).filter((sentence) => !finding.sentence.includes(sentence));
    const told = `${withName ? `${cluster}: ` : ''}${[finding.sentence, ...wrong].join(' ')}`;
    if (told === before.get(cluster)) return;
    before.set(cluster, told);
    const time = new Date(atMs).toISOString();
    const recover = recoverCommand(system, observation) ?? undefined;
    io.out(json ? JSON.stringify({ time, cluster, ...finding, stale, troubles, recover }) : `${time} ${told}`);
    if (!json && recover !== undefined) io.out(`${time} ${recoverHint(recover)}`);
  };
}

/** Until Ctrl-C. */
async function watch({ clusters, everyMs, timeoutMs }: WatchConfiguration, json: boolean, output: Output, io: Io): Promise<number> {
  const print = printer(io, json, clusters.length > 1);
  const looked = pauseReporter({ everyMs, timeoutMs }, io.err);
  let looks = 0;
  const monitors = clusters.map((cluster) => {
    const { words, needsMajority } = cluster.system;
    const collectors = [clusterCollector(cluster)];
    const monitor = createMonitor({ cluster: cluster.name, collectors, words, needsMajority, everyMs, timeoutMs });
    monitor.listen((observation) => {
      looks++;
      looked(observation.atMs);
      print(observation, cluster.system);
      output.take(observation);
    });
    return monitor;
  });
  await Promise.all(monitors.map((monitor) => monitor.run(io.interruption)));
  io.breathe(() => `after ${looks} looks`);
  return exitCodes.pass;
}

async function run(args: Arguments, io: Io): Promise<number> {
  const subcommand = subcommandOf(args, watchVerb.options);
  if (subcommand === 'init') {
    initWatch(args.positionals[1] ?? 'watch.yaml', io);
    return exitCodes.pass;
  }
  if (subcommand === 'export') return await (await import('./watch-export.ts')).exportIncident(args, io);
  const file = subcommand === null ? undefined : watchFiles[subcommand];
  if (file !== undefined) {
    io.out(await file(args, io));
    return exitCodes.pass;
  }
  const configuration = await clustersOf(args, io);
  const json = args.has('json');
  if (args.has('once')) return await watchOnce(configuration.clusters, configuration.timeoutMs, json, io);
  const output = await openOutputs(args, configuration, io);
  try {
    return await watch(configuration, json, output, io);
  } finally {
    await output.close();
  }
}

export const watchVerb: Verb = {
  ...listed.watch,
  positionals: [
    {
      name: 'SERVER',
      required: false,
      repeats: true,
      summary: `one address for each server: ${addressForms.join(', ')}; or \`init [FILE]\` to write a configuration with the servers of this machine`,
    },
  ],
  options: [
    { name: 'config', kind: 'text', value: 'FILE', summary: 'watch the clusters that this file names (docs/reference/watch.md)' },
    { name: 'once', kind: 'flag', summary: 'ask once; exit code 0: healthy, 1: split brain, 2: several clusters, 3: any other state' },
    { name: 'timeout', kind: 'text', value: 'TIME', summary: 'how long a server may take to answer', default: `${TIMEOUT_MS}ms` },
    { name: 'json', kind: 'flag', summary: 'as JSON; without --once one line for each change' },
    ...tlsOptions,
    ...outputOptions,
    ...exportOptions,
  ],
  examples: [
    ['watch --once postgres://10.0.0.1 postgres://10.0.0.2', 'who believes what, and is there one truth?'],
    ['watch --once http://10.0.0.1:2379 http://10.0.0.2:2379', 'the same of etcd'],
    ['watch postgres://10.0.0.1 postgres://10.0.0.2', 'asks every second, and prints what changes, until Ctrl-C'],
    ['watch init', 'writes watch.yaml, for `watch --config watch.yaml`'],
    ['watch export incident --record seen --from 2026-12-22T05:00Z', 'writes what was recorded as a trace and as a scenario'],
    ['watch rules', 'prints the alerts as a rules file for Prometheus (`watch dashboard`: a page for Grafana)'],
  ],
  run,
};
