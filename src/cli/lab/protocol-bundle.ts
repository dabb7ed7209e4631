/**
 * Bundles a user's protocol and its imports for the browser. Imports of Lightcone stay outside and go to the page's own modules,
 * so that the protocol and the simulator share their classes.
 */
import { isBuiltin } from 'node:module';
import { resolve } from 'node:path';
import type { BuildFailure, Plugin } from 'esbuild-wasm';
import { LightconeError } from '../../base/core/index.ts';
import type { Site } from '../../verdicts/report/node/index.ts';
import { rerunCommand } from '../shell/rerun.ts';

const MOST_BYTES = 20_000_000;

const lightconeFrom = (site: Site): Plugin => ({
  name: 'lightcone',
  setup(build) {
    build.onResolve({ filter: /^lightcone(\/|$)/ }, ({ path }) => {
      const file = `api/${path.slice('lightcone/'.length).replaceAll('/', '-') || 'index'}.js`;
      return site.has(file) ? { path: `./${file}`, external: true } : { errors: [{ text: `${path} does not run in a browser` }] };
    });
  },
});

function reasonOf({ errors: [first] }: BuildFailure): string {
  const { text = 'it cannot be bundled', location } = first ?? {};
  const missing = /^Could not resolve "(.*)"$/.exec(text)?.[1];
  const what = missing !== undefined && isBuiltin(missing) ? `${missing} exists only in Node.js` : text;
  return location ? `${location.file}:${location.line}: ${what}` : what;
}

/** @throws LC_FILE if the module needs something that a browser lacks */
export async function bundleProtocol(path: string, site: Site): Promise<Uint8Array> {
  const esbuild = await import('esbuild-wasm');
  const refuse = (reason: string): never => {
    const save = rerunCommand(['simulate', path], { save: 'run.json' });
    throw new LightconeError('LC_FILE', `${path} cannot run in a browser (${reason}): save a failure with \`${save}\`, and open that`, {
      path,
    });
  };
  try {
    const { outputFiles } = await esbuild.build({
      entryPoints: [resolve(path)],
      absWorkingDir: process.cwd(),
      bundle: true,
      write: false,
      format: 'esm',
      platform: 'browser',
      logLevel: 'silent',
      // The same meaning as under Node.js, which only strips the types and reads no tsconfig.json.
      tsconfigRaw: { compilerOptions: { useDefineForClassFields: true, verbatimModuleSyntax: true } },
      plugins: [lightconeFrom(site)],
    });
    const { contents = new Uint8Array() } = outputFiles[0] ?? {};
    return contents.length > MOST_BYTES
      ? refuse(`with its imports it has ${contents.length} bytes, and the most is ${MOST_BYTES}`)
      : contents;
  } catch (error) {
    if (!(error instanceof Error && 'errors' in error)) throw error;
    return refuse(reasonOf(error as BuildFailure));
  } finally {
    await esbuild.stop();
  }
}
