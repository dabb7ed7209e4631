/** The commands that the report of a simulated program offers. */

import { redactorOf } from '../../services/definition/index.ts';
import { exactNameOf } from '../../services/race-search/index.ts';
import { type Finding, ownOperationsOf, PROGRAM_SEEDS, type SearchedProgram } from '../../services/simulated-runner/index.ts';
import type { PageCommand } from '../../verdicts/report/index.ts';
import type { Arguments } from '../shell/arguments.ts';
import { type Command, commandLine } from '../shell/rerun.ts';
import { releaseToRepeat } from './upgrade-from.ts';

export interface Invocation {
  readonly file: string;
  readonly simulated: SearchedProgram;
  readonly args: Arguments;
}

/** The command with these options, and with those that decide how each run goes. */
export function simulateCommand({ file, simulated, args }: Invocation, options: Command['options']): Command {
  const same = {
    nodes: args.integer('nodes'),
    faults: args.text('faults'),
    jitter: args.has('jitter'),
    'keep-going': args.has('keep-going'),
    strict: args.has('strict'),
    accept: options.only === undefined ? undefined : args.texts('accept'),
    'upgrade-from': releaseToRepeat(simulated, args),
  };
  // Before it is quoted for a shell, or written into a test.
  const only = typeof options.only === 'string' && { only: redactorOf(simulated.program)(options.only) };
  return { words: ['simulate', file], options: { ...options, ...only, ...same } };
}

export const rerunCommandOf = (invocation: Invocation, finding: Finding): Command =>
  simulateCommand(invocation, finding.origin === 'seed' ? { seed: finding.failure.seed } : { only: exactNameOf(finding) });

/** On changed code a seed gives another run, whose faults may miss the bug. So the search goes on from that seed. */
export function fixCheckOf(invocation: Invocation, finding: Finding): Command {
  if (finding.origin === 'comparison') return rerunCommandOf(invocation, finding);
  const extent = ownOperationsOf(invocation.simulated) === null ? { seeds: PROGRAM_SEEDS } : { until: 'covered' };
  return simulateCommand(invocation, { seed: finding.failure.seed, ...extent });
}

/** Null if `check` cannot show the finding. A service without a database server may keep its data in the user's own files. */
function realCheckOf({ file, simulated, args }: Invocation, finding: Finding): Command | null {
  const program = ownOperationsOf(simulated);
  if (finding.showsInRealTime !== true || program === null || program.databases.length === 0) return null;
  if (program.replicas !== undefined || simulated.rollouts !== undefined || !program.compare) return null;
  const options = {
    only: redactorOf(program)(exactNameOf(finding)),
    nodes: args.integer('nodes'),
    faults: args.text('faults'),
    strict: args.has('strict'),
  };
  return { words: ['check', file], options };
}

/** The command that follows the one which repeats a finding, if there is any. */
export function furtherCommands(invocation: Invocation, finding: Finding): readonly PageCommand[] {
  if (ownOperationsOf(invocation.simulated) === null) return [];
  if (finding.origin === 'seed') return [{ label: 'After a fix', text: commandLine(fixCheckOf(invocation, finding)) }];
  const real = realCheckOf(invocation, finding);
  return real === null ? [] : [{ label: 'On real processes', text: commandLine(real) }];
}
