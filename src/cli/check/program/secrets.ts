/** The secrets that no output of real processes may show. */
import {
  createRedactor,
  type PublicNames,
  type Redactor,
  redactorOfSecrets,
  secretsOfVariable,
} from '../../../services/definition/index.ts';
import type { Arguments } from '../../shell/arguments.ts';
import type { Io } from '../../shell/verb.ts';

/** The services inherit the developer's environment. Of its many variables, only these are taken for secrets. */
export const mayBeSecretVariable = (name: string): boolean =>
  /PASS(WORD|WD|PHRASE)|SECRET|(TOKEN|APIKEY)$|_(KEY|PASS|PWD|URL|URI|DSN)$/.test(name);

export function redactorFor(envFiles: readonly string[], args: Arguments, io: Io, names?: PublicNames): Redactor {
  const secrets = [
    ...[...args.texts('database'), ...args.texts('from').filter((value) => value.includes('://'))].flatMap((url) =>
      secretsOfVariable('DATABASE_URL', url),
    ),
    ...Object.entries(io.environment).flatMap(([name, value = '']) => (mayBeSecretVariable(name) ? secretsOfVariable(name, value) : [])),
  ];
  const [ofFiles, ofOthers] = [createRedactor(envFiles, names), redactorOfSecrets(secrets, names)];
  return (text) => ofOthers(ofFiles(text));
}
