/** Native addons that act on the whole real process, and so cannot be loaded once for each node. */
import { whileSimulated } from '../process/replace.ts';

/** Profilers and crash handlers. They are optional dependencies of their agents, which run without them. */
const MONITORS = /[\\/]node_modules[\\/](@datadog[\\/]|@newrelic[\\/]native-metrics[\\/])/;
/** It aborts the process if a thread loads it twice. */
const LOADS_ONCE = /[\\/]node_modules[\\/]isolated-vm[\\/]/;

/** By path. All nodes share them. */
const sharedExports = new Map<string, unknown>();

export function simulateProcessWideAddons(): void {
  whileSimulated(process, 'dlopen', (_life, args, _self, original) => {
    const [module, path] = args as [{ exports: unknown }, string];
    if (MONITORS.test(path)) throw Object.assign(new Error(`${path} is not loaded in a simulation`), { code: 'ERR_DLOPEN_FAILED' });
    if (sharedExports.has(path)) module.exports = sharedExports.get(path);
    else original(...args);
    if (LOADS_ONCE.test(path)) sharedExports.set(path, module.exports);
  });
}
