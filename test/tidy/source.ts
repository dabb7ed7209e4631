/** The files of the repository as the tidy rules see them: path, text, syntax tree, module and kind. Not a type checker. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { parseAst } from 'vitest/node';
import { getOrCreate } from '../../src/base/core/index.ts';
import { isPure, moduleOf, root } from '../../tools/modules.ts';

/** A node of the ESTree: only what the rules read. */
export interface Tree {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly [field: string]: unknown;
}

/** `api`: an entry point, or the index.ts of a module. `testing`: the exports of a module for tests. `test`: tests, campaigns, benchmarks and tools. */
export type Kind = 'source' | 'api' | 'testing' | 'test';

export interface SourceFile {
  /** Relative to the repository, with `/`. */
  readonly path: string;
  readonly text: string;
  /** Parsed on first use. */
  readonly tree: Tree;
  readonly module: string | null;
  readonly kind: Kind;
  /** Stands in a module without I/O and is not a test. */
  readonly pure: boolean;
}

const skipped = new Set(['node_modules', 'dist', '.git', '.lightcone', '.next', 'coverage']);

/** Every file of the repository that is not built, installed or ignored. */
export function allFiles(folder = root): string[] {
  const found: string[] = [];
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) {
      if (!skipped.has(entry.name)) found.push(...allFiles(path));
    } else if (!entry.name.endsWith('.tsbuildinfo')) found.push(relative(root, path).split(sep).join('/'));
  }
  return found;
}

function kindOfFile(path: string): Kind {
  const name = path.slice(path.lastIndexOf('/') + 1);
  if (!/^(src|web)\//.test(path) || /\.(test|ci|campaign|soak|bench)\.ts$/.test(name)) return 'test';
  if (/^testing(-.*)?\.ts$/.test(name) || path.includes('/testing/')) return 'testing';
  if (moduleOf(path) === 'api') return 'api';
  return name === 'index.ts' && moduleOf(path) !== null && dirname(path) === `src/${moduleOf(path)}` ? 'api' : 'source';
}

const trees = new WeakMap<SourceFile, Tree>();
const imports = new WeakMap<SourceFile, readonly Import[]>();

/** `path` decides the module and kind, so a made-up path judges a snippet as if it stood there. */
export function sourceFile(path: string, text: string): SourceFile {
  const module = moduleOf(path);
  const kind = kindOfFile(path);
  const pure = module !== null && isPure(module) && (kind === 'source' || kind === 'api');
  return {
    path,
    text,
    module,
    kind,
    pure,
    get tree() {
      return getOrCreate(trees, this, () => parseAst(text, { lang: path.endsWith('x') ? 'tsx' : 'ts' }) as unknown as Tree);
    },
  };
}

export const readSources = (): SourceFile[] =>
  allFiles()
    .filter((path) => /\.tsx?$/.test(path) && existsSync(join(root, path)))
    .map((path) => sourceFile(path, readFileSync(join(root, path), 'utf8')));

export const lineOf = (file: SourceFile, at: number): number => {
  let line = 1;
  for (let i = 0; i < at; i++) if (file.text.charCodeAt(i) === 10) line++;
  return line;
};

export const isTree = (value: unknown): value is Tree =>
  typeof value === 'object' && value !== null && typeof (value as { type?: unknown }).type === 'string';

interface NodeList {
  readonly nodes: Tree[];
  /** The parent of the node with the same index. */
  readonly parents: (Tree | undefined)[];
}

/** Every rule walks every file, so each tree is flattened once. */
const flattened = new WeakMap<Tree, NodeList>();

function flatten(tree: Tree, parent: Tree | undefined, into: NodeList): NodeList {
  into.nodes.push(tree);
  into.parents.push(parent);
  for (const field in tree) {
    const value = tree[field];
    if (Array.isArray(value)) {
      for (const item of value) if (isTree(item)) flatten(item, tree, into);
    } else if (isTree(value)) flatten(value, tree, into);
  }
  return into;
}

/** Calls `visit` for every node, parents first. */
export function walk(tree: Tree, visit: (node: Tree, parent: Tree | undefined) => void): void {
  const list = flattened.get(tree) ?? flatten(tree, undefined, { nodes: [], parents: [] });
  flattened.set(tree, list);
  list.nodes.forEach((node, i) => {
    visit(node, list.parents[i]);
  });
}

/** The name of an identifier or property key, else ''. */
export const nameOf = (node: unknown): string => (isTree(node) && typeof node.name === 'string' ? node.name : '');

export interface Import {
  readonly from: string;
  readonly typeOnly: boolean;
  readonly at: number;
}

/** What a file imports or re-exports, `import()` with a constant included. */
export const importsOf = (file: SourceFile): readonly Import[] => getOrCreate(imports, file, () => findImports(file));

function findImports(file: SourceFile): Import[] {
  const found: Import[] = [];
  walk(file.tree, (node) => {
    const source = node.source;
    if (!isTree(source) || typeof source.value !== 'string') return;
    if (!/^(Import|ExportNamed|ExportAll)(Declaration|Expression)$|^TSImportType$/.test(node.type)) return;
    found.push({ from: source.value, typeOnly: isTypeOnly(node), at: node.start });
  });
  return found;
}

function isTypeOnly(node: Tree): boolean {
  if (node.type === 'TSImportType' || node.importKind === 'type' || node.exportKind === 'type') return true;
  const specifiers = node.specifiers;
  if (!Array.isArray(specifiers) || specifiers.length === 0) return false;
  return specifiers.every((item: Tree) => item.importKind === 'type' || item.exportKind === 'type');
}

/** The repository path that a relative import names, else null. */
export function resolveImport(file: SourceFile, from: string): string | null {
  if (!from.startsWith('.')) return null;
  return join(dirname(file.path), from).split(sep).join('/');
}
