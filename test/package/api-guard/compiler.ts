/** Runs TypeScript for the API guard: builds the package, and loads several versions of its declarations into one program. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { API, type Checker, type Symbol as CompilerSymbol } from 'typescript/unstable/sync';
import { root } from '../../../tools/modules.ts';
import type { Declarations } from './declarations.ts';
import { TypeFacts } from './type-facts.ts';

/** The module of each entry point of one version. */
export type EntryPoints = ReadonlyMap<string, CompilerSymbol>;

export interface Loaded {
  readonly checker: Checker;
  /** Shared by all comparisons, because each release is compared with the same current version. */
  readonly facts: TypeFacts;
  /** In the order in which the versions were given. */
  readonly versions: readonly EntryPoints[];
  /** Whether a symbol is declared by one of the versions, and not by the language, Node.js or a dependency. */
  isOwn(symbol: CompilerSymbol): boolean;
}

/** Brings `dist` up to date, so that no stale declaration is judged. */
export function build(): void {
  execFileSync(process.execPath, [join(root, 'node_modules/typescript/bin/tsc'), '-b', 'src'], { cwd: root, encoding: 'utf8' });
}

export function withProgram<T>(versions: readonly Declarations[], use: (loaded: Loaded) => T): T {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'lightcone-api-')));
  const api = new API({ cwd: folder });
  try {
    const pathOf = (version: number, path: string): string => join(folder, `version-${version}`, path);
    const files = versions.flatMap((version, i) => Object.entries(version.files).map(([path, text]) => ({ path: pathOf(i, path), text })));
    for (const { path, text } of files) {
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, text);
    }
    const config = join(folder, 'tsconfig.json');
    const compilerOptions = { strict: true, exactOptionalPropertyTypes: true, module: 'NodeNext', lib: ['ES2023'], types: ['node'] };
    writeFileSync(config, JSON.stringify({ compilerOptions, files: files.map(({ path }) => path) }));
    writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
    symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'), 'junction');

    const project = api.updateSnapshot({ openProjects: [config] }).getProject(config);
    if (project === undefined) throw new Error(`TypeScript did not open ${config}`);
    const moduleAt = (path: string): CompilerSymbol => {
      const file = project.program.getSourceFile(path);
      const module = file && project.checker.getSymbolAtLocation(file);
      if (module === undefined) throw new Error(`${path} is not a module`);
      return module;
    };
    const { checker } = project;
    const isOwn = (symbol: CompilerSymbol): boolean => /lightcone-api-\w+\/version-\d+\//.test(symbol.declarations[0]?.path ?? '');
    return use({
      checker,
      facts: new TypeFacts({ checker, isOwn }),
      versions: versions.map(({ entries }, i) => new Map(Object.entries(entries).map(([name, path]) => [name, moduleAt(pathOf(i, path))]))),
      isOwn,
    });
  } finally {
    api.close();
    rmSync(folder, { recursive: true, force: true });
  }
}
