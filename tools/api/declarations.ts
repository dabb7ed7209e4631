/** Finds the declaration behind a public name by following re-exports, and returns its comment, parameters and members. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isTree, nameOf, resolveImport, type SourceFile, sourceFile, type Tree } from '../../test/tidy/source.ts';
import { root } from '../modules.ts';

export interface Declaration {
  readonly name: string;
  /** The text of its documentation comment before `@example`. Empty if it has none. */
  readonly summary: string;
  /** The code after `@example`. */
  readonly example: string | null;
  /** The names of a function's parameters, with `?` after optional ones. Null for other declarations. */
  readonly parameters: readonly string[] | null;
  /** The names of the public members of a class or interface, without inherited ones. */
  readonly members: readonly string[];
}

const parsed = new Map<string, SourceFile>();

function read(path: string): SourceFile {
  const file = parsed.get(path) ?? sourceFile(path, readFileSync(join(root, path), 'utf8'));
  parsed.set(path, file);
  return file;
}

const entryFile = (entry: string): SourceFile => read(`src/api/${entry === 'lightcone' ? 'index' : entry.slice('lightcone/'.length)}.ts`);
const statementsOf = (file: SourceFile): Tree[] => file.tree.body as Tree[];
const specifiersOf = (statement: Tree): Tree[] => (statement.specifiers ?? []) as Tree[];

/** `entry` is written as in an import: `lightcone` or `lightcone/crdt`. */
export const exportedNames = (entry: string): string[] =>
  statementsOf(entryFile(entry)).flatMap((statement) => specifiersOf(statement).map(({ exported }) => nameOf(exported)));

export const declarationOf = (entry: string, name: string): Declaration => ({ ...findDeclaration(entryFile(entry), name), name });

function findDeclaration(file: SourceFile, name: string): Omit<Declaration, 'name'> {
  for (const statement of statementsOf(file)) {
    if (statement.type !== 'ExportNamedDeclaration') continue;
    const { declaration, source } = statement;
    const specifier = specifiersOf(statement).find(({ exported }) => nameOf(exported) === name);
    const target = isTree(source) ? resolveImport(file, String(source.value)) : null;
    if (specifier !== undefined && target !== null) return findDeclaration(read(target), nameOf(specifier.local));
    if (!isTree(declaration)) continue;
    const [declared = declaration] = (declaration.declarations ?? []) as Tree[];
    if (nameOf(declared.id) !== name) continue;
    const [summary = '', example] = commentText(commentBefore(file, statement)).split(/^@example\n/m);
    return {
      summary: summary.trim(),
      example: example?.replace(/^```ts\n|\n```\s*$/g, '') ?? null,
      parameters: parametersOf(file, declared),
      members: membersOf(file, declared),
    };
  }
  throw new Error(`${file.path} does not export ${name}`);
}

/** The documentation comment that ends just before the node, or ''. */
function commentBefore({ text }: SourceFile, node: Tree): string {
  const before = text.slice(0, node.start).trimEnd();
  return before.endsWith('*/') ? before.slice(before.lastIndexOf('/**')) : '';
}

const commentText = (comment: string): string => comment.replace(/^\/\*\*\s*|\s*\*\/$/g, '').replace(/^ *\* ?/gm, '');

function parameterName(file: SourceFile, parameter: Tree): string {
  if (isTree(parameter.left)) return `${parameterName(file, parameter.left)}?`;
  const end = isTree(parameter.typeAnnotation) ? parameter.typeAnnotation.start : parameter.end;
  return file.text.slice(parameter.start, end);
}

function parametersOf(file: SourceFile, node: Tree): string[] | null {
  const { params } = isTree(node.init) ? node.init : node;
  return Array.isArray(params) ? (params as Tree[]).map((parameter) => parameterName(file, parameter)) : null;
}

function membersOf(file: SourceFile, node: Tree): string[] {
  if (node.type !== 'ClassDeclaration' && node.type !== 'TSInterfaceDeclaration') return [];
  const isPublic = ({ key, kind, accessibility }: Tree): boolean =>
    isTree(key) && key.type === 'Identifier' && kind !== 'constructor' && accessibility !== 'private';
  // The published declarations leave these out too (`stripInternal`).
  const isInternal = (member: Tree): boolean => commentBefore(file, member).includes('@internal');
  const shown = ((node.body as Tree).body as Tree[]).filter((member) => isPublic(member) && !isInternal(member));
  return [...new Set(shown.map(({ key }) => nameOf(key)))];
}
