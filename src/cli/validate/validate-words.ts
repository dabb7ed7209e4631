/** Describes the result of the validation suite: one sentence about all tests, then a few lines for each. */
import { type Property, type TestResult, worstTestVerdict } from '../../clusters/suites/index.ts';
import { fieldsInWords, figure, wrapped } from '../shell/report.ts';

/** What each finding of a test says about the target. */
const violations: { readonly [P in Property]: string } = {
  'split-brain': 'had a split brain',
  consistency: 'gave a client a stale or wrong value',
  durability: 'lost acknowledged writes',
  convergence: 'did not bring all replicas up to date in time',
  progress: 'stopped working although a quorum was connected',
  invariants: 'broke an invariant of its protocol',
  'byzantine-tolerance': 'did not withstand nodes that lie',
};

interface Subject {
  /** The claim if all its tests pass. */
  readonly held: string;
  readonly noun: string;
  /** A finding of any test about one of these contradicts the claim. */
  readonly deniedBy: readonly Property[];
}

/** What the tests are about. */
const subjects = {
  leader: { held: 'had no split brain in network partitions', noun: 'split brain', deniedBy: ['split-brain', 'invariants'] },
  convergence: { held: 'brought all replicas up to date', noun: 'replication', deniedBy: ['convergence', 'durability', 'invariants'] },
  linearizability: {
    held: 'never gave a client a stale or lost value',
    noun: 'answers to clients',
    deniedBy: ['consistency', 'durability', 'invariants'],
  },
  lies: { held: 'kept working correctly while nodes lied', noun: 'nodes that lie', deniedBy: ['byzantine-tolerance'] },
} satisfies { readonly [name: string]: Subject };

interface Told {
  readonly subject: keyof typeof subjects;
  readonly title: string;
  /** `{field}` stands for a field of the result. If a field is unknown, the sentence is omitted. */
  readonly says: string;
  /** Each is appended if its fields are known. */
  readonly adds?: readonly string[];
}

const tests: { readonly [test: string]: Told } = {
  network_partition_split_brain: {
    subject: 'leader',
    title: 'A long partition',
    says: 'leaders in one term, or sides that accepted writes: at most {leadersElected}',
  },
  split_brain_prevention: {
    subject: 'leader',
    title: 'Every kind of partition',
    says: '{scenariosPassed} of {scenariosTested} partitions passed',
  },
  network_partition_convergence: {
    subject: 'convergence',
    title: 'Updates during a partition',
    says: 'all nodes had the {updatesAcknowledged} acknowledged updates {convergenceTimeSeconds} s after it ended (limit {boundSeconds} s)',
  },
  eventual_consistency_bounds: {
    subject: 'convergence',
    title: 'Many writes at once',
    says: 'all nodes had {writesPerformed} writes {actualConvergenceMs} ms after the last one (limit {consistencySlaMs} ms)',
    adds: [
      ', and {convergenceAfterHealMs} ms after a partition (limit {boundMs} ms)',
      ', in the slowest of {batches} batches: all at once took too long to read back',
    ],
  },
  linearizability_violations: {
    subject: 'linearizability',
    title: 'Concurrent reads and writes',
    says: '{concurrentOperations} operations by {processes} clients, {operationsAcknowledged} of them acknowledged; violations of linearizability: {linearizabilityViolations}',
  },
  network_partition_byzantine: {
    subject: 'lies',
    title: 'Nodes that lie during a partition',
    says: '{actualNodes} nodes; this many liars need at least {requiredNodes}',
    adds: ['; lies were seen in {attemptsWithLies} runs'],
  },
  byzantine_fault_tolerance: {
    subject: 'lies',
    title: 'Nodes that lie',
    says: '{successfulConsensus} of {consensusAttempts} runs with {byzantineNodes} of {totalNodes} nodes lying went on correctly',
    adds: ['; lies were seen in {attemptsWithLies} runs'],
  },
};

