/** What both kinds of recording are given. */

import { mkdirSync } from 'node:fs';
import { dirname, relative } from 'node:path';
import { privateEnvValues, type Redactor } from '../../programs/index.ts';
import type { TranslatedProgram } from '../../project/index.ts';
import { fillEnvValues, hideEnvValues, type Recording, writeHar } from '../../recording/index.ts';
import { secretVariablesOf } from '../check/program/secrets.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { rerunCommand } from '../shell/rerun.ts';
import type { Io } from '../shell/verb.ts';

export interface RecordJob {
  /** The definition, as the user has named it. */
  readonly file: string;
  /** With one instance, without its recording, and with the command of `--run` as its `client`. */
  readonly program: TranslatedProgram;
  /** Of the HAR file. */
  readonly path: string;
  /** Those of the operations that were written by hand. */
  readonly takenNames: readonly string[];
  /** The recording to add to. Null if there is none, or if it is to be replaced. */
  readonly earlier: Recording | null;
  readonly envFiles: readonly string[];
  readonly args: Arguments;
  /** It prints no secret. */
  readonly io: Io;
  readonly redact: Redactor;
}

/** Throws LC_FILE or LC_USAGE. */
export function saveRecording({ path, envFiles, io }: RecordJob, recording: Recording): void {
  const values = privateEnvValues(envFiles, secretVariablesOf(io));
  const hidden = hideEnvValues(recording, values);
  // `check` runs the saved command.
  if (fillEnvValues({ ...hidden, entries: [] }, (name) => values.get(name)).tests?.command !== recording.tests?.command)
    throw usageError('the command of --run holds a secret, so it cannot be saved: put it into a script of package.json, and name that');
  mkdirSync(dirname(path), { recursive: true });
  writeHar(relative('.', path), hidden);
}

/** Races come first. Crashes and retries take several times as long. */
export function describeNextCheck({ file, args }: RecordJob): string {
  const command = rerunCommand(['check', /^\.{0,2}\//.test(file) ? file : `./${file}`], {
    faults: 'none',
    'no-fence': args.has('no-fence'),
  });
  return `Next: ${command}${args.has('database') ? ' --database URL' : ''}`;
}
