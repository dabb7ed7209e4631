/** Installs what a simulated process finds around itself: a container without other programs or an outside network. */
import type { Wasm } from '../network/http-clients.ts';
import { sleep } from '../process/life.ts';
import { whileSimulated } from '../process/replace.ts';
import { simulateDiagnosticsChannels } from './diagnostics-channels.ts';
import { simulateDns } from './dns.ts';
import { simulateFileWatchers } from './file-watchers.ts';
import { refuseNativeClients } from './native-clients.ts';
import { separatePatches } from './own-patches.ts';
import { simulateProcessWideAddons } from './process-wide-addons.ts';
import { simulateUdp } from './udp.ts';
import { simulateWorkingDirectory } from './working-directory.ts';

const COMPILE_MS = 0.1;

/** V8 would compile in a thread, and answer through the real event loop. */
function simulateWebAssembly(): void {
  const wasm = Reflect.get(globalThis, 'WebAssembly') as Wasm;
  whileSimulated(wasm, 'compile', async (life, [code]) => {
    const module = new wasm.Module(code);
    await sleep(life, COMPILE_MS);
    return module;
  });
  whileSimulated(wasm, 'instantiate', async (life, [code, imports]) => {
    const module = code instanceof wasm.Module ? code : new wasm.Module(code);
    await sleep(life, COMPILE_MS);
    const instance = new wasm.Instance(module, imports);
    return module === code ? instance : { module, instance };
  });
}

export function simulateContainer(): void {
  simulateWorkingDirectory();
  simulateDns();
  simulateUdp();
  simulateFileWatchers();
  simulateDiagnosticsChannels();
  simulateWebAssembly();
  simulateProcessWideAddons();
  refuseNativeClients();
  separatePatches();
}
