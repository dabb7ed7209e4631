/** `lightcone watch --once`: who believes what in each cluster, in a table, and an exit code that says how it stands. */
import { exitCodes } from '../../core/index.ts';
import { type Finding, findTruth, hasAnswered, type State, type View, type WatchedCluster } from '../../monitor/index.ts';
import { tableLines } from '../shell/sections.ts';
import type { Io } from '../shell/verb.ts';

const exits: { readonly [state in State]: number } = {
  'one-truth': exitCodes.pass,
  'split-brain': exitCodes.violation,
  'several-clusters': exitCodes.badInput,
  'fail-over': exitCodes.unknown,
  disagreement: exitCodes.unknown,
  'no-primary': exitCodes.unknown,
  silence: exitCodes.unknown,
};
const worstFirst: readonly number[] = [exitCodes.violation, exitCodes.badInput, exitCodes.unknown, exitCodes.pass];

/** Positions are compared only where one server leads: those of two epochs may be of different logs. */
function table(views: readonly View[], { state }: Finding, { system }: WatchedCluster): string {
  const { words, unit } = system;
  const primary = views.filter(hasAnswered).find(({ role }) => role === 'primary');
  const isComparable = unit !== null && (state === 'one-truth' || state === 'silence');
  const leadsAt = isComparable ? (primary?.position ?? null) : null;
  const rows = views.map((view): readonly string[] => {
    if (!hasAnswered(view)) return [view.node, view.silence];
    const { node, role, epoch, position } = view;
    const behind = role === 'standby' && leadsAt !== null ? `${Math.max(0, leadsAt - position)} ${unit}` : '';
    return [node, words[role], epoch === null ? 'not known' : String(epoch), system.position(position), behind];
  });
  return tableLines({ head: ['server', 'answer', words.epoch, 'position', 'behind'], rows }).join('\n');
}

export async function watchOnce(clusters: readonly WatchedCluster[], timeoutMs: number, json: boolean, io: Io): Promise<number> {
  const found = await Promise.all(
    clusters.map(async (cluster) => {
      const views = await cluster.look(timeoutMs);
      return { cluster, views, finding: findTruth(views, cluster.system.words) };
    }),
  );
  const shown = found.map(({ cluster, views, finding: { state, sentence } }) => ({
    cluster: cluster.name,
    state,
    sentence,
    servers: views,
  }));
  const named = (name: string): string => (found.length === 1 ? '' : `${name}\n`);
  if (json) io.out(JSON.stringify(shown.length === 1 ? shown[0] : shown, null, 2));
  else
    io.out(
      found
        .map(({ cluster, views, finding }) => `${named(cluster.name)}${table(views, finding, cluster)}\n\n${finding.sentence}`)
        .join('\n\n'),
    );
  const codes = found.map(({ finding }) => exits[finding.state]);
  return worstFirst.find((code) => codes.includes(code)) ?? exitCodes.pass;
}
