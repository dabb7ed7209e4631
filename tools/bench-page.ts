/** Generates bench/README.md from the records of the benchmarks. */
import { BASELINE, FASTER, type Figure, NO_SLOWER } from '../bench/measure.ts';
import { type BenchRecord, type Origin, type Row, rowOfFigure, rowOfTiming } from './bench-record.ts';

const INTRODUCTION = `# Benchmarks

## CPU time for each found bug

The simulator and a stress test on real processes search for the same [publicly reported bugs](#real-bugs) in npm packages.
**The bugs were chosen among those that Lightcone can simulate,** so these figures do not say what share of all bugs it finds.
`;

const HEADLINE_METHOD = `* The cost of a side is all its CPU time, including that of its misses, divided by the bugs that it found.
  It covers only the bugs that both sides have searched for. The simulator's time includes shrinking and explaining the failure.
* The stress test injects no faults. It stops after the CPU time that the simulator used on that bug (at least 10 s), so a longer stress test
  might find more, and each of its misses would cost more.
* The simulator's results of commit 06b96769 and before can lack the time of its database servers, which is a quarter of the whole
  in the checkout example. They then understate its cost, and the time that the stress test was given.
* The costs are not those of first tries: some faults were designed for these bugs. A bug is *blind* if it was committed before the simulator
  first searched for it. The first tries say best what to expect of further bugs.
* False alarms: at the first try, the search without \`check\` reported a finding in 9 of 62 [correct, model-written services](../docs/guides/serial-comparison.md#how-often-it-is-right).
  The figures of [the zoo](#zoo) are better, because the comparison was developed with its services.
* A whole run takes hours, so the results are from several commits. Each names the commit of its run, or of the first record that had it.
`;

const USAGE = `## Running the benchmarks

\`\`\`sh
npm run bench -- --against ${BASELINE} raft trace
\`\`\`

Without names, all benchmarks run. Each writes \`records/NAME.json\` and this page. The exit code is 4 if a bar is missed, 3 if one is not
measured, and 5 if a benchmark fails. The methods of \`many-operations\`, \`real-bugs\` and \`zoo\` are in the repository, in the \`README.md\` of their folders in \`bench\`.

| option | |
|---|---|
| \`--against REF\` | also measures the timings on that commit. Only a comparison with ${BASELINE} is recorded; against another commit, each bar of a timing is \`${NO_SLOWER}\` |
| \`--rounds N\` | how often each side runs. The default is 1 to 6, depending on the benchmark |
| \`--only-timings\` | runs only what is compared with REF, and keeps the other figures of the record |

## Bars of time

Machines differ, so each bar of time is a ratio within one run: to a peer, to the same work without Lightcone, or to release ${BASELINE}.

* A *timing* is compared with that release. \`--against\` exports, installs and builds the commit once, in \`$XDG_CACHE_HOME/lightcone/against\`
  (by default in \`~/.cache\`). Both sides then run this checkout's benchmarks and workloads, in alternating processes.
* The ratio is this checkout's time divided by the release's time, also for a rate, so less is better. Each side counts with its best round.
* Two runs of the same code differ by up to 15 %. So \`${NO_SLOWER}\` means "no slower". On a shared machine a single round can differ by
  half, so repeat a surprising ratio with more \`--rounds\`. A bar that asks for a gain has no such allowance, and is at most
  \`${FASTER}\`. For short latencies, a row names the difference below which the ratio counts as 1.
* A timing is *not measured* without \`--against\`, if the other commit cannot run it, or if the two sides did different work. It then never meets its bar.`;

const originOf = ({ date, commit, machine }: Origin): string =>
  `${date.slice(0, 10)}, commit ${commit}, ${machine.cpu} (${machine.cores} cores), Node.js ${machine.node}`;

const titleOf = ({ metric, note }: Row): string => (note === '' ? metric : `${metric}<br>${note}`);

const figureTable = (figures: readonly Figure[]): string[] => [
  '| metric | value | bar | |',
  '|---|---:|---|---|',
  ...figures.map(rowOfFigure).map((row) => `| ${titleOf(row)} | ${row.value} | ${row.bar} | ${row.verdict} |`),
];

const timingTable = (rows: readonly Row[]): string[] => [
  `| timing | value | ${BASELINE} | ratio of time | bar | |`,
  '|---|---:|---:|---:|---|---|',
  ...rows.map((row) => `| ${titleOf(row)} | ${row.value} | ${row.reference} | ${row.ratio} | ${row.bar} | ${row.verdict} |`),
];

function timingSection(comparison: NonNullable<BenchRecord['comparison']>): string[] {
  const hasRun = comparison.timings.some(({ value }) => value !== null);
  return [...(hasRun ? ['', originOf(comparison)] : []), '', ...timingTable(comparison.timings.map(rowOfTiming))];
}

function section(record: BenchRecord): string[] {
  const { name, comparison } = record;
  const figures = record.figures.filter(({ isHeadline }) => isHeadline !== true);
  return [
    '',
    `## ${name}`,
    ...(figures.length === 0 ? [] : ['', originOf(record), '', ...figureTable(figures)]),
    ...(comparison === undefined ? [] : timingSection(comparison)),
  ];
}

export function benchPage(records: readonly BenchRecord[]): string {
  const headline = figureTable(records.flatMap(({ figures }) => figures.filter(({ isHeadline }) => isHeadline)));
  return `${[INTRODUCTION, ...headline, '', HEADLINE_METHOD, USAGE, ...records.flatMap(section)].join('\n')}\n`;
}
