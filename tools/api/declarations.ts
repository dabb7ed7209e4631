/** Finds the declaration behind a public name by following re-exports, and prints its comment and signature. */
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
  /** The declaration without bodies and without members that are not public. */
  readonly signature: string;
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
      signature: signatureOf(file, declared),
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

/** The text of `node` up to the body of the function `callable`. */
function withoutBody({ text }: SourceFile, node: Tree, callable: Tree): string {
  const end = isTree(callable.body) ? callable.body.start : callable.end;
  return text.slice(node.start, end).replace(/\s*(=>[\s(]*)?$/, '');
}

function signatureOf(file: SourceFile, node: Tree): string {
  const { id, init } = node;
  if (node.type === 'FunctionDeclaration') return withoutBody(file, node, node);
  if (node.type === 'ClassDeclaration') return classSignature(file, node);
  if (!isTree(init) || !isTree(id)) return file.text.slice(node.start, node.end);
  if (init.type === 'ArrowFunctionExpression') return `function ${nameOf(id)}${withoutBody(file, init, init).replace(/^async /, '')}`;
  return `const ${file.text.slice(id.start, id.end)}`;
}

function classSignature(file: SourceFile, node: Tree): string {
  const isPublic = ({ key, accessibility }: Tree): boolean =>
    isTree(key) && key.type !== 'PrivateIdentifier' && accessibility !== 'private';
  // The published declarations leave these out too (`stripInternal`).
  const isInternal = (member: Tree): boolean => commentBefore(file, member).includes('@internal');
  const shown = ((node.body as Tree).body as Tree[]).filter((member) => isPublic(member) && !isInternal(member));
  const members = shown.map((member) => {
    const { value } = member;
    const comment = commentBefore(file, member);
    const head =
      member.type === 'MethodDefinition' && isTree(value)
        ? withoutBody(file, member, value)
        : file.text.slice(member.start, isTree(value) ? value.start : member.end);
    return `${comment === '' ? '' : `  ${comment}\n`}  ${head.replace(/\s*[=;]\s*$/, '')};\n`;
  });
  return `${withoutBody(file, node, node)} {\n${members.join('')}}`;
}
