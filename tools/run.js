/** `node tools/run.js script.ts ...`: runs a script of this repository under a Node.js that can, on the sources as they are. */
import * as nodeModule from 'node:module';
import { dirname, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { withRuntime } from '../bin/runtime.js';

const self = fileURLToPath(import.meta.url);
const args = process.argv.slice(2);

/** `lightcone/...` is this checkout, whether it was built or not. */
async function run(script) {
  const hooks = await import('../src/cli/shell/module-hooks.ts');
  nodeModule.registerHooks({ resolve: hooks.resolve });
  await import(pathToFileURL(script).href);
}

withRuntime(dirname(dirname(self)), self, args, () => {
  const script = resolve(String(args[0]));
  process.argv = [process.execPath, script, ...args.slice(1)];
  return run(script).catch((error) => {
    const isOurs = error.name === 'LightconeError';
    if (!isOurs && error.code !== 'ERR_MODULE_NOT_FOUND') throw error;
    const sentence = isOurs ? `${error.code}: ${error.message}` : `LC_ENVIRONMENT: ${error.message.split('\n')[0]}: run \`npm ci\` first.`;
    process.stderr.write(`${sentence}\n`);
    process.exitCode = isOurs ? error.exit : 5;
  });
});
