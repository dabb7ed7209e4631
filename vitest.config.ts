import { globSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { defineConfig, type ViteUserConfig } from 'vitest/config';
import { isPure, moduleOf, root } from './tools/modules.ts';

const CHANGES_PROCESS = /\bvi\.(useFakeTimers|stub|spyOn\((globalThis|performance|Math|fs)\b)|support\/terminals|needs its own process/;

/**
 * Starting a process and loading the sources costs more than most test files do, so all files except campaigns share workers.
 * Simulated programs patch Node.js, so the files that run them share only with each other. Vitest restores
 * spies after each file, but a file runs alone if it replaces timers, globals or built-in modules, uses the terminals (whose
 * module cleans up only once), or says in a comment that it "needs its own process". A file that "takes minutes" runs alone
 * too, and starts first. A campaign that "needs idle cores" runs after all others, by itself.
 */
function workersOf(path: string): 'idle cores' | 'long' | 'own process' | 'programs' | 'shared' | 'shared, pure' {
  const text = readFileSync(join(root, path), 'utf8');
  if (path.endsWith('.campaign.ts')) return text.includes('needs idle cores') ? 'idle cores' : 'own process';
  if (text.includes('This file takes minutes')) return 'long';
  if (CHANGES_PROCESS.test(text)) return 'own process';
  const module = moduleOf(path);
  if (module === 'services/simulated-runner') return 'programs';
  // The command's use of threads depends on the time zones and the memory of earlier runs in its process.
  if (text.includes('/simulated-runner/')) return path.endsWith('.ci.ts') ? 'own process' : 'programs';
  return module !== null && isPure(module) ? 'shared, pure' : 'shared';
}

const workerFlags = [
  // Each full garbage collection marks all the loaded sources again.
  '--initial-old-space-size=512',
  // Most tests end before the optimising compiler has paid off.
  '--invocation-count-for-turbofan=40000',
];

const campaignReporters = ['./tools/progress-reporter.ts', './tools/long-tests/reporter.ts'];

/** The configuration that runs the files `*.SUFFIX.ts`. `timeoutMinutes` ends a hang, but not a test on a busy machine. */
export function configFor(suffixes: readonly string[], timeoutMinutes: number, env: { [name: string]: string } = {}): ViteUserConfig {
  const patterns = suffixes.map((suffix) => `{src,test,web}/**/*.${suffix}.ts`);
  const files = globSync(patterns, { cwd: root }).map((path) => path.replaceAll('\\', '/'));
  return defineConfig({
    test: {
      // How far a failure is shrunk must not depend on the machine's speed.
      env: { LIGHTCONE_SHRINK_SECONDS: '3600', ...env },
      testTimeout: timeoutMinutes * 60_000,
      hookTimeout: timeoutMinutes * 60_000,
      // The default of one second is too short for a busy machine.
      expect: { poll: { timeout: 60_000 } },
      // Of the tests that a file marks as concurrent.
      maxConcurrency: 3,
      // Tests with real servers wait more than they work. Vitest would take a share of more than 100 % for 100 %.
      maxWorkers: Math.ceil((suffixes.join() === 'ci' ? 2 : 1.5) * availableParallelism()),
      // Campaigns measure memory and speed, and keep the defaults.
      execArgv: suffixes.includes('campaign') ? [] : workerFlags,
      setupFiles: ['test', 'ci'].includes(process.env.LIGHTCONE_SUITE ?? '') ? ['./test/support/worker-setup.ts'] : [],
      experimental: {
        // Node.js runs the sources itself, as it does for users. Vite's module runner makes every call between files slower.
        viteModuleRunner: false,
        nodeLoader: false,
        diagnostics: false,
      },
      // A passing test prints nothing, but a simulated program names its seeds and databases when it passes. One that fails says so at once.
      onConsoleLog: (text) => !/^Lightcone(: \d+ (of \d+ )?seeds? passed| found a violation)/.test(text),
      reporters: ['minimal', './tools/summary-reporter.ts', ...(suffixes.includes('campaign') ? campaignReporters : [])],
      // Vitest starts projects in the order of their names: the files that wait come first, the short pure ones last.
      projects: [...new Set(files.map(workersOf))].map((name) => ({
        extends: true,
        test: {
          name,
          include: files.filter((path) => workersOf(path) === name),
          isolate: ['idle cores', 'long', 'own process'].includes(name),
          ...(name === 'idle cores' && { maxWorkers: 1, sequence: { groupOrder: 1 } }),
        },
      })),
    },
  });
}

export default configFor(['test'], 5);
