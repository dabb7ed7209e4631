/** Finds the source of a position in a file that has run, through the source map of a built file. */
import { existsSync, readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { getOrCreate, percentDecode } from '../../base/core/index.ts';
import type { SourceLine } from '../steps/index.ts';

export interface Position {
  readonly path: string;
  readonly line: number;
  readonly column: number;
  /** For a script that was compiled in memory: a file with its `sourceMappingURL` comment. */
  readonly mapLink?: string;
}

/** A frame of a stack, in the source. */
export interface SourceFrame extends SourceLine {
  readonly column: number;
  /** The source text from the position on, with the next lines if the call's arguments begin there. */
  readonly call: string;
}

/** Longer lines are generated. They are left out and not cut, because a redactor would miss half of a secret. */
const LONGEST_CODE = 240;
const CALL_LINES = 4;
/** Following lines are appended to a quoted statement until the quote has this length. */
const QUOTE_LENGTH = 60;
/** A build may bundle the output of another build, as SvelteKit's adapters do. */
const MOST_MAPS = 3;
/** Matches build output. Hidden folders count only inside the working folder: outside, `.cache` may hold a whole project. */
const BUILD_FOLDER = /^(?:(?!src\/)[^/]+\/)*(?:dist|build|out)\/|^(?:(?!\.\.\/)[^/]+\/)*\.\w[^/]*\//;
/** Marks a bundle: the comment that a bundler puts before each package, or webpack's module loader. */
const BUNDLE = /^\/\/(?:#region)? \S*node_modules\/\S+$|__webpack_require__\(/;
const PACKAGE_FOLDER = /^.*(?=(?:node_modules|(?:site|dist)-packages)[\\/])/;
/** `next build` copies its chunks into this folder, and leaves their maps behind. */
const STANDALONE = /([\\/][^\\/]+)[\\/]standalone(?:[\\/].*)?\1(?=[\\/])/;
/** What bundlers put before a path that is relative to the project. */
const BUNDLER_PREFIX = /^(?:webpack:\/\/(?:.*?\/(?=\.\.?\/)|[^/]*\/)|turbopack:\/\/\/?\[project\]\/)/;

/** The map of a built file, and the folder that its sources are relative to. */
function builtMap(path: string, mapLink = path): { readonly text: string; readonly folder: string } | null {
  const url = Array.from(readFileSync(mapLink, 'utf8').matchAll(/^\/\/# sourceMappingURL=(\S+)\s*$/gm)).at(-1)?.[1];
  if (url?.startsWith('data:')) return { text: Buffer.from(url.slice(url.indexOf(',') + 1), 'base64').toString(), folder: dirname(path) };
  if (url === undefined) return null;
  const beside = [url, percentDecode(url)].map((name) => resolve(dirname(path), name));
  const file = [...beside, ...beside.map((each) => each.replace(STANDALONE, '$1'))].find((each) => existsSync(each));
  return file === undefined ? null : { text: readFileSync(file, 'utf8'), folder: dirname(file) };
}

/** `folder` is that of the map. */
function pathOfSource(source: string, folder: string): string {
  if (source.startsWith('file:')) return fileURLToPath(source);
  const named = BUNDLER_PREFIX.test(source) ? [] : [source, percentDecode(source)].map((each) => resolve(folder, each));
  const found = named.find((path) => existsSync(path));
  if (found !== undefined) return found;
  // A map that was copied to another folder, as by SvelteKit's adapters, has the wrong number of `../`.
  const inProject = source.replace(named.length === 0 ? BUNDLER_PREFIX : /^(\.\.\/)+/, '').replace(/\?.*/, '');
  for (let root = folder; root !== dirname(root); root = dirname(root)) if (existsSync(join(root, inProject))) return join(root, inProject);
  return named[1] ?? resolve(inProject);
}

export const isInPackage = (path: string): boolean => PACKAGE_FOLDER.test(path);

function shownPath(path: string): string {
  const inside = relative(process.cwd(), path);
  const shown = isInPackage(path) ? path.replace(PACKAGE_FOLDER, '') : inside.startsWith('..') ? path : inside;
  return shown.replaceAll(sep, '/');
}

const printable = (text: string): string => text.replace(/[\p{Cc}\p{Bidi_Control}]/gu, ' ').trim();

/** The index of the line at which a chain of calls begins, for a line such as `.where(...)` or `).exec();`. */
function startOfChain(lines: readonly string[], index: number): number {
  const indentOf = (text = ''): number => text.search(/\S|$/);
  const continues = (text = ''): boolean => /^\s*(\??\.\w|[)\]}]+\s*\.\w|[\]}]*\)|\/\/|#|$)/.test(text);
  if (!continues(lines[index])) return index;
  const start = lines.findLastIndex((text, i) => i < index && indentOf(text) <= indentOf(lines[index]) && !continues(text));
  return start < 0 ? index : start;
}

