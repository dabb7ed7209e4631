/** The secrets that no output of real processes may show. */
import { createRedactor, type PublicNames, type Redactor, redactorOfSecrets, secretsOfVariable } from '../../../programs/index.ts';
import type { Arguments } from '../../shell/arguments.ts';
import type { Io } from '../../shell/verb.ts';

/** The services inherit the developer's environment. Of its many variables, only these are taken for secrets. */
const MAY_BE_SECRET = /PASSWORD|SECRET|TOKEN$|_KEY$|_(URL|URI|DSN)$/;

export const secretVariablesOf = ({ environment }: Io): readonly (readonly [name: string, value: string])[] =>
  Object.entries(environment).flatMap(([name, value = '']) => (MAY_BE_SECRET.test(name) ? [[name, value] as const] : []));

export function redactorFor(envFiles: readonly string[], args: Arguments, io: Io, names?: PublicNames): Redactor {
  const secrets = [
    ...args.texts('database').flatMap((url) => secretsOfVariable('DATABASE_URL', url)),
    ...secretVariablesOf(io).flatMap(([name, value]) => secretsOfVariable(name, value)),
  ];
  const [ofFiles, ofOthers] = [createRedactor(envFiles, names), redactorOfSecrets(secrets, names)];
  return (text) => ofOthers(ofFiles(text));
}
