/** Names a position in a file that has run as `path:line` of its source, through the source map of a built file. */
import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { dirname, relative, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

interface Position {
  readonly path: string;
  readonly line: number;
  readonly column: number;
}

/** The map of a built file, and the folder that its sources are relative to. */
function builtMap(path: string): { readonly text: string; readonly folder: string } | null {
  const url = /^\/\/# sourceMappingURL=(\S+)\s*$/m.exec(readFileSync(path, 'utf8'))?.[1];
  if (url === undefined) return null;
  if (url.startsWith('data:')) return { text: Buffer.from(url.slice(url.indexOf(',') + 1), 'base64').toString(), folder: dirname(path) };
  const file = resolve(dirname(path), url);
  return { text: readFileSync(file, 'utf8'), folder: dirname(file) };
}

function shownPath(path: string): string {
  const inside = relative(process.cwd(), path);
  const inPackage = path.lastIndexOf(`node_modules${sep}`);
  return (inPackage >= 0 ? path.slice(inPackage) : inside.startsWith('..') ? path : inside).replaceAll(sep, '/');
}

export class SourcePlaces {
  /** `folder` is null for a TypeScript file, which is its own source. */
  readonly #maps = new Map<string, { readonly map: SourceMap; readonly folder: string | null } | null>();
  readonly #mapOfTypeScript: (path: string) => string | null | undefined;

  /** Without `mapOfTypeScript`, the positions in TypeScript files are taken to be those of their sources. */
  constructor(mapOfTypeScript: (path: string) => string | null | undefined = () => null) {
    this.#mapOfTypeScript = mapOfTypeScript;
  }

  #mapOf(path: string) {
    if (!this.#maps.has(path)) {
      try {
        const found = /\.[cm]?ts$/.test(path) ? { text: this.#mapOfTypeScript(path), folder: null } : builtMap(path);
        this.#maps.set(path, found?.text ? { map: new SourceMap(JSON.parse(found.text)), folder: found.folder } : null);
      } catch {
        // A file that is gone, or a map that is missing. The line of the file that ran is still right.
        this.#maps.set(path, null);
      }
    }
    return this.#maps.get(path) ?? null;
  }

  describe({ path, line, column }: Position): string {
    const found = path.includes('node_modules') ? null : this.#mapOf(path);
    const entry = found?.map.findEntry(line - 1, column - 1) ?? {};
    if (found === null || !('originalLine' in entry)) return `${shownPath(path)}:${line}`;
    const { originalSource, originalLine } = entry as { readonly originalSource: string; readonly originalLine: number };
    const source =
      found.folder === null
        ? path
        : originalSource.startsWith('file:')
          ? fileURLToPath(originalSource)
          : resolve(found.folder, originalSource);
    return `${shownPath(source)}:${originalLine + 1}`;
  }
}
