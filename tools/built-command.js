/** `bin/lightcone.js` as it behaves in the published package: it runs `dist`, although the sources are there. For tests. */
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { withRuntime } from '../bin/runtime.js';

const script = fileURLToPath(import.meta.url);
const args = process.argv.slice(2);

withRuntime(dirname(dirname(script)), script, args, () => import('../dist/cli/shell/process-io.js').then((cli) => cli.main(args)));
