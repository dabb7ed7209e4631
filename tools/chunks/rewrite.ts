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

const pure = (body: string): string => `/* @__PURE__ */ (() => ${body})()`;
const textOf = (tree: unknown, code: string): string => code.slice((tree as Tree).start, (tree as Tree).end);

const hasStaticCode = ({ body }: Tree): boolean =>
  childrenOf(body as Tree).some((member) => member.type === 'StaticBlock' || (member.static === true && mayRunCode(member)));

/** The same variables, declared so that a bundler drops those that are not used. Null if it does so already. */
function pureDeclarator({ id, init }: Tree, code: string): string | null {
  if (!isTree(id) || !isTree(init)) return null;
  const [name, value] = [textOf(id, code), textOf(init, code)];
  // `{ a, b: c } = object.field` becomes a variable for each field.
  if (/^\{[\w$\s,:]+\}$/.test(name) && /^[\w$.]+$/.test(value))
    return childrenOf(id)
      .map((field) => `${textOf(field.value, code)} = ${pure(`${value}.${textOf(field.key, code)}`)}`)
      .join(', ');
  // A class takes its name from its variable.
  if (init.type === 'ClassExpression')
    return hasStaticCode(init) ? `${name} = ${pure(`{ var ${name} = ${value}; return ${name}; }`)}` : null;
  return mayRunCode(init) ? `${name} = ${pure(`(${value})`)}` : null;
}

/**
 * A user's bundler drops an unused file whatever it computes, but within a chunk only what it knows to be free of side effects. So
 * this marks the initial values of top-level variables as pure. A function that was renamed in the chunk gets its name back by a call
 * of `__name`, which now happens only where its export is used.
 */
export function withoutSideEffects(code: string): string {
  const { body } = parseAst(code) as unknown as { readonly body: readonly Tree[] };
  const renamedBy = (statement: Tree): string | undefined => /^__name\(([\w$]+),/.exec(textOf(statement, code))?.[1];
  const renamed = new Set(body.map(renamedBy));
  const editsOf = (statement: Tree): Edit[] => {
    const name = renamedBy(statement);
    if (name !== undefined) return [[statement.start, statement.start, `const ${name}$named = /* @__PURE__ */ `]];
    return childrenOf(statement).flatMap((part): Edit[] => {
      const local = part.type === 'ExportSpecifier' ? textOf(part.local, code) : '';
      if (renamed.has(local)) return [[part.start, part.end, `${local}$named as ${textOf(part.exported, code)}`]];
      const declarator = part.type === 'VariableDeclarator' ? pureDeclarator(part, code) : null;
      return declarator === null ? [] : [[part.start, part.end, declarator]];
    });
  };
  return edited(code, body.flatMap(editsOf));
}
