#!/usr/bin/env node
/** The command `lightcone`: the sources in a checkout, `dist` in the published package. */
import { existsSync } from 'node:fs';
import * as nodeModule from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { withRuntime } from './runtime.js';

nodeModule.enableCompileCache?.();
const script = fileURLToPath(import.meta.url);
const root = dirname(dirname(script));
const args = process.argv.slice(2);

withRuntime(root, script, args, () => {
  const source = join(root, 'src', 'cli', 'shell', 'process-io.ts');
  const main = existsSync(source) ? source : join(root, 'dist', 'cli', 'shell', 'process-io.js');
  return import(pathToFileURL(main).href).then((cli) => cli.main(args));
});
