/** Compiles the sources to the chunks of `dist` (docs/decisions/031-chunks.md). */
import { readFileSync } from 'node:fs';
import { isAbsolute, join, relative, sep } from 'node:path';
import { type Plugin, type PluginContext, rolldown } from 'rolldown';
import { FRAME_FILES } from '../../src/services/simulated-runner/index.ts';
import { root } from '../modules.ts';
import { chunkFolderOf, isUsedWhole, outputNameOf, partition } from './partition.ts';
import { withOwnUrl, withoutSideEffects } from './rewrite.ts';

/** `bin/lightcone.js` loads the first by its path, and Node.js 20 the second. */
const COMMAND_FILES = ['./dist/cli/shell/process-io.js', './dist/cli/shell/module-hooks.js'];

const pathOf = (id: string): string => (isAbsolute(id) ? relative(root, id).replaceAll(sep, '/') : id);

interface Manifest {
  readonly exports: { readonly [name: string]: { readonly default?: string } };
  readonly sideEffects: readonly string[];
}

/** Node.js parses the nearest package.json for each import, and that of the package is long. Bundlers also read the nearest. */
function shortManifestOf({ sideEffects }: Manifest): string {
  const scripts = sideEffects.filter((path) => path.startsWith('./dist/')).map((path) => path.replace('./dist/', './'));
  return `${JSON.stringify({ type: 'module', sideEffects: scripts }, null, 2)}\n`;
}

/** The source files that are loaded by their path: entry points, and the scripts of threads and processes. */
function entryFiles({ exports, sideEffects }: Manifest): readonly string[] {
  return [...Object.values(exports).flatMap((entry) => entry.default ?? []), ...sideEffects, ...COMMAND_FILES]
    .filter((path) => path.startsWith('./dist/'))
    .map((path) => path.replace('./dist/', 'src/').replace(/\.js$/, '.ts'));
}

function partitionOf(context: PluginContext, isSeparate: (path: string) => boolean): ReadonlyMap<string, string> {
  const files = [...context.getModuleIds()].filter((id) => pathOf(id).startsWith('src/')).flatMap((id) => context.getModuleInfo(id) ?? []);
  return partition({
    imports: new Map(files.map(({ id, importedIds }) => [pathOf(id), importedIds.map(pathOf)])),
    entries: files.filter(({ isEntry, dynamicImporters }) => isEntry || dynamicImporters.length > 0).map(({ id }) => pathOf(id)),
    isSeparate,
  });
}

/** The text of each file, by its path below `dist`. */
export async function bundle(): Promise<ReadonlyMap<string, string>> {
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as Manifest;
  const entries = entryFiles(manifest);
  const isSeparate = (path: string): boolean => entries.includes(path) || Object.values(FRAME_FILES).some((pattern) => pattern.test(path));
  let chunks: ReadonlyMap<string, string> = new Map();
  const plugin: Plugin = {
    name: 'chunks',
    transform: {
      filter: { id: /\.ts$/, code: 'import.meta' },
      handler: (code, id) => (isSeparate(pathOf(id)) ? null : withOwnUrl(code, outputNameOf(pathOf(id)), chunkFolderOf(pathOf(id)))),
    },
    buildEnd(error) {
      if (error === undefined) chunks = partitionOf(this, isSeparate);
    },
  };
  const build = await rolldown({
    cwd: root,
    input: Object.fromEntries(entries.map((path) => [outputNameOf(path), path])),
    external: /^(?![./]|src\/|\w:)/,
    // For Node.js, the bundler's helpers would import `node:module`, also in a browser.
    platform: 'neutral',
    tsconfig: 'tsconfig.base.json',
    preserveEntrySignatures: 'allow-extension',
    optimization: { inlineConst: false },
    checks: { bundlerTimings: false },
    plugins: [plugin],
  });
  const { output } = await build.generate({
    // The target of an `import()` gets a small file that exports its names.
    chunkFileNames: ({ facadeModuleId: id, name }) => `${id && !name.includes('/') ? outputNameOf(pathOf(id)) : name}.js`,
    keepNames: true,
    minify: false,
    minifyInternalExports: false,
    comments: { jsdoc: false },
    codeSplitting: {
      includeDependenciesRecursively: false,
      groups: [{ name: (id) => (entries.includes(pathOf(id)) ? null : chunks.get(pathOf(id))) }],
    },
  });
  await build.close();
  // A file that only re-exports leaves an empty chunk, which nothing imports.
  const files = output.filter((file) => file.type === 'chunk').filter(({ code }) => code.trim() !== 'export {};');
  const scripts = files.map(({ fileName, code }) => [fileName, isUsedWhole(fileName) ? code : withoutSideEffects(code)] as const);
  return new Map([['package.json', shortManifestOf(manifest)], ...scripts]);
}
