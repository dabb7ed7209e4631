/** Finds the env files that the code of a service loads by itself. Their order is an estimate, which the running service does not depend on. */
import { posix } from 'node:path';
import { isFile } from '../../../base/node/optional-files.ts';
import { pathFrom, sourceFilesIn, textOfFile } from '../files.ts';

export interface LoadedFiles {
  /** A later file wins. They need not exist. */
  readonly paths: readonly string[];
  /** The source files that let an env file replace variables which are already set. */
  readonly overriders: readonly string[];
}

const SOURCE = /(?<![._](test|spec|d))\.([cm]?[jt]s|py|rb|go|php)$|^(package\.json|Gemfile)$/;
const NOT_OWN_CODE = /^(vendor|venv|site-packages|spec|docs?|examples?)$/;
const TOOL_FILE = /(^|\/)(scripts?\/|(jest|vite|vitest|playwright|cypress|webpack|drizzle|prisma)[.-][^/]*$)/;
const LOADER = /dotenv|loadEnvFile|ConfigModule\.forRoot|envFilePath|env_file|read_env/i;
const CASCADING_LOADER = /dotenv-flow|dotenv-rails|@next\/env|@adonisjs\/core|bootEnv\(/;
const OVERRIDES = /\boverride\s*[:=]\s*true|dotenv\.overload|dotenv\.parse\(|dotenv_values\(/i;
/** A quoted name of an env file, with the quoted folders before it, as in `join('..', '.env')`. */
const QUOTED_PATH = /((?:['"][\w./]+['"],\s*){0,4}?)['"`]([\w./-]*\.env(?:[.-][\w.-]*)?)['"`]/g;

/** The files of Next.js, dotenv-flow, Rails and Symfony. A later file wins. */
export const cascadeOf = (mode: string): readonly string[] => ['.env', `.env.${mode}`, '.env.local', `.env.${mode}.local`];

/** The paths in the order of their appearance. Each may begin at the working directory or at the source file. */
function pathsNamedIn(code: string, file: string, folder: string, mode: string): readonly string[] {
  const text = code
    .replace(/\$\{(__dirname|process\.cwd\(\)|import\.meta\.dirname)\}/g, '.')
    .replace(/\$\{[^}]*\}/g, mode)
    .replace(/\.env\.(['"])\s*\+/g, `.env.${mode}$1`);
  return [...text.matchAll(QUOTED_PATH)].flatMap(([, parents = '', name = '']) => {
    const isForOtherMode = /test|e2e|staging|prod|example|sample/.test(posix.basename(name)) && !name.includes(mode);
    if (isForOtherMode || /^(process|import\.meta)\./.test(name)) return [];
    const path = posix.join('.', ...(parents.match(/[\w./]+/g) ?? []), name);
    const bases = /dirname|import\.meta/.test(code) ? [posix.dirname(file), folder] : [folder];
    const candidates = bases.map((base) => pathFrom(base, path));
    return candidates.find(isFile) ?? candidates;
  });
}

/** `mode` is the service's NODE_ENV. */
export function findLoadedFiles(folder: string, mode = 'development'): LoadedFiles {
  const paths: string[] = [];
  const overriders: string[] = [];
  for (const file of sourceFilesIn(folder, SOURCE, NOT_OWN_CODE)) {
    const code = textOfFile(file).replace(/^[ \t]*(#|\/\/|\*).*/gm, '');
    if (CASCADING_LOADER.test(code)) paths.unshift(...['.env.defaults', ...cascadeOf(mode)].map((name) => posix.join(folder, name)));
    if (!LOADER.test(code) || file.endsWith('.json')) continue;
    if (OVERRIDES.test(code)) overriders.push(file);
    if (TOOL_FILE.test(posix.relative(folder, file))) continue;
    const named = pathsNamedIn(code, file, folder, mode);
    if (OVERRIDES.test(code)) paths.push(...named);
    else paths.unshift(...named.toReversed());
    if (named.length === 0 || /dotenv\/config|(config|load_dotenv|loadEnvFile)\(\)/.test(code)) paths.unshift(posix.join(folder, '.env'));
  }
  return { paths: [...new Set(paths.toReversed())].toReversed(), overriders };
}
