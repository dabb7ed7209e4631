/**
 * The frame of the command line. It finds the command, parses its arguments, and turns every error into one sentence and
 * an exit code.
 */

import { exitCodes } from '../../base/core/index.ts';
import { parseArguments, suggestion, usageError } from './arguments.ts';
import { describeFailure, errorField, failureOf, printsJsonErrors, withoutLogins } from './failure.ts';
import { generalHelp, nextCommands, verbHelp } from './help.ts';
import type { Io, Verb, VerbEntry } from './verb.ts';
import { verbs as allVerbs, loaded } from './verbs.ts';
import { version } from './version.ts';

type Verbs = readonly (VerbEntry | Verb)[];

async function find(name: string, verbs: Verbs): Promise<Verb> {
  const verb = verbs.find((each) => each.name === name);
  if (verb !== undefined) return loaded(verb);
  throw usageError(`there is no command ${JSON.stringify(name)}; ${suggestion(name, [...verbs.map((each) => each.name), 'help'])}`, {
    verb: name,
  });
}

async function dispatch(args: readonly string[], io: Io, verbs: Verbs): Promise<number> {
  const [name, ...rest] = args;
  if (name === undefined) io.out(nextCommands(io.width));
  else if (name === '--help' || name === '-h') io.out(generalHelp(verbs, io.width));
  else if (name === '--version' || name === '-v') io.out(version());
  else if (name === 'help') {
    const asked = rest.find((word) => word !== 'help' && !word.startsWith('-'));
    io.out(asked === undefined ? generalHelp(verbs, io.width) : verbHelp(await find(asked, verbs), io.width));
  } else if (name.startsWith('-'))
    throw usageError(`there is no option ${name} before the command; ${suggestion(name, ['--help', '--version'])}`, { option: name });
  else {
    const verb = await find(name, verbs);
    const end = rest.indexOf('--');
    const options = end < 0 ? rest : rest.slice(0, end);
    if (!options.includes('--help') && !options.includes('-h')) return verb.run(parseArguments(verb, rest), io);
    io.out(verbHelp(verb, io.width));
  }
  return exitCodes.pass;
}

/** Prints an error as one sentence and returns the exit code. Stack traces appear only with LIGHTCONE_DEBUG=1. */
export function explain(thrown: unknown, io: Io): number {
  if (io.environment.LIGHTCONE_DEBUG === '1' && thrown instanceof Error) io.err(withoutLogins(String(thrown.stack)));
  const failure = failureOf(thrown);
  io.err(describeFailure(failure));
  return failure.exit;
}

/** A command that fails before it has a document of its own prints its error as the document. */
async function dispatchWithJsonErrors(args: readonly string[], io: Io, verbs: Verbs): Promise<number> {
  let [hasPrinted, hasReport] = [false, false];
  const out: Io['out'] = (text) => {
    hasPrinted = true;
    io.out(text);
  };
  const handOver: Io['handOver'] = (report) => {
    hasReport = report !== null;
    io.handOver?.(report);
  };
  try {
    return await dispatch(args, { ...io, out, ...(io.handOver && { handOver }) }, verbs);
  } catch (error) {
    if (!hasPrinted && !hasReport) io.out(JSON.stringify(errorField(failureOf(error)), null, 2));
    throw error;
  }
}

/** Runs one command and returns its exit code. It never throws. */
export async function run(args: readonly string[], io: Io, verbs: Verbs = allVerbs): Promise<number> {
  try {
    return await (printsJsonErrors(args) ? dispatchWithJsonErrors : dispatch)(args, io, verbs);
  } catch (error) {
    return explain(error, io);
  }
}
