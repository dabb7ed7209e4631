/** Recognises env files and their examples by their names. */
import { posix } from 'node:path';
import { filesIn, isReadableFile } from '../files.ts';

/** In the order of preference. */
const OWN_FILES = ['.env', '.env.development', '.env.local', '.env.development.local', '.env.dev'];
const EXAMPLE_WORD = /[._-](ex[ae]mpl[eo]|ejemplo|sample|template|dist|defaults|tpl)(?=[._-]|$)|^(example|sample|template)(?=[._-])/i;
const FOR_ANOTHER_PLACE = /prod|staging|test|docker|compose|\bci\b/i;

function rank(name: string): number {
  return FOR_ANOTHER_PLACE.test(name) ? 2 : Number(!/^\.env\.\w+$/.test(name));
}

/** False for a developer's own file, whose values must not be copied. */
export const isExample = (path: string): boolean => EXAMPLE_WORD.test(posix.basename(path));

/** The name that an example is copied to, without a leading dot. */
const stemOf = (name: string): string => name.replace(EXAMPLE_WORD, '').replace(/^[._-]/, '');

const examplesIn = (folder: string): readonly string[] =>
  filesIn(folder)
    .filter((name) => isExample(name) && !/\.([cm]?[jt]s|json|ya?ml|md)$/.test(name) && isReadableFile(posix.join(folder, name)))
    .toSorted((a, b) => rank(a) - rank(b));

/** The example that a developer would copy to `path`. */
export function exampleOf(path: string): string | undefined {
  const { dir, base } = posix.parse(path);
  const name = isExample(base) ? undefined : examplesIn(dir || '.').find((example) => stemOf(example) === stemOf(base));
  return name && posix.join(dir, name);
}

/** The files that could serve as the `.env` of a service, the best first. */
export function findEnvFiles(folder: string): readonly string[] {
  const examples = examplesIn(folder).filter((name) => /^env([._-]|$)/i.test(stemOf(name)));
  return [...OWN_FILES, ...examples].map((name) => posix.join(folder, name)).filter(isReadableFile);
}
