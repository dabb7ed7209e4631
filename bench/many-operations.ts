/** How early the first finding comes, and what the whole search costs, in generated services (many-operations/README.md). */
import { join } from 'node:path';
import { root } from '../tools/modules.ts';
import { prepareReference, resolveCommit } from './against/reference.ts';
import { runNode } from './command/run-node.ts';
import { type Figure, median } from './measure.ts';

export const name = 'many-operations';
export const needsBuild = true;

/** The last release that surveyed all operations before it overlapped any. It refuses more than 60. */
const REFERENCE = '04e750d8';
/** The last release that reduced its experiments only by tables and rows. */
const BEFORE_ROUNDS = '46d25837';
const DRAWS = [1, 2, 3];
const [SMALL, MEDIUM, LARGE] = [16, 50, 150];
const PRINTS_PEAK = `data:text/javascript,process.on('exit', () => console.error('peak', process.resourceUsage().maxRSS))`;

interface Search {
  readonly findings: readonly string[];
  readonly firstSeconds: number;
  readonly wallSeconds: number;
  readonly cpuSeconds: number;
  readonly peakGb: number;
}

async function search(checkout: string, operations: number, draw: number, workers = 1): Promise<Search> {
  const command = [join(checkout, 'bench', 'built-command.js'), 'simulate', './program.js', '--seeds', '1', '--json'];
  const env = { OPERATIONS: String(operations), DRAW: String(draw), LIGHTCONE_ENGINE: 'real' };
  const startMs = performance.now();
  const secondsOfFindings: number[] = [];
  const interruptsAt = (line: string): boolean => {
    if (line.startsWith('found ')) secondsOfFindings.push((performance.now() - startMs) / 1000);
    return false;
  };
  const args = ['--import', PRINTS_PEAK, ...command, '--parallel', String(workers)];
  const { stdout, stderr, cpuSeconds } = await runNode(args, join(checkout, 'bench', name), { env, interruptsAt });
  const [firstSeconds] = secondsOfFindings;
  if (firstSeconds === undefined) throw new Error(`${operations} operations, draw ${draw}: nothing was found\n${stdout}${stderr}`);
  const { findings } = JSON.parse(stdout) as { readonly findings: readonly { readonly name: string }[] };
  return {
    findings: findings.map((finding) => finding.name).sort(),
    firstSeconds,
    wallSeconds: (performance.now() - startMs) / 1000,
    cpuSeconds,
    peakGb: Math.max(...Array.from(stderr.matchAll(/^peak (\d+)$/gm), ([, kilobytes]) => Number(kilobytes) / 1e6)),
  };
}

type Pair = readonly [ours: Search, theirs: Search];

function ratioOf(pairs: readonly Pair[], time: 'firstSeconds' | 'cpuSeconds' | 'wallSeconds') {
  const note = `${pairs.map((pair) => pair.map((each) => each[time].toFixed(1)).join(' against ')).join(', ')} s`;
  return { value: median(pairs.map(([ours, theirs]) => ours[time] / theirs[time])), unit: 'x', note } as const;
}

export async function run(): Promise<Figure[]> {
  const reference = prepareReference(resolveCommit(REFERENCE));
  const beforeRounds = prepareReference(resolveCommit(BEFORE_ROUNDS));
  const figures: Figure[] = [];
  const all: Pair[] = [];
  // The first command of a checkout compiles its native code and creates its database files.
  for (const checkout of [root, reference, beforeRounds]) await search(checkout, SMALL, 1);
  for (const operations of [SMALL, MEDIUM]) {
    const pairs: Pair[] = [];
    const recent: Pair[] = [];
    for (const draw of DRAWS) {
      const ours = await search(root, operations, draw);
      recent.push([ours, await search(beforeRounds, operations, draw)]);
      pairs.push([ours, await search(reference, operations, draw)]);
    }
    all.push(...pairs, ...recent);
    figures.push(
      {
        metric: `${operations} operations: time to the first finding, beside ${REFERENCE}`,
        bar: '<= 0.25',
        ...ratioOf(pairs, 'firstSeconds'),
      },
      { metric: `${operations} operations: CPU of the command, beside ${REFERENCE}`, bar: '<= 0.5', ...ratioOf(pairs, 'cpuSeconds') },
      { metric: `${operations} operations: CPU of the command, beside ${BEFORE_ROUNDS}`, bar: '<= 0.6', ...ratioOf(recent, 'cpuSeconds') },
    );
  }
  const [large, parallel] = [await search(root, LARGE, 1), await search(root, LARGE, 1, 2)];
  const smallSeconds = median(all.slice(0, DRAWS.length).map(([ours]) => ours.cpuSeconds));
  const differing = [...all, [large, parallel] as const].filter(([a, b]) => a.findings.join() !== b.findings.join());
  return [
    ...figures,
    {
      metric: `searches with other findings than ${REFERENCE} or ${BEFORE_ROUNDS}, or than on one worker`,
      value: differing.length,
      unit: 'runs',
      bar: '= 0',
      note: differing.map(([a, b]) => `${a.findings} against ${b.findings}`).join('; ') || `of ${all.length + 1}`,
    },
    {
      metric: `CPU for each operation, from ${SMALL} to ${LARGE} operations`,
      value: large.cpuSeconds / LARGE / (smallSeconds / SMALL),
      unit: 'x',
      bar: '<= 1.5',
      note: `${large.cpuSeconds.toFixed(1)} CPU s and ${large.findings.length} findings, the first after ${large.firstSeconds.toFixed(1)} s`,
    },
    { metric: `${LARGE} operations: peak memory of the command, without PostgreSQL`, value: large.peakGb, unit: 'GB', bar: '<= 1.5' },
    { metric: `${LARGE} operations: speed of two workers beside one`, bar: '>= 1.6', ...ratioOf([[large, parallel]], 'wallSeconds') },
  ];
}
