/** Finds the packages on the call stack of a simulated process, so that a refusal can name who asked. */
import util from 'node:util';
import { FRAME_FILES } from '../frame-files.ts';

const FRAMES = 100;
const PACKAGE = /.*[\\/]node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)/;

/** The package that made the call, and the one that the service itself called if that is another. Empty if there is none. */
export function callingPackages(): readonly string[] {
  const names: string[] = [];
  for (const { scriptName } of util.getCallSites(FRAMES)) {
    const name = PACKAGE.exec(scriptName)?.[1];
    // The frames below the simulator are those of the test runner.
    if (FRAME_FILES.nodeOfProgram.test(scriptName)) break;
    if (name !== undefined && name !== 'lightcone') names.push(name);
  }
  return [...new Set([...names.slice(0, 1), ...names.slice(-1)])];
}

const NO_LOADER = 'name the TypeScript file itself as `entry`; it needs no loader';
const WAYS_FORWARD = new Map([
  ['tsx', NO_LOADER],
  ['ts-node', NO_LOADER],
]);

/** Advice for packages that cannot run at all, whichever of their calls is refused first. */
export const wayForwardFor = (packages: readonly string[]): string | undefined =>
  packages.map((name) => WAYS_FORWARD.get(name)).find((advice) => advice !== undefined);
