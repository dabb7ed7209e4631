/** The environment of the test command, and the part of the tests' environment that the service gets. */
import type { Variables } from '../program.ts';

/** These describe a process, its test runner or its package manager, and not the application. */
const OF_THE_PROCESS =
  /^(npm_|PNPM_|YARN_|BERRY_|VITEST_WORKER|TINYPOOL_|NODE_(OPTIONS|TEST_|CHANNEL_|UNIQUE_|V8_))|^(_|PATH|PORT|PWD|OLDPWD|INIT_CWD|SHLVL)$/;

/** The runner sets `NODE_ENV` only if it is unset. Turborepo and Nx would answer a second run from their caches. */
export function environmentOfTests({ NODE_ENV: mode, NODE_TEST_CONTEXT: _, ...env }: Variables, preload: string): Variables {
  return {
    ...env,
    ...(mode?.includes('test') === true && { NODE_ENV: mode }),
    TURBO_FORCE: 'true',
    NX_SKIP_NX_CACHE: 'true',
    NODE_OPTIONS: `--require ${JSON.stringify(preload)} ${env.NODE_OPTIONS ?? ''}`.trim(),
  };
}

/** What the test script, the setup files and the test have set. */
export function variablesSetByTests(given: Variables, seen: Variables): Variables {
  const entries = Object.entries(seen).filter(([name, value]) => given[name] !== value && !OF_THE_PROCESS.test(name));
  return Object.fromEntries(entries.map(([name, value]) => [name, String(value)]).sort());
}
