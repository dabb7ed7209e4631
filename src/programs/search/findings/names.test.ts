import { expect, it } from 'vitest';
import { acceptedReason, crashName, unusedEntries } from '../../../comparison/index.ts';
import type { SearchedProgram } from '../searched-program.ts';
import { classifyViolation } from './seed-findings.ts';

const simulated = { program: { instances: [{ name: 'api-2', service: 'api' }] } } as unknown as SearchedProgram;

it.each([
  ['program-ended: api-2 ended by itself: Error: Connection terminated unexpectedly', 'crash:api:Connection-terminated-unexpectedly'],
  ['program-ended: n1 ended by itself: Error: connect ECONNREFUSED 10.0.0.3:5432', 'crash:connect-ECONNREFUSED'],
  ['program-ended: n1 ended by itself: error: relation "users" already exists', 'crash:relation-already-exists'],
  ["program-ended: n1 ended by itself: TypeError: Cannot read properties of null (reading 'id')", 'crash:Cannot-read-id-of-null'],
  ['program-ended: n1 ended by itself: Error [ERR_HTTP_HEADERS_SENT]: Cannot set', 'crash:ERR_HTTP_HEADERS_SENT-Cannot-set'],
  ['check: order 7 was charged 2 times (program.ts:12). It passed two minutes later: either', 'check:order-was-charged-times'],
  ['check: The expression evaluated to a falsy value:\n\n  assert.ok(paid <= due) (program.ts:3)', 'check:paid-due'],
  ['assertion: user ann@example.com, 3f2b-aaaa-91 has [ "x", {} ] (program.ts:3)', 'assertion:user-has'],
  ['stays-down: 330 s after the faults have healed, api-2 was started, but does not listen', 'stays-down:api'],
  ['broken: the operation add worked before, but keeps failing on api-2 with HTTP_500', 'broken:add'],
])('the violation %j is named %s', (message, name) => {
  expect(classifyViolation(simulated, { invariant: message.slice(0, message.indexOf(':')), message }).name).toBe(name);
});

it('a crash has one name, whether or not a handler ended the process', () => {
  expect(crashName('api', 'Error: lost (its handler of uncaught errors then ended it)')).toBe(crashName('api', 'Error: lost'));
});

it('`accept` matches whole names, and only `*` is a wildcard', () => {
  const accept = { 'race:a+b:*': 'pattern', 'race:a+b:x': 'exact', 'crash:a.b': 'dot' };
  const names = ['race:a+b:x', 'race:a+b:y', 'race:aab:x', 'crash:a-b', 'crash:a.bc', 'constructor'];
  expect(names.map((name) => acceptedReason(accept, name))).toEqual(['exact', 'pattern', undefined, undefined, undefined, undefined]);
  expect(unusedEntries(accept, ['race:a+b:y'])).toEqual(['race:a+b:x', 'crash:a.b']);
});
