/** `lightcone demo` finds a known bug, shrinks the failure and explains it. It then shows the same run without the bug. */
import { exitCodes, LightconeError } from '../../base/core/index.ts';
import { makeSmall, search } from '../../clusters/suites/index.ts';
import { caseStudies, failurePatterns } from '../../protocols/case-studies/index.ts';
import { simulate } from '../../simulator/index.ts';
import type { Arguments } from '../shell/arguments.ts';
import { PROGRAM } from '../shell/help.ts';
import { listed } from '../shell/listed.ts';
import { counted, figure, wrapped } from '../shell/report.ts';
import { rerunCommand } from '../shell/rerun.ts';
import type { Io, Verb } from '../shell/verb.ts';
import { protocolNamed } from '../simulate/protocols.ts';
import { tellSmall } from '../simulate/simulate-report.ts';
import { tellStudy } from './tell-study.ts';

const MUTANT = 'follower-reads-alone';
const NODES = 3;
const MOST_SEEDS = 500;
const INTRODUCTION =
  'Raft replicates a key-value store on three nodes. This version has a bug: a follower answers reads from its own copy, which may be ' +
  'out of date (mutant follower-reads-alone). Lightcone simulates clients and faults, and checks only the answers that clients see.';

const studies = { ...caseStudies, ...failurePatterns };

async function findKnownBug(args: Arguments, io: Io): Promise<number> {
  const raft = protocolNamed('raft');
  const buggy = raft.subject(MUTANT, true);
  const firstSeed = args.integer('seed') ?? 1;
  io.out(wrapped(INTRODUCTION, '', io.width));
  io.out('');
  const result = await search({
    subject: buggy,
    seeds: MOST_SEEDS,
    firstSeed,
    nodes: NODES,
    mutant: MUTANT,
    onSeed: async (sofar) => {
      io.progress(`${figure(sofar.runs)} seeds, ${figure(sofar.steps)} steps`);
      io.breathe(() => `${counted(sofar.runs, 'seed')} tried, nothing found yet; again: ${PROGRAM} demo`);
      return true;
    },
  });
  const [failure] = result.failures;
  if (failure === undefined) throw new LightconeError('LC_BUG', `the demonstration found nothing in ${MOST_SEEDS} seeds from ${firstSeed}`);
  const { violation } = failure.result;
  const { steps, invoked } = failure.result;
  const where = `a run of ${figure(steps)} steps, ${counted(failure.plan.faults.length, 'fault')} and ${counted(invoked, 'operation')}`;
  io.out(wrapped(`Found at seed ${failure.seed}: ${violation?.invariant} is violated in ${where}.`, '', io.width));
  io.progress('shrinking the failure');
  const small = makeSmall(buggy, failure);
  const { after } = small;
  const parts = `${counted(after.faults, 'fault')} and ${counted(after.operations, 'operation')}`;
  io.out(`Shrunk to ${parts} in ${figure(small.attempts)} tries.`);
  io.out('');
  tellSmall(io, buggy, small);
  io.out('');
  const right = simulate(raft.subject(undefined, true), small.replay.plan);
  io.out(right.violation === null ? 'The same run without the bug: PASS.' : `The same run without the bug: ${right.violation.message}`);
  io.out(
    wrapped(
      'In a correct Raft, the leader confirms with a majority that it still leads before it answers a read (Raft, section 8; thesis, 6.4).',
      '',
      io.width,
    ),
  );
  io.out('');
  io.out(
    `Seed ${failure.seed}; again: ${rerunCommand(['simulate', 'raft'], { seed: failure.seed, nodes: NODES, mutant: MUTANT, 'black-box': true })}`,
  );
  io.out(`Next: ${PROGRAM} simulate raft --mutant list`);
  io.out(wrapped(`Case studies, each with its failure and its fix (demo NAME): ${Object.keys(caseStudies).join(', ')}`, '', io.width));
  return exitCodes.pass;
}

async function run(args: Arguments, io: Io): Promise<number> {
  const [name = ''] = args.positionals;
  const study = studies[name];
  if (study === undefined && args.has('json'))
    throw new LightconeError('LC_USAGE', `--json needs the name of a case study, as in \`${PROGRAM} demo overselling --json\``, {});
  if (study !== undefined && args.has('seed'))
    throw new LightconeError('LC_USAGE', `${name} is one fixed run and takes no --seed: leave it out`, { name });
  return study === undefined ? findKnownBug(args, io) : tellStudy(study(), args.has('json'), io);
}

export const demoVerb: Verb = {
  ...listed.demo,
  positionals: [{ name: 'name', required: false, choices: Object.keys(studies), summary: 'a case study or a failure pattern' }],
  options: [
    { name: 'seed', kind: 'integer', value: 'S', max: 4_294_967_295, summary: 'first seed', default: '1' },
    { name: 'json', kind: 'flag', summary: 'print a case study as JSON' },
  ],
  examples: [
    ['demo', 'takes about ten seconds; the exit code is 0 if the bug was found'],
    ['demo bitcoin-fork', 'the exit code is 0 if its failure and its fix were both shown'],
  ],
  run,
};
