/** `npm run bench [-- [--against REF] NAME...]`: runs benchmarks, prints their figures with the bars, and saves a record of each. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { cpus, totalmem } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { LightconeError } from '../src/base/core/index.ts';
import { benchPage } from '../tools/bench-page.ts';
import {
  type BenchRecord,
  newestRecords,
  type Origin,
  type Row,
  recordFile,
  rowOfFigure,
  rowOfTiming,
  table,
} from '../tools/bench-record.ts';
import { root } from '../tools/modules.ts';
import { type ComparedTiming, withoutGains } from './against/ratios.ts';
import { prepareReference } from './against/reference.ts';
import { alternate, withRunner } from './against/sides.ts';
import { readRequest } from './command/request.ts';
import { runTool } from './command/run-tool.ts';
import { BASELINE, type Benchmark } from './measure.ts';

const request = readRequest(process.argv.slice(2));
/** The bars are set against the baseline, so a comparison with another commit is only printed. */
const isRecorded = request.against?.startsWith(BASELINE) ?? true;

function currentCommit(): string {
  try {
    const git = (...args: string[]): string => execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: 'pipe' }).trim();
    const changed = git('status', '--porcelain', '--untracked-files=no', '--', 'src', 'bench/*.ts') !== '';
    return `${git('rev-parse', '--short', 'HEAD')}${changed ? '+' : ''}`;
  } catch {
    return 'unknown';
  }
}

const currentOrigin = (): Origin => ({
  date: new Date().toISOString(),
  commit: currentCommit(),
  machine: {
    cpu: cpus()[0]?.model ?? 'unknown',
    cores: cpus().length,
    memoryGiB: Math.round(totalmem() / 2 ** 30),
    platform: `${process.platform}-${process.arch}`,
    node: process.version,
  },
});

async function loadBenchmarks(): Promise<Benchmark[]> {
  const all: Benchmark[] = [];
  for (const name of request.names) all.push(await import(pathToFileURL(join(root, 'bench', `${name}.ts`)).href));
  const selected = all.filter(({ timings }) => !request.isOnlyTimings || timings !== undefined);
  if (selected.length === 0)
    throw new LightconeError('LC_USAGE', `--only-timings leaves nothing to run: there are no timings in ${request.names.join(', ')}.`);
  return selected;
}

function measureTimings(benchmark: Benchmark, reference: string | undefined): ComparedTiming[] | null {
  if (benchmark.timings === undefined) return [];
  return withRunner(benchmark, root, (ours) =>
    reference === undefined
      ? alternate(benchmark, ours, null)
      : withRunner(benchmark, reference, (theirs) => alternate(benchmark, ours, theirs, request.rounds)),
  );
}

/** Null if the benchmark failed. */
function measure(benchmark: Benchmark, reference: string | undefined): Row[] | null {
  const { name } = benchmark;
  const origin = currentOrigin();
  const timings = measureTimings(benchmark, reference);
  if (timings === null) return null;
  const figures = request.isOnlyTimings || benchmark.run === undefined ? [] : withRunner(benchmark, root, (ours) => ours.run());
  if (figures === null) return null;
  const rows = [...figures.map(rowOfFigure), ...(isRecorded ? timings : withoutGains(timings)).map(rowOfTiming)];
  if (!isRecorded) return rows;
  const kept = request.isOnlyTimings ? newestRecords().find((record) => record.name === name) : undefined;
  const record: BenchRecord = {
    ...(kept !== undefined && kept.figures.length > 0 ? kept : { name, ...origin, figures }),
    ...(timings.length > 0 && { comparison: { ...origin, timings } }),
  };
  writeFileSync(recordFile(name), `${JSON.stringify(record, null, 2)}\n`);
  writeFileSync(join(root, 'bench', 'README.md'), benchPage(newestRecords()));
  return rows;
}

const benchmarks = await loadBenchmarks();
const isCompared = benchmarks.some(({ timings }) => timings !== undefined);
const reference = request.against !== undefined && isCompared ? prepareReference(request.against) : undefined;
if (benchmarks.some(({ needsBuild }) => needsBuild)) runTool('npm', ['run', 'build'], root);

const verdicts: (Row['verdict'] | 'failed')[] = [];
for (const benchmark of benchmarks) {
  console.log(`== ${benchmark.name}`);
  const rows = measure(benchmark, reference);
  for (const line of rows === null ? [`${benchmark.name} failed`] : table(rows)) console.log(`  ${line}`);
  verdicts.push(...(rows?.map(({ verdict }) => verdict) ?? ['failed' as const]));
}
const count = (wanted: (typeof verdicts)[number]): number => verdicts.filter((verdict) => verdict === wanted).length;
console.log(`bars: ${count('met')} met, ${count('MISSED')} missed, ${count('not measured')} not measured`);
if (request.against === undefined && isCompared) console.log(`The bars of timings need --against ${BASELINE}.`);
if (!isRecorded) console.log(`No record is saved, because the bars of records are set against ${BASELINE}.`);
process.exitCode = count('failed') > 0 ? 5 : count('MISSED') > 0 ? 4 : count('not measured') > 0 ? 3 : 0;
