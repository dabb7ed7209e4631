/**
 * Where the tests run the built command, the sources also start their child processes from `dist`. Agents and watchdogs get no compile
 * cache, so each of them would load the type stripper, which triples the cost of a start.
 */
import { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** `spawn`, `fork` and `execFile` all call this method, which the types of Node.js omit. */
interface Spawner {
  spawn(options: { readonly args: readonly string[] }): unknown;
}

function useBuiltScripts(checkout: string): void {
  const { sideEffects } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as { readonly sideEffects: readonly string[] };
  const sourceOf = (path: string): string => join(checkout, path.replace(/^\.\/dist\/(.*)\.js$/, 'src/$1.ts'));
  const built = new Map(sideEffects.map((path) => [sourceOf(path), join(checkout, path)]));
  const prototype = ChildProcess.prototype as unknown as Spawner;
  const { spawn } = prototype;
  prototype.spawn = function (options) {
    return spawn.call(this, { ...options, args: options.args.map((word) => built.get(word) ?? word) });
  };
}

const checkout = process.env.LIGHTCONE_BUILT_CHECKOUT;
if (checkout !== undefined) useBuiltScripts(checkout);
