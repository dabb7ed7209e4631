/** The secrets that no output of real processes may show. */
import {
  createRedactor,
  isInPrivateFolder,
  type PublicNames,
  type Redactor,
  redactorOfSecrets,
  secretsOfVariable,
} from '../../../services/definition/index.ts';
import type { RealProgram } from '../../../services/real-runner/index.ts';
import { findSecrets, readHar } from '../../../services/recording/index.ts';
import type { Arguments } from '../../shell/arguments.ts';
import type { Io } from '../../shell/verb.ts';

/** The services inherit the developer's environment. Of its many variables, only these are taken for secrets. */
export const mayBeSecretVariable = (name: string): boolean =>
  /PASS(WORD|WD|PHRASE)|SECRET|(TOKEN|APIKEY)$|_(KEY|PASS|PWD|URL|URI|DSN)$/.test(name);

/** True for a copy, and for a private recording, such as a recording made on the developer's own SQLite file. */
export const usesOwnData = ({ isCopy, recording }: RealProgram): boolean => isCopy === true || isInPrivateFolder(recording?.path ?? '');

/** The passwords, tokens and cookies of a private recording. Other recordings are committed, so their values are not secret. */
export function credentialsOfRecording(program: RealProgram): readonly string[] {
  if (program.recording === undefined || !usesOwnData(program)) return [];
  const values = [...findSecrets(readHar(program.recording.path).entries, []).keys()];
  return values.filter((value) => !value.includes('{{env:')).flatMap((value) => secretsOfVariable('SECRET', value));
}

export function redactorFor(
  envFiles: readonly string[],
  args: Arguments,
  io: Io,
  names?: PublicNames,
  more: readonly string[] = [],
): Redactor {
  const secrets = [
    ...more,
    ...[...args.texts('database'), ...args.texts('from').filter((value) => value.includes('://'))].flatMap((url) =>
      secretsOfVariable('DATABASE_URL', url),
    ),
    ...Object.entries(io.environment).flatMap(([name, value = '']) => (mayBeSecretVariable(name) ? secretsOfVariable(name, value) : [])),
  ];
  const [ofFiles, ofOthers] = [createRedactor(envFiles, names), redactorOfSecrets(secrets, names)];
  return (text) => ofOthers(ofFiles(text));
}
