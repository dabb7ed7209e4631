import { join } from 'node:path';
import { root } from './tools/modules.ts';
import { configFor, workerFlags } from './vitest.config.ts';

/** The arguments of `node` with which tests start the command. The chunks in `dist` load a second faster than the sources. */
const command = [...workerFlags, join(root, 'tools', 'built-command.js')];

export default configFor(['ci'], 10, { LIGHTCONE_TEST_COMMAND: command.join('\n') });
