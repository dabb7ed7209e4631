/** How often the validator gives the right verdict on a zoo of subtly broken clusters, and of correct but awkward ones. */
import type { Figure } from './measure.ts';
import { awkward } from './validator/awkward.ts';
import { brokenLeaders } from './validator/broken-leaders.ts';
import { brokenMerging } from './validator/broken-merging.ts';
import { runTest, type Specimen, type TestName, testNames } from './validator/specimen.ts';

export const name = 'validator';
export const nodeOptions = ['--max-semi-space-size=64', '--single-threaded-gc'];

const SEEDS = 20;

/** Runs one test, and prints a verdict that is not right. */
async function addVerdict(
  verdicts: Map<Specimen, string[]>,
  specimen: Specimen,
  test: TestName,
  seed: number,
  right: readonly string[],
): Promise<void> {
  const { verdict, reason = '' } = await runTest(specimen, test, seed);
  verdicts.set(specimen, [...(verdicts.get(specimen) ?? []), verdict]);
  if (!right.includes(verdict)) console.log(`  ${specimen.name}: ${verdict} in ${test}, seed ${seed}. ${reason}`);
}

const count = (verdicts: readonly string[], wanted: string): number => verdicts.filter((verdict) => verdict === wanted).length;

export async function run(): Promise<Figure[]> {
  // The stores refuse millions of requests, and nobody reads where.
  Error.stackTraceLimit = 0;
  const broken = [...brokenLeaders, ...brokenMerging];
  const verdicts = new Map<Specimen, string[]>();
  for (let seed = 1; seed <= SEEDS; seed++) {
    for (const specimen of broken) await addVerdict(verdicts, specimen, specimen.test, seed, [specimen.verdict ?? 'FAIL']);
    for (const specimen of awkward) for (const test of testNames) await addVerdict(verdicts, specimen, test, seed, ['PASS', 'SKIP']);
    console.log(`  seed ${seed} of ${SEEDS} done`);
  }
  const verdictsOf = (specimen: Specimen): string[] => verdicts.get(specimen) ?? [];
  const shares = broken.map((specimen) => (100 * count(verdictsOf(specimen), specimen.verdict ?? 'FAIL')) / SEEDS);
  const [passes, correct] = [count(broken.flatMap(verdictsOf), 'PASS'), awkward.flatMap(verdictsOf)];
  const ofCorrect = `${awkward.length} targets, ${correct.length - count(correct, 'SKIP')} runs of the tests that apply`;
  return [
    {
      metric: 'broken targets found in at least 95 % of runs',
      value: shares.filter((share) => share >= 95).length,
      unit: 'targets',
      bar: `= ${broken.length}`,
      note: `${SEEDS} seeds each, by the test that is meant for the fault`,
    },
    { metric: 'runs that found the hardest target', value: Math.min(...shares), unit: '% of runs', bar: '>= 95' },
    { metric: 'PASS for a broken target', value: passes, unit: 'runs', note: `of ${broken.length * SEEDS}` },
    { metric: 'FAIL for a correct target', value: count(correct, 'FAIL'), unit: 'runs', bar: '= 0', note: ofCorrect },
    { metric: 'UNKNOWN for a correct target', value: count(correct, 'UNKNOWN'), unit: 'runs' },
  ];
}
