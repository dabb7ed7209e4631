/** The command that runs a test again, for messages: worked out from the stack at the call of a function of ours. */
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { shellWord } from '../../verdicts/report/index.ts';

/** `frames`: the stack from the test on, as `callersOf` gives it. The outermost frame outside of packages is the test. */
export function commandOfTest(frames: string): string {
  const runner =
    process.env.VITEST === undefined ? (process.env.NODE_TEST_CONTEXT === undefined ? 'node' : 'node --test') : 'npx vitest run';
  const files = frames.split('\n').flatMap((line) => {
    const [, place] = /^\s+at (?:.*\()?(?:async )?((?:file:\/\/)?\/.*?)(?:\?[^:]*)?:\d+:\d+\)?$/.exec(line) ?? [];
    return place === undefined || place.includes('/node_modules/') ? [] : [place.startsWith('file:') ? fileURLToPath(place) : place];
  });
  const file = files.at(-1);
  if (file === undefined) return runner;
  const path = relative(process.cwd(), file);
  // The test that `init program` writes for Vitest is its own configuration.
  const option = process.env.VITEST !== undefined && path.endsWith('program.vitest.mjs') ? '--config ' : '';
  return `${runner} ${option}${shellWord(path)}`;
}

/** Returns the stack above a function. Call it before the first `await`, while the stack still holds the callers. */
export function callersOf(called: (...args: never[]) => unknown): string {
  const here: { readonly stack?: string } = {};
  Error.captureStackTrace(here, called);
  return (here.stack ?? '').split('\n').slice(1).join('\n');
}
