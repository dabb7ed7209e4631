import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { pureModules } from './tools/modules.ts';

/** Modules without I/O, time or state of their own: their tests share workers, which saves the start of one for each file. */
const pure = [...pureModules].map((name) => `src/${name}/**/*.test.ts`);

export default defineConfig({
  test: {
    // A hang ends here; a slow or busy machine does not.
    testTimeout: 300_000,
    hookTimeout: 300_000,
    // Tests with real servers wait more than they work: half as many files again at a time as there are processors. Vitest
    // takes a share of more than 100 % for 100 %.
    maxWorkers: Math.ceil(1.5 * availableParallelism()),
    // Node.js runs the sources itself, as it does for users. Vite's module runner makes every call between files slower.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    reporters: ['default', './tools/module-reporter.ts'],
    projects: [
      { extends: true, test: { name: 'pure', include: pure, isolate: false } },
      {
        extends: true,
        test: {
          name: 'all others',
          include: ['src/**/*.test.ts', 'test/**/*.test.ts', 'web/**/*.test.ts'],
          exclude: [...pure, '**/node_modules/**'],
        },
      },
    ],
  },
});
