/** Finds the project's own positions in the stacks that `native/source-lines.c` has noted. */
import { basename, join, relative, resolve } from 'node:path';
import { getOrCreate, groupBy } from '../../../base/core/index.ts';
import { entriesOf, readText } from '../../../base/node/optional-files.ts';
import type { Position } from '../../experiments/index.ts';
import { RustLines } from './rust-lines.ts';

/** The texts have one character for each byte. */
export interface NativeStack {
  readonly runtime: 'php' | 'ruby' | 'java' | 'rust';
  /** As the runtime prints it. For Rust: the path of the executable, and then an address on each line. */
  readonly stack: string;
  /** The working folder of the process. */
  readonly folder: string;
}

/** Evaluated code, Ruby's built-in methods and PHP archives have no file to show. */
const SCRIPT_FRAME = /^([^<(:\n][^:\n]*):(\d+)(?::in .*)?$/gm;
/** Where Composer, RubyGems, Bundler and Linux distributions put libraries and their launchers. */
const LIBRARY = /(^|\/)(vendor|gems|lib(64|\/[\w-]+-gnu)?\/ruby|share\/(php|pear|ruby)|bin(?=\/[^./]+$))\//;
/** Such as `app//com.shop.Till$1.run(Till.java:12)`: the package with its last dot, the file and the line. */
const JAVA_FRAME = /[[ /]((?:[^\s./]+\.)*)[^\s./]+\.[^\s./]+\(([^():]+):(\d+)\)/g;
const JAVA_PACKAGE = /^\s*package\s+([^\s;]+)/m;
/** Hidden folders, tests, and what Maven and Gradle have generated. Below `src`, the same names are packages. */
const NO_JAVA_SOURCES = /(^|\/)(\.[^/]*|node_modules|src\/test)$|^(?!(.*\/)?src\/)(.*\/)?(target|build)$/;

const decode = (text: string): string => Buffer.from(text, 'latin1').toString();

function listJavaSources(root: string, folder = ''): readonly string[] {
  return entriesOf(join(root, folder)).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return NO_JAVA_SOURCES.test(path) ? [] : listJavaSources(root, path);
    return /\.(java|kt|scala|groovy)$/.test(path) ? join(root, path) : [];
  });
}

export class NativeStacks {
  /** For each searched folder, its source files by their names. */
  readonly #javaSources = new Map<string, ReadonlyMap<string, readonly string[]>>();
  readonly #packages = new Map<string, string>();
  /** Keyed by executable path. */
  readonly #rustLines = new Map<string, RustLines>();
  readonly #ownFolder: string;
  readonly #filesRoot: string;

  /** `filesRoot` is the path prefix of the instance's files, which may include an executable that `setup` has built. */
  constructor(ownFolder: string, filesRoot: string) {
    this.#ownFolder = ownFolder;
    this.#filesRoot = filesRoot;
  }

  get rustProblem(): string | undefined {
    return [...this.#rustLines.values()].find(({ problem }) => problem !== undefined)?.problem;
  }

  close(): void {
    for (const lines of this.#rustLines.values()) lines.close();
  }

  positionsOf(noted: NativeStack): readonly Position[] {
    const [stack, folder] = [decode(noted.stack), decode(noted.folder)];
    if (noted.runtime === 'rust') {
      const [executable = '', ...addresses] = stack.split('\n');
      const answerFile = join(this.#ownFolder, `addresses-${this.#rustLines.size}.txt`);
      const lines = getOrCreate(this.#rustLines, executable, () => new RustLines(this.#filesRoot + executable, answerFile));
      return lines.positionsOf(addresses.map(Number));
    }
    if (noted.runtime === 'java')
      return [...stack.matchAll(JAVA_FRAME)].flatMap(([, prefix = '', name = '', line]) => {
        const path = this.#findJavaSource(folder, prefix, name) ?? this.#findJavaSource(process.cwd(), prefix, name);
        return path === undefined ? [] : { path, line: Number(line), column: 1 };
      });
    return [...stack.matchAll(SCRIPT_FRAME)].flatMap(([, file = '', line]) => {
      const path = resolve(folder, file);
      // The project itself may be below a folder such as `vendor`.
      return LIBRARY.test(path.startsWith(`${process.cwd()}/`) ? relative('.', path) : path) ? [] : { path, line: Number(line), column: 1 };
    });
  }

  /** A class is the project's if exactly one source file has its package and file name, whichever jar it came from. */
  #findJavaSource(root: string, prefix: string, name: string): string | undefined {
    // A daemon moves to the root folder, which is too large to search.
    const sources = getOrCreate(this.#javaSources, root, () =>
      groupBy(root === '/' ? [] : listJavaSources(root), (path) => basename(path)),
    );
    const packageOf = (path: string): string => getOrCreate(this.#packages, path, () => JAVA_PACKAGE.exec(readText(path) ?? '')?.[1] ?? '');
    const matches = sources.get(name)?.filter((path) => packageOf(path) === prefix.slice(0, -1));
    return matches?.length === 1 ? matches[0] : undefined;
  }
}
