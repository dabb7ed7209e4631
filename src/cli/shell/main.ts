/**
 * The frame of the command line. It finds the command, parses its arguments, and turns every error into one sentence and
 * an exit code.
 */

import { errorKinds, exitCodes, hideSecrets, InvariantViolation, LightconeError } from '../../base/core/index.ts';
import { parseArguments, suggestion, usageError } from './arguments.ts';
import { generalHelp, nextCommands, verbHelp } from './help.ts';
import { fileError } from './output-file.ts';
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

/** Whatever a user typed at the wrong place: no password of an address is repeated. */
const withoutLogins = (text: string): string => hideSecrets(text, { kind: 'own' });

/** Prints an error as one sentence and returns the exit code. Stack traces appear only with LIGHTCONE_DEBUG=1. */
export function explain(thrown: unknown, io: Io): number {
  const error = fileError(thrown);
  if (io.environment.LIGHTCONE_DEBUG === '1' && thrown instanceof Error) io.err(withoutLogins(String(thrown.stack)));
  if (error instanceof LightconeError) {
    io.err(withoutLogins(error.code === 'LC_INTERRUPTED' ? error.message : `${error.code}: ${error.message}`));
    return error.exit;
  }
  if (error instanceof InvariantViolation) {
    io.err(`broken invariant ${error.message}`);
    return exitCodes.violation;
  }
  if (error instanceof RangeError && /allocation failed|Invalid (typed )?array (buffer )?length/i.test(error.message)) {
    io.err(`LC_MEMORY: memory ran out (${errorKinds.LC_MEMORY.advice})`);
    return errorKinds.LC_MEMORY.exit;
  }
  io.err(`LC_BUG: ${error instanceof Error ? error.message : String(error)} (${errorKinds.LC_BUG.advice})`);
  return errorKinds.LC_BUG.exit;
}

/** Runs one command and returns its exit code. It never throws. */
export async function run(args: readonly string[], io: Io, verbs: Verbs = allVerbs): Promise<number> {
  try {
    return await dispatch(args, io, verbs);
  } catch (error) {
    return explain(error, io);
  }
}
