/** Other versions of Node.js for tests. The first test that needs one installs them, as locked. */
import { fileURLToPath } from 'node:url';
import { installLocked } from '../frameworks/install.ts';

export const hasOtherNodes = process.platform === 'linux' && process.arch === 'x64';

/** Returns the path of the program. 22 is the oldest release that can simulate programs. */
export function installNode(major: 22 | 26): string {
  installLocked(new URL('./', import.meta.url));
  return fileURLToPath(new URL(`node_modules/node-${major}/bin/node`, import.meta.url));
}
