/** The variables that a real process may load by itself from the env files of its project. */
import { basename } from 'node:path';
import { attempt } from '../../base/node/attempt.ts';
import { isFile } from '../../base/node/optional-files.ts';
import { readEnvFile, type Variables } from './env-file.ts';

const EXAMPLE_FILE = /(^|[._-])(ex[ae]mpl[eo]|ejemplo|sample|template|tpl|dist|schema)([._-]|$)/i;

/** A higher rank wins, as in the usual loaders. */
function rankOf(path: string): number {
  const name = basename(path);
  return /^\.env(\.dev(elopment)?)?(\.local)?$/.test(name) ? 1 + Number(name.includes('.dev')) + 2 * Number(name.endsWith('.local')) : 0;
}

/** A file that cannot be read cannot be read by a service either. */
export function variablesOfFile(path: string, environment: Partial<Variables>): Variables {
  return attempt(() => (isFile(path) ? readEnvFile(path, environment, 'dotenv-expand') : {})) ?? {};
}

/** `envFiles` begins with the nearest. Files for other stages count too, because a server such as `next start` loads `.env.production`. */
export function loadedVariables(envFiles: readonly string[], environment: Partial<Variables>): Variables {
  const own = envFiles.filter((path) => !EXAMPLE_FILE.test(basename(path))).toSorted((a, b) => rankOf(b) - rankOf(a));
  return Object.assign({}, ...own.toReversed().map((path) => variablesOfFile(path, environment)));
}