/** Rounds to three digits. */
const rounded = (value: number): string => figure(Number.isInteger(value) ? value : Number(value.toPrecision(3)));

/** Null if one of the template's fields is unknown. */
function filled(template: string | undefined, fields: TestResult['fields']): string | null {
  const names = [...(template ?? '').matchAll(/\{(\w+)\}/g)].map(([, name]) => name as string);
  if (template === undefined || names.some((name) => typeof fields[name] !== 'number')) return null;
  return template.replace(/\{(\w+)\}/g, (_whole, name: string) => rounded(fields[name] as number));
}

export function says({ test, fields }: TestResult): string {
  const sentence = filled(tests[test]?.says, fields);
  if (sentence === null) return fieldsInWords(fields);
  const faults = Array.isArray(fields.faultsInjected) ? `; faults: ${fields.faultsInjected.join(', ') || 'none'}` : '';
  return [sentence, ...(tests[test]?.adds ?? []).map((template) => filled(template, fields) ?? ''), faults].join('');
}

export const titleOf = (test: string): string => tests[test]?.title ?? test;

const INDENT = ' '.repeat(11);

/** Describes a test that ran: its verdict, the reason if it did not pass, and the measurements. */
export function resultInWords(result: TestResult, width: number): string {
  const lines = [`  ${result.verdict.padEnd(9)}${titleOf(result.test)}`];
  if (result.reason !== undefined) lines.push(wrapped(result.reason, INDENT, width));
  lines.push(wrapped(says(result), INDENT, width));
  for (const limit of result.notTested ?? []) lines.push(wrapped(`not tested: ${limit}`, INDENT, width));
  return lines.join('\n');
}

/** Describes the tests that do not apply, all for the same reason. */
export function skippedInWords(results: readonly TestResult[], reason: string, width: number): string {
  const titles = results.map(({ test }) => `  ${'SKIP'.padEnd(9)}${titleOf(test)}`);
  return [...titles, wrapped(reason, INDENT, width)].join('\n');
}

const joined = (parts: readonly string[], last: string): string =>
  parts.length < 2 ? parts.join('') : `${parts.slice(0, -1).join(', ')} ${last} ${parts.at(-1)}`;

/** States in one sentence what the tests found, whichever test found it, and then what held and what was not tested. */
export function summaryInWords(name: string, results: readonly TestResult[]): string {
  if (results.every(({ verdict }) => verdict === 'SKIP')) return `UNKNOWN: no test applies to ${name}, so nothing was validated.`;
  const violated = new Set(results.flatMap((result) => result.violated ?? []));
  const failed = (Object.keys(violations) as Property[])
    .filter((property) => violated.has(property))
    .map((property) => violations[property]);
  const verdictOn = (subject: string): string =>
    worstTestVerdict(results.filter(({ test }) => tests[test]?.subject === subject).map(({ verdict }) => verdict));
  const undenied = Object.entries<Subject>(subjects).filter(([, { deniedBy }]) => !deniedBy.some((property) => violated.has(property)));
  const list = (verdict: string, form: 'held' | 'noun'): string[] =>
    undenied.filter(([subject]) => verdictOn(subject) === verdict).map(([, words]) => words[form]);
  const [open, held, skipped] = [list('UNKNOWN', 'noun'), list('PASS', 'held'), list('SKIP', 'noun')];
  const parts = [
    ...(failed.length > 0 ? [joined(failed, 'and')] : []),
    ...(held.length > 0 ? [joined(held, 'and')] : []),
    ...(open.length > 0 ? [`not decided: ${joined(open, 'and')}`] : []),
    ...(skipped.length > 0 ? [`not tested: ${joined(skipped, 'and')}`] : []),
  ];
  return `${worstTestVerdict(results.map(({ verdict }) => verdict))}: ${name}${failed.length + held.length > 0 ? ' ' : ': '}${parts.join('; ')}.`;
}
