import { expect, it } from 'vitest';
import type { RecordedOperations } from './recorded.ts';
import { describeReplayFailures } from './replay-failures.ts';

const recorded = {
  operations: ['login', 'buy', 'sell', 'lend', 'hook'].map((name) => ({ name })),
  loginOf: (name: string) => (/login|hook/.test(name) ? undefined : 'login'),
} as RecordedOperations & { operations: { name: string }[] };

it.each([
  ['login buy sell hook', [/^login .* 2 later requests need this login\. Check/, /^hook /]],
  ['buy sell lend', [/^buy .* All 3 requests that rely on login fail/]],
  ['buy sell', [/^buy no longer replays$/, /^sell /]],
])('the failures of %s are reported by their causes', (names, lines) => {
  const failures = new Map(names.split(' ').map((name) => [name, `${name} no longer replays`]));
  expect(describeReplayFailures(failures, recorded)).toEqual(lines.map((line) => expect.stringMatching(line)));
});
