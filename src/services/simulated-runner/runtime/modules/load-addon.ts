/**
 * Loads addons that are not context-aware (`NODE_MODULE`, as with NAN). Such an addon registers itself when the operating system maps
 * its file, which happens once in a real process. So the simulated processes of a thread share one instance of it.
 */
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';

interface AddonModule {
  exports: unknown;
}
type Dlopen = (module: AddonModule, path: string) => unknown;

/** Returns false if the real process has loaded the file already, and cannot do so again. */
function tryLoad(dlopen: Dlopen, module: AddonModule, path: string): boolean {
  try {
    dlopen(module, path);
    return true;
  } catch (error) {
    if (error instanceof Error && error.message.includes('Module did not self-register')) return false;
    throw error;
  }
}

/** Calls `use` with a temporary copy of the file. A copy has static variables of its own, so two threads never share V8 handles. */
export function withCopyOf<T>(path: string, use: (copy: string) => T): T {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-addon-'));
  try {
    const copy = join(folder, basename(path));
    copyFileSync(path, copy);
    return use(copy);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** A package often adds to the exports of its addon. Other processes must not see that. */
const shallowCopy = (exported: unknown): unknown =>
  typeof exported === 'object' && exported !== null && Object.getPrototypeOf(exported) === Object.prototype
    ? Object.create(Object.prototype, Object.getOwnPropertyDescriptors(exported))
    : exported;

/** By path, as they were right after the first load in this thread. */
const firstExports = new Map<string, unknown>();

/** Runs outside the simulation. */
export function loadAddon(dlopen: Dlopen, module: AddonModule, path: string): void {
  if (!tryLoad(dlopen, module, path)) {
    if (firstExports.has(path)) module.exports = shallowCopy(firstExports.get(path));
    // Another thread has loaded it, or code outside the simulation. If the copy fails too, Node.js reports the error for the real path.
    else if (!withCopyOf(path, (copy) => tryLoad(dlopen, module, copy))) dlopen(module, path);
  }
  if (!firstExports.has(path)) firstExports.set(path, shallowCopy(module.exports));
}
