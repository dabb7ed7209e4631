/** Finds the env files of a project. */
import { posix } from 'node:path';
import { filesIn } from '../files.ts';

export interface EnvFile {
  readonly path: string;
  /** False: it is a developer's own file, whose values must not be copied. */
  readonly isExample: boolean;
}

/** In the order of preference. */
const OWN_FILES = ['.env', '.env.development', '.env.local', '.env.development.local', '.env.dev'];
const EXAMPLE =
  /^\.?env([._-][\w.-]*)?[._-](ex[ae]mpl[eo]|ejemplo|sample|template|dist|defaults|tpl)([._-][\w.-]*)?$|^\.?(example|sample|template)[._-]env$/i;
const FOR_ANOTHER_PLACE = /prod|staging|test|docker|compose|\bci\b/i;

function rank(name: string): number {
  return FOR_ANOTHER_PLACE.test(name) ? 2 : Number(!/^\.env\.\w+$/.test(name));
}

/** The files that could serve as the `.env` of a service, the best first. `folders` begins with that of the service. */
export function findEnvFiles(folders: readonly string[]): readonly EnvFile[] {
  return [...new Set(folders)].flatMap((folder) => {
    const names = filesIn(folder);
    const own = OWN_FILES.filter((name) => names.includes(name)).slice(0, 1);
    const examples = names.filter((name) => EXAMPLE.test(name) && !/\.([cm]?[jt]s|json|ya?ml|md)$/.test(name));
    return [...own, ...examples.toSorted((a, b) => rank(a) - rank(b))].map((name) => ({
      path: posix.join(folder, name),
      isExample: !own.includes(name),
    }));
  });
}
