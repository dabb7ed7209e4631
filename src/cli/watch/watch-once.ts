/** `lightcone watch --once`: who believes what in each cluster, in a table, and an exit code that says how it stands. */
import { setTimeout as sleep } from 'node:timers/promises';
import { exitCodes } from '../../base/core/index.ts';
import {
  createMonitor,
  EVERY_MS,
  exitCodeOf,
  type GraphServer,
  hasAnswered,
  lookingAt,
  type Observation,
  type ReplicationGraph,
  replicationGraph,
  type WatchedCluster,
  type WatchedSystem,
} from '../../production/watch/index.ts';
import { tableLines } from '../shell/sections.ts';
import type { Io } from '../shell/verb.ts';
import { recoverCommand, recoverHint } from './recover-hint.ts';

const worstFirst: readonly number[] = [exitCodes.violation, exitCodes.badInput, exitCodes.unknown, exitCodes.pass];

/** Enough polls to confirm a stall. */
const STALL_POLLS = 6;

const mayBeStalled = ({ views }: Observation): boolean => views.some((view) => hasAnswered(view) && view.mayBeStalled === true);

/** Whether a second primary advances, and whether digests really differ, shows only in a second observation. */
async function observe(
  { name, look, system: { words, needsMajority, looksForWriters = 1 } }: WatchedCluster,
  timeoutMs: number,
): Promise<Observation> {
  const monitor = createMonitor({ cluster: name, collectors: [lookingAt(name, look)], words, needsMajority, timeoutMs });
  let first = await monitor.look();
  for (let polls = 0; polls < STALL_POLLS && mayBeStalled(first); polls++) first = await sleep(EVERY_MS).then(() => monitor.look());
  if (looksForWriters > 1 && first.finding.state !== 'one-truth' && first.views.some(hasAnswered)) {
    let last = first;
    for (let looks = 1; looks < looksForWriters; looks++) last = await sleep(EVERY_MS).then(() => monitor.look());
    return last;
  }
  const digests = new Set(first.views.filter(hasAnswered).flatMap(({ digest }) => digest?.value ?? []));
  if (digests.size < 2 && first.finding.problems?.some(({ state }) => state === 'fail-over') !== true) return first;
  await sleep(EVERY_MS);
  return await monitor.look();
}

function behind({ lineage }: GraphServer, { unit, position }: WatchedSystem): string {
  if (lineage === null || unit === null) return '';
  if (lineage.relation === 'same') return `${lineage.behind} ${unit}`;
  if (lineage.relation === 'unknown') return 'not compared';
  const { fork } = lineage;
  return fork === null ? 'diverged' : `forked at ${fork.history === null ? 'or before ' : ''}${position(fork.position)}`;
}

function table({ servers }: ReplicationGraph, system: WatchedSystem): string {
  const { words } = system;
  const rows = servers.flatMap((server): readonly (readonly string[])[] => {
    const { node, view, membership, upstream, addresses } = server;
    if (!hasAnswered(view)) return [[node, view.silence]];
    const role = membership === 'voter' ? words[view.role] : membership;
    const source = upstream === null || words.leaderless === true ? '' : (upstream.node ?? upstream.server ?? '');
    const follows = upstream === null || upstream.state === 'live' ? source : `${source} (link ${upstream.state})`.trim();
    const row = [
      node,
      role,
      view.epoch === null ? 'not known' : String(view.epoch),
      view.unknown?.includes('position') === true ? 'not known' : system.position(view.position),
      behind(server, system),
      follows,
    ];
    return [row, ...addresses.slice(1).map((address) => [address, `same as ${node}`])];
  });
  return tableLines({ head: ['server', 'answer', words.epoch, 'position', 'behind', 'follows'], rows }).join('\n');
}

/** The lesser problems first, so that the last line is the verdict. */
function sentences(observation: Observation, system: WatchedSystem): string {
  const { sentence, problems = [] } = observation.finding;
  const command = recoverCommand(system, observation);
  const others = problems.map((problem) => problem.sentence).filter((other) => !sentence.includes(other));
  return [...(command === null ? [] : [recoverHint(command)]), ...others.reverse(), sentence].join('\n');
}

export async function watchOnce(clusters: readonly WatchedCluster[], timeoutMs: number, json: boolean, io: Io): Promise<number> {
  const found = await Promise.all(
    clusters.map(async (cluster) => {
      const observation = await observe(cluster, timeoutMs).finally(cluster.close);
      return { cluster, observation, graph: observation.graph ?? replicationGraph(observation.views) };
    }),
  );
  const shown = found.map(({ cluster, graph, observation: { views, finding } }) => ({
    cluster: cluster.name,
    state: finding.state,
    sentence: finding.sentence,
    servers: views,
    problems: finding.problems,
    graph: { ...graph, servers: graph.servers.map((server) => ({ ...server, view: undefined })) },
  }));
  const named = (name: string): string => (found.length === 1 ? '' : `${name}\n`);
  if (json) io.out(JSON.stringify(shown.length === 1 ? shown[0] : shown, null, 2));
  else
    io.out(
      found
        .map(
          ({ cluster, graph, observation }) =>
            `${named(cluster.name)}${table(graph, cluster.system)}\n\n${sentences(observation, cluster.system)}`,
        )
        .join('\n\n'),
    );
  const codes = found.map(({ observation }) => exitCodeOf(observation.finding.state));
  return worstFirst.find((code) => codes.includes(code)) ?? exitCodes.pass;
}
