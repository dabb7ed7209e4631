#!/usr/bin/env node
/** The command `lightcone`: the sources in a checkout, `dist` in the published package. */
import { existsSync } from 'node:fs';
import * as nodeModule from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { refuseRuntime, withRuntime } from './runtime.js';

nodeModule.enableCompileCache?.();
const script = fileURLToPath(import.meta.url);
const root = dirname(dirname(script));
const args = process.argv.slice(2);

/** Under Yarn's Plug'n'Play, loading the simulator takes minutes, and it would then refuse to run. */
function isSimulatingUnderPlugAndPlay() {
  const [verb, ...words] = args;
  const simulatesFile = verb === 'simulate' && words.some((word) => /\.[cm]?[jt]s$/.test(word));
  return process.versions.pnp !== undefined && (simulatesFile || (verb === 'init' && words[0] === 'program'));
}

withRuntime(root, script, args, () => {
  if (isSimulatingUnderPlugAndPlay()) {
    const advice = 'set `nodeLinker: node-modules` in .yarnrc.yml, and run `yarn install`';
    return refuseRuntime(`your own code cannot be simulated under Yarn's Plug'n'Play: ${advice}`, args);
  }
  const source = join(root, 'src', 'cli', 'shell', 'process-io.ts');
  // The test command names the checkout that it has just built, because the chunks load seconds faster than the sources.
  const runsSources = existsSync(source) && process.env.LIGHTCONE_BUILT_CHECKOUT !== root;
  const main = runsSources ? source : join(root, 'dist', 'cli', 'shell', 'process-io.js');
  return import(pathToFileURL(main).href).then((cli) => cli.main(args));
});
