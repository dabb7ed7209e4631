/** The way into a simulation of programs: installs what they see of Node.js, once, and gives each run a turn of the event loop. */

import nodeModule, { syncBuiltinESMExports } from 'node:module';
import { LightconeError } from '../../../base/core/index.ts';
import { surroundLoads } from '../../../base/node/lazy-packages.ts';
import type { Subject } from '../../../simulator/index.ts';
import { type CheckedProgram, checkedProgram } from '../../definition/index.ts';
import { databasesReady, fitToEngines, stopDatabases } from '../databases/databases.ts';
import { hideSecretReads, readLog } from '../runtime/cache/results.ts';
import { simulateChildProcesses } from '../runtime/children/child-processes.ts';
import { simulateContainer } from '../runtime/container/container.ts';
import { simulateMachine } from '../runtime/container/machine.ts';
import { simulateLoginSalt } from '../runtime/crypto/login-salt.ts';
import { simulateNodeCrypto } from '../runtime/crypto/node-crypto.ts';
import { simulateWebCrypto } from '../runtime/crypto/web-crypto.ts';
import { removeDisks } from '../runtime/disk/disks.ts';
import { simulateFiles } from '../runtime/disk/file-system.ts';
import { simulateSqlite } from '../runtime/disk/sqlite/simulate-sqlite.ts';
import { confineCallbacks } from '../runtime/modules/callbacks.ts';
import { separateGrpcChannels } from '../runtime/modules/grpc-channels.ts';
import { simulateModuleHooks } from '../runtime/modules/module-hooks.ts';
import { forgetTexts, simulateModules } from '../runtime/modules/modules.ts';
import { restoreRemovedApis } from '../runtime/modules/removed-apis.ts';
import { simulateVitestImports } from '../runtime/modules/vitest-imports.ts';
import { simulateHttpClients } from '../runtime/network/http-clients.ts';
import { simulateHttpServers } from '../runtime/network/http-servers.ts';
import { simulateHttp2 } from '../runtime/network/http2/simulate-http2.ts';
import { simulateTcp } from '../runtime/network/tcp-handle.ts';
import { releaseRun } from '../runtime/process/after-run.ts';
import { simulateGlobals, takeOffGlobals } from '../runtime/process/globals.ts';
import { current, onSwitch, takeRefusal, whollyOutside } from '../runtime/process/life.ts';
import { simulateLocale } from '../runtime/process/locale.ts';
import { undoingPatches } from '../runtime/process/patches.ts';
import { simulateProcess } from '../runtime/process/process.ts';
import { simulateRandomness } from '../runtime/process/randomness.ts';
import { refuseTheRest, watched } from '../runtime/process/refusals.ts';
import { simulateStackTraces } from '../runtime/process/stack-traces.ts';
import { simulateThreadPool } from '../runtime/process/thread-pool.ts';
import { simulateThreads } from '../runtime/threads/threads.ts';
import { simulateClock } from '../runtime/time/clock.ts';
import { inOwnTimeZone, placeTimeZone } from '../runtime/time/time-zone.ts';
import { collectIfGrown } from './garbage.ts';
import { checkNodeVersion } from './node-version/node-version.ts';
import { wrapFetch } from './operation.ts';
import { runPendingSetups } from './setup-run.ts';
import { programSubject } from './subject.ts';

let installed = false;

/** Jest loads modules itself and allows no hooks. This check comes before any patch, so the process stays usable. */
function refuseWithoutModuleHooks(): void {
  try {
    nodeModule.registerHooks({}).deregister();
  } catch (error) {
    const advice = 'use `checkProgramFile` from `lightcone/jest`, or run this test with node:test or Vitest';
    throw new LightconeError(
      'LC_RUNTIME',
      `simulating a program needs module hooks, which this test runner (Jest?) forbids: ${advice}`,
      {},
      error,
    );
  }
}

