/** The two changes to the code that let a chunk behave like the files that it was made of. */
import { posix } from 'node:path';
import { parseAst } from 'rolldown/parseAst';

interface Tree {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly [field: string]: unknown;
}

type Edit = readonly [start: number, end: number, text: string];

const isTree = (value: unknown): value is Tree => typeof (value as Partial<Tree> | null)?.type === 'string';
const childrenOf = (tree: Tree): Tree[] => Object.values(tree).flat().filter(isTree);

/** `edits` are in the order of the code. */
function edited(code: string, edits: readonly Edit[]): string {
  const parts = edits.map(([start, , text], i) => code.slice(edits[i - 1]?.[1] ?? 0, start) + text);
  return parts.join('') + code.slice(edits.at(-1)?.[1] ?? 0);
}

/**
 * Gives `import.meta.url` the value that it would have if the file were compiled by itself. `name` is the file's output name, and
 * `folder` that of its chunk. The value stays undefined in a user's CommonJS bundle.
 */
export function withOwnUrl(code: string, name: string, folder: string): string {
  const url = `(import.meta.url?.replace(/[^/]*$/, ${JSON.stringify(`${posix.relative(folder, name)}.js`)}))`;
  const editsIn = (tree: Tree): Edit[] => {
    const isMeta = (part: unknown): boolean => isTree(part) && part.type === 'MetaProperty' && code.startsWith('import', part.start);
    if (isMeta(tree.object) && (tree.property as Tree).name === 'url') return [[tree.start, tree.end, url]];
    if (isMeta(tree)) throw new Error(`src/${name}.ts: a chunk keeps only import.meta.url, so use no other part of import.meta`);
    return childrenOf(tree).flatMap(editsIn);
  };
  return edited(code, editsIn(parseAst(code, { lang: 'ts' }) as unknown as Tree));
}

const IS_FUNCTION = /^(Arrow)?FunctionExpression$/;
const MAY_RUN_CODE = /^(Call|New|Member|TaggedTemplate|Binary)Expression$|^(SpreadElement|TemplateLiteral)$/;

const mayRunCode = (tree: Tree): boolean =>
  !IS_FUNCTION.test(tree.type) && (MAY_RUN_CODE.test(tree.type) || childrenOf(tree).some(mayRunCode));

function pureValuesOf(statement: Tree, code: string): Edit[] {
  const declarations = statement.type === 'VariableDeclaration' ? (statement.declarations as readonly Tree[]) : [];
  return (
    declarations
      .map(({ init }) => init)
      .filter(isTree)
      // A class takes its name from its variable.
      .filter((value) => value.type !== 'ClassExpression' && mayRunCode(value))
      .map(({ start, end }) => [start, end, `/* @__PURE__ */ (() => (${code.slice(start, end)}))()`])
  );
}

/**
 * A user's bundler drops an unused file whatever it computes, but within a chunk only what it knows to be free of side effects. So
 * this marks the initial values of top-level variables as pure, and lets a private function keep the name that the chunk gave it.
 */
export function withoutSideEffects(code: string): string {
  const { body } = parseAst(code) as unknown as { readonly body: readonly Tree[] };
  const exported = body.flatMap(({ specifiers, type }) => (type === 'ExportNamedDeclaration' ? (specifiers as readonly Tree[]) : []));
  const editsOf = (statement: Tree): Edit[] => {
    const renamed = /^__name\(([\w$]+),/.exec(code.slice(statement.start, statement.end))?.[1];
    if (renamed === undefined) return pureValuesOf(statement, code);
    return exported.some(({ local }) => (local as Tree).name === renamed) ? [] : [[statement.start, statement.end, '']];
  };
  return edited(code, body.flatMap(editsOf));
}
