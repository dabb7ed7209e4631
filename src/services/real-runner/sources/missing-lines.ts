/** Explains why source lines are missing or may be outdated, and which setting turns on the source maps of a build. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Launch } from '../program.ts';
import type { Instance } from '../run/instance.ts';

const TURBOPACK = '.next/server/chunks/[turbopack]_runtime.js';
/** `folder` has the built server, and `marker` shows which framework has built it. The first match counts. */
const BUILDS = [
  { folder: '.next/server', marker: TURBOPACK, setting: '`experimental: { turbopackSourceMaps: true }` in next.config' },
  { folder: '.next/server', marker: '.next/BUILD_ID', setting: '`experimental: { serverSourceMaps: true }` in next.config' },
  { folder: '.output/server', marker: '.nuxt', setting: '`sourcemap: { server: true }` in nuxt.config' },
  { folder: '.output/server', marker: '.output/nitro.json', setting: '`nitro({ sourcemap: true })` in vite.config' },
  { folder: '.svelte-kit/output/server', marker: '.svelte-kit', setting: '`build: { sourcemap: true }` in vite.config' },
  { folder: 'dist', marker: 'nest-cli.json', setting: '`"sourceMap": true` in tsconfig.json (with webpack, also `devtool`)' },
] as const;

/** Ignores maps directly in `.next/server`, which Next.js always writes for its middleware and edge runtime. */
const hasMaps = (folder: string): boolean =>
  readdirSync(folder, { withFileTypes: true }).some((entry) =>
    entry.isDirectory()
      ? entry.name !== 'node_modules' && hasMaps(join(folder, entry.name))
      : entry.name.endsWith('.map') && !folder.endsWith(join('.next', 'server')),
  );

/** One sentence if the folder of a command has the build of a known framework, without source maps. Otherwise empty. */
export function adviseOnSourceMaps(services: readonly Launch[]): readonly string[] {
  for (const { cwd, args } of services.map(({ command }) => command)) {
    // A development server does not use the build.
    if (/(^|[\s:])dev(\s|$)/.test(args.join(' '))) continue;
    const build = BUILDS.find(({ folder, marker }) => existsSync(join(cwd, folder)) && existsSync(join(cwd, marker)));
    if (build === undefined || hasMaps(join(cwd, build.folder))) continue;
    return [`The build in ${build.folder} has no source maps, so findings get no source lines. Set ${build.setting}, and build again.`];
  }
  return [];
}

/** Returns the likeliest reason why a statement of these instances has no line. */
export function explainMissingLines(instances: readonly Instance[], services: readonly Launch[]): string {
  const [file] = instances.flatMap(({ sources }) => sources.unmappedFile ?? []);
  if (file !== undefined)
    return adviseOnSourceMaps(services)[0] ?? `Source lines are missing, because ${file} has no source map. Build it with source maps.`;
  const rustProblem = instances.find(({ sources }) => sources.rustProblem !== undefined)?.sources.rustProblem;
  if (rustProblem !== undefined) return `Source lines are missing, because ${rustProblem}.`;
  // Without `machine.view` (as with --no-fence), the loaded runtimes are unknown, so assume that the service needs the C library.
  const problem = instances.find(
    ({ sources, machine }) => sources.libraryProblem !== null && machine.view?.hasLoaded(/\/(lib)?(php|ruby|jvm)[^/]*$/m) !== false,
  )?.sources.libraryProblem;
  return problem
    ? `Source lines are missing, because PHP, Ruby and Java need Lightcone's C library, and ${problem}.`
    : 'Source lines are missing where Lightcone could not trace a statement back to your code. Search your code for that statement.';
}

/** Returns a warning if an instance's executable is older than its source code, and otherwise an empty list. */
export function warnOfOldBuild(instances: readonly Instance[]): readonly string[] {
  const [file] = instances.flatMap(({ sources }) => sources.unbuiltFile ?? []);
  return file === undefined
    ? []
    : [`${file} is newer than the program that ran, so findings and source lines may refer to older code. Rebuild, and check again.`];
}
