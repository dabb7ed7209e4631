/** Which versions of Node.js may simulate programs. The simulation relies on internals, which a major version may change. */
import { LightconeError } from '../../../../base/core/index.ts';
import { runSelfTest, TRIED } from './self-test.ts';

/**
 * The major versions on which the conformance tests pass (`npm run conformance`), each with its oldest usable minor version.
 * Before 22.19 and 24.5, `require` calls module hooks with broken conditions.
 */
const OLDEST_MINOR: { readonly [major: number]: number } = { 22: 19, 24: 5, 26: 0 };
const OLDEST_MAJOR = 22;

const OTHER_NODE = '`npm install --save-dev node@24` adds Node.js 24 to a project, for `npx` and `npm run`';

/** Throws LC_RUNTIME. `selfTest` returns what failed, or null. */
export function checkNodeVersion(version: string = process.version, selfTest: () => string | null = runSelfTest): void {
  if (version === process.env[TRIED]) return;
  const [major = 0, minor = 0] = version.slice(1).split('.').map(Number);
  if (major < OLDEST_MAJOR || minor < (OLDEST_MINOR[major] ?? 0)) {
    const nearest = Math.max(major, OLDEST_MAJOR);
    const needed = `Node.js ${nearest}.${OLDEST_MINOR[nearest]} or newer`;
    throw new LightconeError('LC_RUNTIME', `simulating a program needs ${needed}, and this is ${version}: ${OTHER_NODE}`, { version });
  }
  if (major in OLDEST_MINOR) return;
  const failure = selfTest();
  if (failure === null) return;
  const ported = Object.keys(OLDEST_MINOR).join(', ');
  const message = `Node.js ${version} failed Lightcone's self-test (${failure}): use one of the versions ${ported}; ${OTHER_NODE}`;
  throw new LightconeError('LC_RUNTIME', message, { version, failure });
}
