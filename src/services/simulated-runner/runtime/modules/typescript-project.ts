/**
 * Runs the TypeScript of a project as its own tools would: imports without extensions, the path aliases of its `tsconfig.json`,
 * and syntax that Node.js does not strip. Decorators and CommonJS output need type information, so the project's own `tsc` compiles those.
 * esbuild compiles JSX, and all files of a process that runs with `tsx`.
 */
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import * as nodeModule from 'node:module';
import { dirname, join, relative, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { createPathsMatcher, getTsconfig, type TsConfigJson, type TsConfigResult } from 'get-tsconfig';
import { LightconeError, withoutPulse } from '../../../../base/core/index.ts';
import { transformTypeScript } from '../../../../base/node/lazy-packages.ts';
import { type Compiled, compileWithEsbuild } from './esbuild-compiler.ts';
import { compileProject, compilerOf } from './project-compiler.ts';

/** The one tsconfig.json of a process that runs with `tsx`. */
export interface TsxSettings {
  readonly key: string;
  /** Undefined for a file that it does not include. */
  configOf(path: string): TsConfigJson | undefined;
  aliasesOf(specifier: string): readonly string[];
}

export const NEEDS_COMPILER = /\.([cm]?ts|[jt]sx)$/;
const EXTENSIONS = ['.ts', '.mts', '.cts', '.js', '.mjs', '.cjs', '.json', '.tsx', '.jsx'];
const EXTENSIONS_OF_TSX = ['.ts', '.tsx', '.jsx', '.js', '.json'];
const PATH = /^\.\.?(\/|$)|^\//;
const DECORATOR = /^\s*(export\s+)?@[A-Za-z_$]|[(,]\s*@[A-Za-z_$][\w$.]*\(/m;

const configs = new Map<string, TsConfigResult | null>();
/** By the path of a source. It stays valid between simulations while no file of its project has changed. */
const outputs = new Map<string, { readonly text: string; readonly output: string }>();

const compiledProjects = new Set<string>();
/** By path, for the files that esbuild was the last to compile. */
const sourceMaps = new Map<string, string | undefined>();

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

const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile();

/** The sources of which a build would make this file. */
const sourcesOf = (path: string): string[] =>
  [path.replace(/\.([cm]?)js$/, '.$1ts'), path.replace(/\.jsx?$/, '.tsx'), path.replace(/\.js$/, '.jsx')].filter(
    (source) => source !== path,
  );

function findFile(specifier: string, bases: readonly string[], extensions: readonly string[]): string | null {
  const namesFolder = /(^|\/)\.{0,2}$/.test(specifier);
  const candidates = bases.flatMap((base) => [
    ...(namesFolder ? [] : [base, ...sourcesOf(base), ...extensions.map((extension) => base + extension)]),
    ...extensions.map((extension) => join(base, `index${extension}`)),
  ]);
  return candidates.find(isFile) ?? null;
}

/** The file that TypeScript means by an import that Node.js cannot resolve, or null. */
export function resolveInProject(specifier: string, importer: string): string | null {
  if (PATH.test(specifier)) return findFile(specifier, [resolve(dirname(importer), specifier)], EXTENSIONS);
  const config = configOf(importer);
  return findFile(specifier, (config && createPathsMatcher(config)?.(specifier)) ?? [], EXTENSIONS);
}

/** For tsx, an alias comes before a package, and a source before the JavaScript beside it. Null leaves the import to Node.js. */
export function resolveAsTsx(specifier: string, importer: string, tsx: TsxSettings): string | null {
  const isPath = PATH.test(specifier);
  if (isPath ? !NEEDS_COMPILER.test(importer) : !isProjectFile(importer) || /^\w+:/.test(specifier)) return null;
  const bases = isPath ? [resolve(dirname(importer), specifier)] : tsx.aliasesOf(specifier);
  const found = bases.flatMap(sourcesOf).find(isFile) ?? findFile(specifier, bases, EXTENSIONS_OF_TSX);
  return found && realpathSync(found);
}

function outputOfCompiler(path: string, config: TsConfigResult): string | undefined {
  const compiler = outputs.has(path) || compiledProjects.has(config.path) ? null : compilerOf(config.path);
  compiledProjects.add(config.path);
  if (compiler !== null)
    for (const [source, output] of withoutPulse(() => compileProject(config.path, compiler))) outputs.set(source, output);
  return outputs.get(path)?.output;
}

/** The nearest package.json. */
export function manifestOf(path: string): string | undefined {
  const manifest = nodeModule.findPackageJSON(pathToFileURL(path));
  return manifest?.endsWith('package.json') ? manifest : undefined;
}

function isEsModule(path: string): boolean {
  if (/\.[cm]ts$/.test(path)) return path.endsWith('.mts');
  const manifest = manifestOf(path);
  return manifest !== undefined && (JSON.parse(readFileSync(manifest, 'utf8')) as { type?: unknown }).type === 'module';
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
  if (sourceMaps.has(path)) return sourceMaps.get(path);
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

function compileAndKeepMap(path: string, text: string, format: Compiled['format'], config: TsConfigJson | undefined): Compiled {
  const { source, map } = compileWithEsbuild(path, text, format, config);
  sourceMaps.set(path, map);
  return { format, source };
}

/** Null for a file that tsx does not change. Throws a SyntaxError. */
export function compileAsTsx(path: string, tsx: TsxSettings): Compiled | null {
  const isJavaScript = path.endsWith('.js') && isProjectFile(path) && !isEsModule(path);
  if (!isJavaScript && !NEEDS_COMPILER.test(path)) return null;
  const text = readFileSync(path, 'utf8');
  if (isJavaScript && !/^(import[\s{*'"]|export[\s{*])/m.test(text)) return null;
  return compileAndKeepMap(path, text, isEsModule(path) ? 'module' : 'commonjs', tsx.configOf(path));
}

/** The JavaScript of a TypeScript file. Throws a SyntaxError, or LC_ENVIRONMENT if it needs a compiler that the project lacks. */
export function compileTypeScript(path: string, text: string): Compiled {
  sourceMaps.delete(path);
  const config = configOf(path);
  const options = config?.config.compilerOptions ?? {};
  const kind = options.module?.toLowerCase() ?? '';
  const isModule = isEsModule(path);
  const emitsCommonJs = path.endsWith('.cts') || (kind === 'commonjs' && !path.endsWith('.mts')) || (kind.startsWith('node') && !isModule);
  const hasDecorators = DECORATOR.test(text.replace(/\/\*[\s\S]*?\*\/|`[^`]*`|'[^'\n]*'|"[^"\n]*"|\/\/.*/g, ''));
  const hasJsx = path.endsWith('x');
  const keepsJsx = hasJsx && !/^react(-jsx|$)/.test(options.jsx ?? '');
  const output =
    config !== null && !keepsJsx && (hasDecorators || (emitsCommonJs && !isModule)) ? outputOfCompiler(path, config) : undefined;
  if (output !== undefined) return { format: emitsCommonJs ? 'commonjs' : 'module', source: output };
  if (hasDecorators && options.emitDecoratorMetadata === true) {
    const wayOut = 'install `typescript` in the project and include the file in its tsconfig.json, or name the built file as `entry`';
    throw new LightconeError('LC_ENVIRONMENT', `${relative('.', path)} has decorators, which need the project's compiler: ${wayOut}`, {
      path,
    });
  }
  const source =
    hasJsx || hasDecorators
      ? compileAndKeepMap(path, text, path.endsWith('.cts') ? 'commonjs' : 'module', config?.config).source
      : withoutTypes(text, path, config === null || options.verbatimModuleSyntax === true);
  if (isModule) return { format: 'module', source };
  if (path.endsWith('.cts') || !/^\s*(import[\s{*'"]|export\b|await\b)|import\.meta/m.test(source)) return { format: 'commonjs', source };
  return { format: 'module', source: source.replace(/^(#!.*\n)?/, (first) => first + commonJsNames(source)) };
}
