/**
 * Runs the TypeScript of a project as its own tools would: imports without extensions, the path aliases of its `tsconfig.json`,
 * and syntax that Node.js does not strip. Decorators and CommonJS output need type information, so the project's own `tsc` compiles those.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import * as nodeModule from 'node:module';
import { dirname, join, relative, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { createPathsMatcher, getTsconfig, type TsConfigResult } from 'get-tsconfig';
import { LightconeError, withoutPulse } from '../../../core/index.ts';
import { transformTypeScript } from '../../../lazy-packages/index.ts';
import { compileProject, compilerOf } from './project-compiler.ts';

export interface Compiled {
  readonly format: 'module' | 'commonjs';
  readonly source: string;
}

const EXTENSIONS = ['.ts', '.mts', '.cts', '.js', '.mjs', '.cjs', '.json'];
const DECORATOR = /^\s*(export\s+)?@[A-Za-z_$]|[(,]\s*@[A-Za-z_$][\w$.]*\(/m;

const configs = new Map<string, TsConfigResult | null>();
/** By the path of a source. It stays valid between simulations while no file of its project has changed. */
const outputs = new Map<string, { readonly text: string; readonly output: string }>();

const compiledProjects = new Set<string>();

export function forgetProjects(): void {
  compiledProjects.clear();
  configs.clear();
  if ([...outputs].some(([path, { text }]) => !existsSync(path) || readFileSync(path, 'utf8') !== text)) outputs.clear();
}

/** Packages are left to Node.js. */
export const isProjectFile = (path: string): boolean => !/[\\/]node_modules[\\/]/.test(path);

function configOf(file: string): TsConfigResult | null {
  const folder = dirname(file);
  if (!configs.has(folder)) configs.set(folder, getTsconfig(folder) ?? getTsconfig(folder, 'jsconfig.json'));
  return configs.get(folder) ?? null;
}

/** The file that TypeScript means by an import that Node.js cannot resolve, or null. */
export function resolveInProject(specifier: string, importer: string): string | null {
  const isPath = /^\.\.?(\/|$)|^\//.test(specifier);
  const config = isPath ? null : configOf(importer);
  const bases = isPath ? [resolve(dirname(importer), specifier)] : config === null ? [] : (createPathsMatcher(config)?.(specifier) ?? []);
  const namesFolder = /(^|\/)\.{0,2}$/.test(specifier);
  const candidates = bases.flatMap((base) => [
    ...(namesFolder ? [] : [base, base.replace(/\.([cm]?)js$/, '.$1ts'), ...EXTENSIONS.map((extension) => base + extension)]),
    ...EXTENSIONS.map((extension) => join(base, `index${extension}`)),
  ]);
  return candidates.find((path) => existsSync(path) && statSync(path).isFile()) ?? null;
}

function outputOfCompiler(path: string, config: TsConfigResult): string | undefined {
  const compiler = outputs.has(path) || compiledProjects.has(config.path) ? null : compilerOf(config.path);
  compiledProjects.add(config.path);
  if (compiler !== null)
    for (const [source, output] of withoutPulse(() => compileProject(config.path, compiler))) outputs.set(source, output);
  return outputs.get(path)?.output;
}

function packageTypeOf(path: string): unknown {
  const manifest = nodeModule.findPackageJSON(pathToFileURL(path));
  return manifest === undefined || !manifest.endsWith('package.json')
    ? undefined
    : (JSON.parse(readFileSync(manifest, 'utf8')) as { type?: unknown }).type;
}

/** Stripping keeps every line in its place. Transforming also removes imports that are only types, and makes enums. */
function withoutTypes(text: string, path: string, keepsImports: boolean): string {
  try {
    if (keepsImports) return transformTypeScript(text, { mode: 'strip-only' }).code;
  } catch {
    // The transform reports what is wrong, if anything is.
  }
  try {
    return transformTypeScript(text, { mode: 'transform', transform: { verbatimModuleSyntax: keepsImports } }).code;
  } catch (error) {
    const { message, startLine } = error as { readonly message: string; readonly startLine?: number };
    throw new SyntaxError(`${relative('.', path)}:${startLine ?? 1}: ${message}`);
  }
}

/** The source map of a TypeScript file that was compiled, as JSON. Undefined if its lines have kept their places. */
export function sourceMapOf(path: string): string | undefined {
  const inline = /sourceMappingURL=data:.*,(\S+)\s*$/.exec(outputs.get(path)?.output ?? '')?.[1];
  const text = readFileSync(path, 'utf8');
  const { source } = compileTypeScript(path, text);
  if (inline !== undefined && source === outputs.get(path)?.output) return Buffer.from(inline, 'base64').toString();
  const verbatimModuleSyntax = (configOf(path)?.config.compilerOptions ?? { verbatimModuleSyntax: true }).verbatimModuleSyntax === true;
  const { code, map } = transformTypeScript(text, { mode: 'transform', sourceMap: true, transform: { verbatimModuleSyntax } });
  return source.endsWith(code) ? map : undefined;
}

/** `tsx` and `ts-node` give these to a file with `import` in a CommonJS package. */
function commonJsNames(source: string): string {
  const values = {
    __dirname: 'import.meta.dirname',
    __filename: 'import.meta.filename',
    require: "process.getBuiltinModule('module').createRequire(import.meta.filename)",
  };
  const needs = (name: string): boolean =>
    new RegExp(`\\b${name}\\b`).test(source) && !new RegExp(`\\b(const|let|var|function|as) ${name}\\b`).test(source);
  return Object.entries(values)
    .map(([name, value]) => (needs(name) ? `const ${name} = ${value};` : ''))
    .join('');
}

/** The JavaScript of a TypeScript file. Throws a SyntaxError, or LC_ENVIRONMENT if it needs a compiler that the project lacks. */
export function compileTypeScript(path: string, text: string): Compiled {
  const config = configOf(path);
  const options = config?.config.compilerOptions ?? {};
  const kind = options.module?.toLowerCase() ?? '';
  const isModule = path.endsWith('.mts') || (!path.endsWith('.cts') && packageTypeOf(path) === 'module');
  const emitsCommonJs = path.endsWith('.cts') || (kind === 'commonjs' && !path.endsWith('.mts')) || (kind.startsWith('node') && !isModule);
  const hasDecorators = DECORATOR.test(text.replace(/\/\*[\s\S]*?\*\/|`[^`]*`|'[^'\n]*'|"[^"\n]*"|\/\/.*/g, ''));
  const output = config !== null && (hasDecorators || (emitsCommonJs && !isModule)) ? outputOfCompiler(path, config) : undefined;
  if (output !== undefined) return { format: emitsCommonJs ? 'commonjs' : 'module', source: output };
  if (hasDecorators) {
    const wayOut = 'install `typescript` in the project and include the file in its tsconfig.json, or name the built file as `entry`';
    throw new LightconeError('LC_ENVIRONMENT', `${relative('.', path)} has decorators, which need the project's compiler: ${wayOut}`, {
      path,
    });
  }
  const source = withoutTypes(text, path, config === null || options.verbatimModuleSyntax === true);
  if (isModule) return { format: 'module', source };
  if (path.endsWith('.cts') || !/^\s*(import[\s{*'"]|export\b|await\b)|import\.meta/m.test(source)) return { format: 'commonjs', source };
  return { format: 'module', source: source.replace(/^(#!.*\n)?/, (first) => first + commonJsNames(source)) };
}
