import { defineConfig } from 'vitest/config';

export default defineConfig({
  test: {
    include: ['src/**/*.campaign.ts', 'test/**/*.campaign.ts'],
    testTimeout: 30 * 60_000,
    hookTimeout: 30 * 60_000,
    maxWorkers: '100%',
    passWithNoTests: true,
    // Node.js runs the sources itself, as it does for users. Vite's module runner makes every call between files slower.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    reporters: ['default', './tools/module-reporter.ts'],
  },
});
