/** Generates bench/README.md from the records of the benchmarks: the headline figures, and every bar that is not met. */
import { BASELINE, FASTER, NO_SLOWER } from '../bench/measure.ts';
import { HEADLINES, type Headline } from './bench-headlines.ts';
import { type BenchRecord, type Origin, type Row, rowOfFigure, rowOfTiming } from './bench-record.ts';

const LIMITS = `* **The public bugs were chosen among those that Lightcone can simulate,** so their figures do not say what share of all bugs it finds.
  The first tries say best what to expect of further bugs. The costs were measured later, and some faults were designed for these bugs.
* On the bugs that both find, the stress test is about four times cheaper. The simulator's recorded time can also lack that of its database servers,
  which is a quarter of the whole in the checkout example.
* A model wrote and labelled the services of the zoo, and the comparison was developed with them.
  [The first tries](../docs/testing/first-tries.md) on other people's applications had more misses.`;

const USAGE = `## Running the benchmarks

\`\`\`sh
npm run bench -- --against ${BASELINE} raft trace
\`\`\`

Without names, all benchmarks run. Each writes \`records/NAME.json\` and this page. The exit code is 4 if a bar is missed, 3 if one is not
measured, and 5 if a benchmark fails.

| option | |
|---|---|
| \`--against REF\` | also measures the timings on that commit. Only a comparison with ${BASELINE} is recorded; against another commit, each bar of a timing is \`${NO_SLOWER}\` |
| \`--rounds N\` | how often each side runs. The default is 1 to 6, depending on the benchmark |
| \`--only-timings\` | runs only what is compared with REF, and keeps the other figures of the record |

## Bars of time

A *bar* is the target of a figure. Machines differ, so each bar of time is a ratio within one run: to a peer, to the same work without Lightcone, or to release ${BASELINE}.

* A *timing* is compared with that release. \`--against\` exports, installs and builds the commit once, in \`$XDG_CACHE_HOME/lightcone/against\`
  (by default in \`~/.cache\`). Both sides then run this checkout's benchmarks and workloads, in alternating processes.
* The ratio is this checkout's time divided by the release's time, also for a rate, so less is better. Each side counts with its best round.
* Two runs of the same code differ by up to 15 %. So \`${NO_SLOWER}\` means "no slower". On a shared machine a single round can differ by
  half, so repeat a surprising ratio with more \`--rounds\`. A bar that asks for a gain has no such allowance, and is at most
  \`${FASTER}\`. For short latencies, a difference below the timing's resolution is shown as "within noise", and counts as no change.
* A timing is *not measured* without \`--against\`, if the other commit cannot run it, or if the two sides did different work. It then never meets its bar.`;

const hardwareOf = ({ machine }: Origin): string => `${machine.cpu}, ${machine.cores} cores, Node.js ${machine.node}`;

function headlineTable(records: readonly BenchRecord[], headlines: readonly Headline[]): string[] {
  const machines: string[] = [];
  const rows = headlines.map(({ benchmark, title, result, method }) => {
    const record = records.find(({ name }) => name === benchmark);
    if (record === undefined) throw new Error(`the headline "${title}" needs a record of ${benchmark}`);
    const text = result((metric) => {
      const figure = record.figures.find((each) => each.metric === metric);
      // A benchmark leaves out the figures whose peer or server is missing.
      if (figure === undefined || figure.value === null) return { value: 'not measured', note: 'not measured', number: Number.NaN };
      const { value, note, verdict } = rowOfFigure(figure);
      const mark = verdict === 'MISSED' ? ' (**misses its target**)' : '';
      return { value: value + mark, note: note + mark, number: figure.value };
    });
    if (!machines.includes(hardwareOf(record))) machines.push(hardwareOf(record));
    return `| ${title} | ${text} | ${method} | \`${benchmark}\` | ${machines.indexOf(hardwareOf(record)) + 1} |`;
  });
  return [
    '| what | result | method | benchmark | machine |',
    '|---|---|---|---|---|',
    ...rows,
    '',
    ...machines.map((hardware, i) => `Machine ${i + 1}: ${hardware}.`),
  ];
}

function resultOf({ verdict, value, reference, ratio }: Row): string {
  if (verdict === 'not measured') return verdict;
  return reference === '' ? value : `${ratio} (${value} against ${reference})`;
}

function missedTargets(records: readonly BenchRecord[]): string[] {
  const targets = records.flatMap(({ name, figures, comparison }) =>
    [...figures.map(rowOfFigure), ...(comparison?.timings ?? []).map(rowOfTiming)]
      .filter(({ bar }) => bar !== '')
      .map((row) => ({ name, ...row })),
  );
  const unmet = targets.filter(({ verdict }) => verdict !== 'met');
  return [
    `Of ${targets.length} targets, these ${unmet.length} are missed or not measured. A result with "against" is [a ratio of time to an older release](#bars-of-time).`,
    '',
    '| benchmark | metric | result | target |',
    '|---|---|---|---|',
    ...unmet.map((row) => `| \`${row.name}\` | ${row.metric} | ${resultOf(row)} | ${row.bar} |`),
  ];
}

const recordList = (records: readonly BenchRecord[]): string[] => [
  'In the repository, `bench/records` has a file `NAME.json` for each benchmark, with all its figures, their notes, the date, the commit and the machine.',
  "The method is at the top of the benchmark's source file, or in `bench/real-bugs/README.md`, `bench/zoo/README.md`, `bench/products/README.md` and `bench/many-operations/README.md`.",
  '',
  `The benchmarks are ${records.map(({ name }) => `\`${name}\``).join(', ')}.`,
];

export function benchPage(records: readonly BenchRecord[], headlines: readonly Headline[] = HEADLINES): string {
  const parts = [
    '# Benchmarks',
    '## Headline figures',
    headlineTable(records, headlines).join('\n'),
    LIMITS,
    '## Missed targets',
    missedTargets(records).join('\n'),
    '## Records',
    recordList(records).join('\n'),
    USAGE,
  ];
  return `${parts.join('\n\n')}\n`;
}