/** Joins a first line such as `await db` with the next lines, which say what the statement does. */
function quoteStatement(lines: readonly string[], start: number): string | null {
  let code = printable(lines[start] ?? '');
  for (const text of lines.slice(start + 1, start + CALL_LINES).map(printable)) {
    const isChained = /^\??\.\w/.test(text);
    if (code.length >= QUOTE_LENGTH || code.length + text.length >= LONGEST_CODE || !(isChained || /[(`]$/.test(code))) break;
    code += text;
  }
  return code === '' || code.length > LONGEST_CODE ? null : code;
}

export class SourcePlaces {
  readonly #isBuilt = new Map<string, boolean>();
  /** `folder` is null for a TypeScript file, which is its own source. */
  readonly #maps = new Map<string, { readonly map: SourceMap; readonly folder: string | null } | null>();
  readonly #lines = new Map<string, readonly string[]>();
  readonly #mapOfTypeScript: (path: string) => string | null | undefined;

  /** Without `mapOfTypeScript`, the positions in TypeScript files are taken to be those of their sources. */
  constructor(mapOfTypeScript: (path: string) => string | null | undefined = () => null) {
    this.#mapOfTypeScript = mapOfTypeScript;
  }

  #mapOf({ path, mapLink }: Position) {
    return getOrCreate(this.#maps, mapLink ?? path, () => {
      try {
        const isSource = mapLink === undefined && /\.([cm]?ts|[jt]sx)$/.test(path);
        const found = isSource ? { text: this.#mapOfTypeScript(path), folder: null } : builtMap(path, mapLink);
        return found?.text ? { map: new SourceMap(JSON.parse(found.text)), folder: found.folder } : null;
      } catch {
        // A file that is gone, or a map that is broken.
        return null;
      }
    });
  }

  #linesOf(path: string): readonly string[] {
    if (!this.#lines.has(path)) {
      try {
        this.#lines.set(path, readFileSync(path, 'utf8').split(/\r\n?|\n/));
      } catch {
        this.#lines.set(path, []);
      }
    }
    return this.#lines.get(path) ?? [];
  }

  /** Null for code that the compiler has added, and for a package whose mappings the bundler has removed. */
  #originalOf(position: Position, mapsLeft = MOST_MAPS): Position | null {
    const { path, line, column, mapLink } = position;
    const found = mapsLeft === 0 || (isInPackage(path) && mapLink === undefined) ? null : this.#mapOf(position);
    if (found === null) return position;
    const entry = found.map.findEntry(line - 1, column - 1);
    if (!('originalSource' in entry) || typeof entry.originalSource !== 'string' || entry.generatedLine !== line - 1) return null;
    const source = found.folder === null ? path : pathOfSource(entry.originalSource, found.folder);
    const original = { path: source, line: entry.originalLine + 1, column: entry.originalColumn + 1 };
    return source === path ? original : this.#originalOf(original, mapsLeft - 1);
  }

  #frameOf({ path, line, column }: Position): SourceFrame {
    const all = this.#linesOf(path);
    const lines = all.slice(line - 1, line - 1 + CALL_LINES);
    const last = lines.findIndex((text) => !/[(,`]\s*$/.test(text));
    const call = lines.slice(0, last < 0 ? CALL_LINES : last + 1).join(' ');
    const start = line > all.length ? line - 1 : startOfChain(all, line - 1);
    return {
      file: printable(shownPath(path)),
      line: start + 1,
      column,
      code: quoteStatement(all, start),
      call: call.slice(column - 1, column - 1 + LONGEST_CODE),
    };
  }

  /** As `path:line`. */
  describe(position: Position): string {
    const { path, line } = this.#originalOf(position) ?? position;
    return `${shownPath(path)}:${line}`;
  }

  /** Leaves out the frames of packages, also of those in a bundle. */
  framesOf(stack: readonly Position[]): readonly SourceFrame[] {
    const originals = stack.flatMap((position) => this.#originalOf(position) ?? []);
    return originals.filter(({ path }) => !isInPackage(path)).map((position) => this.#frameOf(position));
  }

  /** Includes packages. Omits built files without a map, where libraries look like the service's code. `unmappedFile` is the first. */
  callersOf(stack: readonly Position[]): { readonly frames: readonly SourceFrame[]; readonly unmappedFile: string | undefined } {
    const originals = stack.flatMap((position) => this.#originalOf(position) ?? []).filter(({ path }) => this.#linesOf(path).length > 0);
    const built = originals.filter(({ path }) => getOrCreate(this.#isBuilt, path, () => this.#looksBuilt(path)));
    const frames = originals.filter((position) => !built.includes(position)).map((position) => this.#frameOf(position));
    return { frames, unmappedFile: built[0] && shownPath(built[0].path) };
  }

  #looksBuilt(path: string): boolean {
    if (isInPackage(path) || !/\.[cm]?js$/.test(path)) return false;
    const lines = this.#linesOf(path);
    const isMinified = lines.join('').length > lines.length * 2 * LONGEST_CODE;
    return isMinified || BUILD_FOLDER.test(relative('.', path)) || lines.some((text) => BUNDLE.test(text));
  }
}
