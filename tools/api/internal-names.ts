/**
 * Copies the mark of each internal name from its entry point to its built declaration.
 *
 * Editors sort a deprecated name last, and strike it out among automatic imports, only if its declaration has the tag.
 * In the source the tag stays on the entry point, because our own uses of these names are not deprecated.
 */
import { globSync, readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const MARK = '/** @deprecated Internal. */';
const TAG = '@deprecated Internal to Lightcone. It stays exported for programs that already use it.';

/** The names that the text of an entry point marks as internal. */
export const internalNamesIn = (text: string): string[] =>
  text
    .split(MARK)
    .slice(1)
    .flatMap((after) => /^\s*(?:type )?(\w+)/.exec(after)?.[1] ?? []);

/** The declaration file from which `file` re-exports the name. Undefined if it does not. */
function sourceOf(file: string, text: string, name: string): string | undefined {
  const path = new RegExp(`^export (?:type )?\\{[^}]*\\b${name}\\b[^}]*\\} from '(.*)\\.[jt]s'`, 'm').exec(text)?.[1];
  return path === undefined ? undefined : join(dirname(file), `${path}.d.ts`);
}

function tagDeclaration(file: string, name: string): void {
  const text = readFileSync(file, 'utf8');
  const start = text.search(new RegExp(`^export (?:declare )?(?:const|function|class|interface|type) ${name}\\b`, 'm'));
  if (start < 0) {
    const source = sourceOf(file, text, name);
    if (source === undefined) throw new Error(`${file} neither declares nor re-exports the internal name ${name}`);
    const originalName = new RegExp(`(\\w+) as ${name}\\b`).exec(text)?.[1] ?? name;
    tagDeclaration(source, originalName);
    return;
  }
  const before = text.slice(0, start);
  if (before.endsWith(`${TAG} */\n`)) return;
  const openComment = before.endsWith('*/\n') ? before.replace(/\s*\*\/\n$/, '\n *') : `${before}/**`;
  const { atime, mtime } = statSync(file);
  writeFileSync(file, `${openComment} ${TAG} */\n${text.slice(start)}`);
  // A newer declaration would make the next `tsc -b` check all dependent projects again.
  utimesSync(file, atime, mtime);
}

/** `dist` is the folder of the built declarations. A second call changes nothing. */
export function tagInternalDeclarations(dist: string): void {
  for (const entry of globSync('api/**/*.d.ts', { cwd: dist })) {
    const file = join(dist, entry);
    for (const name of internalNamesIn(readFileSync(file, 'utf8'))) tagDeclaration(file, name);
  }
}
