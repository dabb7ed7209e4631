/** The type declarations of a built package, and the compressed files in which those of each release are kept. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib';

export interface Declarations {
  /** The declaration file of each entry point: `{ 'lightcone/core': 'dist/api/core.d.ts' }`. */
  readonly entries: Readonly<Record<string, string>>;
  /** The text of every file that the entry points reach, by path. */
  readonly files: Readonly<Record<string, string>>;
}

const releases = join(import.meta.dirname, 'releases');
const extension = '.json.br';

/** Reads the package in `folder`, which must be built. Comments on lines of their own are left out. */
export function readDeclarations(folder: string): Declarations {
  const { name, exports } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as {
    name: string;
    exports: Record<string, string | { types?: string }>;
  };
  const entries: Record<string, string> = {};
  for (const [entry, target] of Object.entries(exports)) {
    if (entry === './package.json') continue;
    if (typeof target === 'string' || target.types === undefined) throw new Error(`entry point ${entry} has no "types"`);
    entries[posix.join(name, entry)] = posix.normalize(target.types);
  }
  const files: Record<string, string> = {};
  const paths = new Set(Object.values(entries));
  for (const path of paths) {
    const text = readFileSync(join(folder, path), 'utf8').replace(/^\s*\/\*\*[\s\S]*?\*\/\s*?\n/gm, '');
    files[path] = text;
    for (const [, imported] of text.matchAll(/(?:from |import ?\(?)['"](\.[^'"]*)\.[jt]s['"]/g)) {
      paths.add(posix.join(posix.dirname(path), `${imported}.d.ts`));
    }
  }
  return { entries, files };
}

export function releaseNames(): string[] {
  return readdirSync(releases).map((file) => file.slice(0, -extension.length));
}

export function loadRelease(name: string): Declarations {
  return JSON.parse(brotliDecompressSync(readFileSync(join(releases, name + extension))).toString()) as Declarations;
}

/** Never overwrites a release, because that would withdraw its promise. Returns the path of the new file. */
export function saveRelease(name: string, declarations: Declarations): string {
  const path = join(releases, name + extension);
  writeFileSync(path, brotliCompressSync(JSON.stringify(declarations)), { flag: 'wx' });
  return path;
}
