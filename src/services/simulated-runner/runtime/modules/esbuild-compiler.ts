/** Compiles one file with esbuild, as `tsx` does. Call it outside the simulation. */
import { createRequire } from 'node:module';
import { dirname, extname, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { TsConfigJson } from 'get-tsconfig';
import { LightconeError, withoutPulse } from '../../../../base/core/index.ts';
import { esbuild } from '../../../../base/node/lazy-packages.ts';
import { stopRun } from '../process/life.ts';

type Esbuild = ReturnType<typeof esbuild>;
type Options = NonNullable<Parameters<Esbuild['transformSync']>[1]>;

export interface Compiled {
  readonly format: 'module' | 'commonjs';
  readonly source: string;
  /** The source map of esbuild, as JSON. */
  readonly map?: string;
}

/** What esbuild makes of `import(` where that syntax is turned off. */
const LOWERED_IMPORT = /Promise\.resolve\(\)\.then\(\(\) => __toESM\((__)?require\(/g;
/** A module that was compiled to CommonJS has its exports in `default`. */
const IMPORT_HELPER = 'function __importCompiled(id) { return import(id).then((all) => (all.default?.__esModule ? all.default : all)); }';

/** The native esbuild of the project's tsx is much faster than ours. It is unusable if it was installed for another platform. */
function transform(path: string, text: string, options: Options): { readonly code: string; readonly map: string } {
  try {
    const own = createRequire(createRequire(path).resolve('tsx/package.json'))('esbuild') as Esbuild;
    return own.transformSync(text, options);
  } catch (error) {
    if (firstMessageOf(error)?.location) throw error;
    return esbuild().transformSync(text, options);
  }
}

const firstMessageOf = (error: unknown) =>
  (error as { readonly errors?: readonly { readonly text: string; readonly location: { readonly line: number } | null }[] }).errors?.[0];

/** In a function of its own, the file may declare `require` and `__dirname`. */
const commonJsOptions = (path: string): Options => ({
  format: 'cjs',
  banner: '(() => {',
  footer: '})();',
  define: { 'import.meta': JSON.stringify({ url: pathToFileURL(path).href, dirname: dirname(path), filename: path }) },
});

/** Throws a SyntaxError. */
export function compileWithEsbuild(path: string, text: string, format: Compiled['format'], config: TsConfigJson = {}): Compiled {
  const options: Options = {
    loader: extname(path).replace(/^\.[cm]?/, '') as 'ts' | 'tsx' | 'js' | 'jsx',
    platform: 'node',
    target: `node${process.versions.node}`,
    supported: { 'dynamic-import': false },
    keepNames: true,
    sourcemap: true,
    sourcesContent: false,
    logLevel: 'silent',
    tsconfigRaw: JSON.stringify(config),
    ...(format === 'module' ? { format: 'esm' } : commonJsOptions(path)),
  };
  try {
    const { code, map } = withoutPulse(() => transform(path, text, options));
    const source = code.replace(LOWERED_IMPORT, ({ length }) => 'Promise.resolve((__importCompiled('.padEnd(length));
    return { format, source: source === code ? code : source + IMPORT_HELPER, map };
  } catch (error) {
    // A signal to the command's process group ends the process of esbuild too, which is no mistake of the project.
    if (/The service (was stopped|is no longer running)(?!: spawn)/.test(String(error)))
      throw stopRun(new LightconeError('LC_INTERRUPTED', 'interrupted while TypeScript was being compiled'));
    const message = firstMessageOf(error);
    throw message?.location ? new SyntaxError(`${relative('.', path)}:${message.location.line}: ${message.text}`) : error;
  }
}
