/** Finds the packages on the call stack of a simulated process, so that a refusal can name who asked. */
import util from 'node:util';

const FRAMES = 100;
const PACKAGE = /.*[\\/]node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)/;

/** The package that made the call, and the one that the service itself called if that is another. Empty if there is none. */
export function callingPackages(): readonly string[] {
  const names: string[] = [];
  for (const { scriptName } of util.getCallSites(FRAMES)) {
    const name = PACKAGE.exec(scriptName)?.[1];
    // The frames below the simulator are those of the test runner.
    if (/[\\/]programs[\\/]node-of-program\.[jt]s$/.test(scriptName)) break;
    if (name !== undefined && name !== 'lightcone') names.push(name);
  }
  return [...new Set([...names.slice(0, 1), ...names.slice(-1)])];
}
