/** `lightcone validate` runs the validation suite on a simulated cluster. */
import { simulatorTarget, type TestResult, validate, validationExit, validationJson } from '../../runner/index.ts';
import type { Arguments } from '../shell/arguments.ts';
import { listed } from '../shell/listed.ts';
import { annotate, wrapped } from '../shell/report.ts';
import { rerunCommand } from '../shell/rerun.ts';
import type { Io, Verb } from '../shell/verb.ts';
import { protocolNamed, validatedNames } from '../simulate/protocols.ts';
import { resultInWords, skippedInWords, summaryInWords, titleOf } from './validate-words.ts';

const TESTS = 7;

/** Prints a summary, then each test. Tests that do not apply come last, grouped by their reason. */
function show(io: Io, protocol: string, results: readonly TestResult[]): void {
  io.out(`\n${wrapped(summaryInWords(protocol, results), '', io.width)}\n`);
  for (const result of results) if (result.verdict !== 'SKIP') io.out(resultInWords(result, io.width));
  const skipped = results.filter(({ verdict }) => verdict === 'SKIP');
  for (const reason of new Set(skipped.map((result) => result.reason ?? 'it does not apply')))
    io.out(
      skippedInWords(
        skipped.filter((result) => (result.reason ?? 'it does not apply') === reason),
        reason,
        io.width,
      ),
    );
}

async function run(args: Arguments, io: Io): Promise<number> {
  const protocol = args.text('protocol') ?? 'raft';
  const nodes = args.integer('nodes') ?? 5;
  const seed = args.integer('seed') ?? 1;
  const operations = args.integer('operations') ?? 1000;
  const processes = args.integer('processes') ?? 16;
  const json = args.has('json');
  const rerun = rerunCommand(['validate'], {
    protocol,
    nodes,
    seed,
    byzantine: args.integer('byzantine'),
    operations: args.integer('operations'),
    processes: args.integer('processes'),
    json,
  });
  const { subject, tolerates } = protocolNamed(protocol);
  const made = subject();
  const byzantine = args.integer('byzantine') ?? Math.max(1, made.survivesLiars?.(nodes, {}) ?? 0);
  const target = simulatorTarget(made, nodes, tolerates);
  const startMs = io.nowMs();
  if (!json) io.out(`Validating ${target.name}, seed ${seed}; times are virtual.`);
  const results: TestResult[] = [];
  const report = await validate(target, {
    seed,
    rerun,
    byzantine,
    linearizability: { operations, processes },
    onProgress: async (test, finished, of) => {
      io.progress(`test ${results.length + 1} of ${TESTS}: ${titleOf(test)}${of > 1 ? `, ${finished} of ${of}` : ''}`);
      io.breathe(() => `${results.length} of ${TESTS} tests done; again: ${rerun}`);
    },
    onResult: (result) => void results.push(result),
  });
  for (const result of results) if (result.verdict === 'FAIL') annotate(io, titleOf(result.test), result.reason ?? 'failed');
  if (json) {
    io.out(JSON.stringify(validationJson(report), null, 2));
    return validationExit(report);
  }
  show(io, protocol, results);
  const count = (verdict: string): number => results.filter((result) => result.verdict === verdict).length;
  const sums = ['PASS', 'FAIL', 'UNKNOWN', 'SKIP'].map((verdict) => `${count(verdict)} ${verdict}`).join(', ');
  io.out(`\n${sums} in ${((io.nowMs() - startMs) / 1000).toFixed(1)} s.\nSeed ${seed}; again: ${rerun}`);
  return validationExit(report);
}

export const validateVerb: Verb = {
  ...listed.validate,
  positionals: [],
  options: [
    { name: 'protocol', kind: 'choice', value: 'NAME', choices: validatedNames, summary: 'protocol of the cluster', default: 'raft' },
    { name: 'nodes', kind: 'integer', value: 'N', min: 3, max: 15, summary: 'number of servers', default: '5' },
    {
      name: 'byzantine',
      kind: 'integer',
      value: 'F',
      min: 1,
      max: 5,
      summary: 'number of Byzantine nodes in the Byzantine tests',
      default: 'as many as the protocol tolerates',
    },
    {
      name: 'operations',
      kind: 'integer',
      value: 'N',
      min: 50,
      max: 100_000,
      summary: 'number of operations in the linearizability test',
      default: '1000',
    },
    {
      name: 'processes',
      kind: 'integer',
      value: 'N',
      min: 5,
      max: 64,
      summary: 'number of clients in the linearizability test',
      default: '16',
    },
    { name: 'seed', kind: 'integer', value: 'S', max: 4_294_967_295, summary: 'seed of all random choices', default: '1' },
    { name: 'json', kind: 'flag', summary: 'print the report as JSON' },
  ],
  examples: [
    ['validate', 'tests Raft on five nodes'],
    ['validate --protocol pbft --nodes 4 --byzantine 1', 'tests PBFT with one Byzantine node of four'],
    ['validate --nodes 3 --operations 50', 'tests a smaller cluster for a shorter time'],
    ['validate --seed 7 --json', 'prints the report for other programs'],
  ],
  run,
};
