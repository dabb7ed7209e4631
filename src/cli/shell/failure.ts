/** An error that has ended a command, as a sentence and as the document of `--json`. */
import { errorKinds, exitCodes, hideSecrets, InvariantViolation, LightconeError } from '../../base/core/index.ts';
import { fileError } from './output-file.ts';

export interface Failure {
  /** Null for a broken invariant. */
  readonly code: string | null;
  readonly message: string;
  readonly exit: number;
}

/** With `--json`, these commands print lines, or a value that a script stores. Other commands print exactly one JSON document. */
const VERBS_WITH_JSON_LINES: readonly string[] = ['config', 'gossip', 'up', 'watch'];

/** Hides the password of an address, wherever the user has typed it. */
export const withoutLogins = (text: string): string => hideSecrets(text, { kind: 'own' });

function classify(error: unknown): Failure {
  if (error instanceof LightconeError) return { code: error.code, message: withoutLogins(error.message), exit: error.exit };
  if (error instanceof InvariantViolation) return { code: null, message: `broken invariant ${error.message}`, exit: exitCodes.violation };
  if (error instanceof RangeError && /allocation failed|Invalid (typed )?array (buffer )?length/i.test(error.message))
    return { code: 'LC_MEMORY', message: `memory ran out (${errorKinds.LC_MEMORY.advice})`, exit: errorKinds.LC_MEMORY.exit };
  const message = error instanceof Error ? error.message : String(error);
  // Database servers pass on the text of ENOSPC.
  if (message.includes('No space left on device'))
    return { code: 'LC_DISK_FULL', message: `${message}: free some space, also in TMPDIR`, exit: errorKinds.LC_DISK_FULL.exit };
  return { code: 'LC_BUG', message: `${message} (${errorKinds.LC_BUG.advice})`, exit: errorKinds.LC_BUG.exit };
}

export const failureOf = (thrown: unknown): Failure => classify(fileError(thrown));

export const describeFailure = ({ code, message }: Failure): string =>
  code === null || code === 'LC_INTERRUPTED' ? message : `${code}: ${message}`;

/** Uses the unparsed arguments, so that an unknown command or option is reported as JSON too. */
export const printsJsonErrors = (words: readonly string[]): boolean =>
  words.includes('--json') && !VERBS_WITH_JSON_LINES.includes(words[0] ?? '');

/** The field `error` of `--json`. */
export const errorField = ({ code, message }: Omit<Failure, 'exit'>): object => ({ error: { code, message } });