/** Its loader reads modules from zip files, and patches `node:fs` and `require` for the whole process. */
function refusePlugAndPlay(): void {
  if (process.versions.pnp === undefined) return;
  const advice = 'set `nodeLinker: node-modules` in .yarnrc.yml, and run `yarn install`';
  throw new LightconeError('LC_RUNTIME', `programs cannot be simulated under Yarn's Plug'n'Play: ${advice}`);
}

function install(): void {
  if (installed) return;
  refusePlugAndPlay();
  refuseWithoutModuleHooks();
  installed = true;
  surroundLoads(whollyOutside);
  hideSecretReads();
  restoreRemovedApis();
  simulateTcp();
  simulateClock();
  simulateLocale();
  simulateRandomness();
  simulateFiles();
  simulateHttpClients();
  simulateHttpServers();
  simulateHttp2();
  wrapFetch();
  confineCallbacks();
  simulateGlobals();
  simulateProcess();
  simulateMachine();
  simulateStackTraces();
  simulateModules();
  simulateSqlite();
  simulateModuleHooks();
  simulateVitestImports();
  simulateThreadPool();
  simulateNodeCrypto();
  simulateWebCrypto();
  simulateLoginSalt();
  simulateContainer();
  simulateThreads();
  simulateChildProcesses();
  onSwitch((life) => {
    if (life !== null) placeTimeZone(life);
  });
  refuseTheRest();
  syncBuiltinESMExports();
}

export interface SimulatedProgram {
  readonly program: CheckedProgram;
  readonly subject: Subject;
}

/** `check` refuses what is wrong with the definition, before anything is installed. Throws LC_RUNTIME, LC_USAGE or LC_FILE. */
export function prepared<T>(check: () => T): T {
  if (!installed) checkNodeVersion();
  const checked = check();
  install();
  forgetTexts();
  separateGrpcChannels();
  return checked;
}

/** `source`: the name of the file that exports `definition`, `base`: its address. Throws LC_RUNTIME, LC_USAGE or LC_FILE. */
export function simulatedProgram(definition: unknown, source: string, base: URL): SimulatedProgram {
  const program = prepared(() => fitToEngines(checkedProgram(definition, source, base)));
  const { subject, currentRun } = programSubject(program);
  // The search reads the complaints, but they are not part of the public type.
  const simulated = { program, subject, complaints: () => currentRun().complaints };
  return simulated;
}

/** Errors that no code of a process caught come to Node.js as a whole: they are the process's whose code runs. */
function listening<T>(work: () => T): T {
  const names = ['unhandledRejection', 'uncaughtException'] as const;
  const others = names.map((name) => process.rawListeners(name));
  const fails = (error: unknown): void => {
    const life = current();
    if (life === null) throw error;
    life.fails(error);
  };
  for (const name of names) process.removeAllListeners(name).on(name, fails);
  try {
    return work();
  } finally {
    takeOffGlobals();
    names.forEach((name, i) => {
      process.removeAllListeners(name);
      for (const listener of others[i] ?? []) process.on(name, listener as () => void);
    });
  }
}

/**
 * Runs `work`, which simulates programs, in a macrotask: only there can a step drain the microtasks of a program.
 * Rejects with LC_NOT_SIMULATED or a related code if a program used an API that is not simulated.
 */
export async function inTurn<T>(work: () => T): Promise<T> {
  readLog()?.beginRuns();
  await databasesReady();
  collectIfGrown();
  return new Promise((resolve, reject) => {
    setImmediate(() => {
      try {
        takeRefusal();
        const afterSetups = (): T => {
          runPendingSetups();
          return work();
        };
        const result = undoingPatches(() => watched(() => listening(() => inOwnTimeZone(afterSetups))));
        const why = takeRefusal();
        if (why !== null) throw why;
        resolve(result);
      } catch (error) {
        reject(error);
      } finally {
        stopDatabases();
        removeDisks();
        releaseRun();
      }
    });
  });
}
