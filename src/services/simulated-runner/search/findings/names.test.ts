import { expect, it } from 'vitest';
import { acceptedReason, unusedEntries } from '../../../race-search/index.ts';
import { createViolation, programEnded } from '../../run/violations.ts';
import { nameOfViolation } from './seed-findings.ts';

it.each([
  ['api', 'Error: Connection terminated unexpectedly', 'crash:api:Connection-terminated-unexpectedly'],
  ['default', 'Error: connect ECONNREFUSED 10.0.0.3:5432', 'crash:connect-ECONNREFUSED'],
  ['default', 'error: relation "users" already exists', 'crash:relation-already-exists'],
  ['default', "TypeError: Cannot read properties of null (reading 'id')", 'crash:Cannot-read-id-of-null'],
  ['default', 'Error [ERR_HTTP_HEADERS_SENT]: Cannot set', 'crash:ERR_HTTP_HEADERS_SENT-Cannot-set'],
])('a crash of the service %s with %j is named %s', (service, error, name) => {
  expect(nameOfViolation(programEnded('n1', service, error))).toBe(name);
});

it.each([
  [
    { kind: 'check', error: 'order 7 was charged 2 times', sourceLine: 'program.ts:12', passedLater: true },
    'check:order-was-charged-times',
  ],
  [{ kind: 'check', error: 'The expression evaluated to a falsy value:\n\n  assert.ok(paid <= due)' }, 'check:paid-due'],
  [{ kind: 'assertion', error: 'user ann@example.com, 3f2b-aaaa-91 has [ "x", {} ]' }, 'assertion:user-has'],
  [{ kind: 'stays-down', service: 'api' }, 'stays-down:api'],
  [{ kind: 'stays-down', service: 'api', isOfWorker: true }, 'stays-down'],
  [{ kind: 'broken', operation: 'add' }, 'broken:add'],
  [{ kind: 'calendar', operation: 'add' }, 'calendar:add'],
  [{ kind: 'upgrade', name: 'add:fails', cited: [] }, 'upgrade:add:fails'],
] as const)('the violation %j is named %s', (facts, name) => {
  expect(nameOfViolation(createViolation({ ...facts, text: 'any words' }))).toBe(name);
});

it('a crash has one name, whether or not a handler ended the process', () => {
  expect(nameOfViolation(programEnded('api-1', 'api', 'Error: lost', ' (its handler of uncaught errors then ended it)'))).toBe(
    'crash:api:lost',
  );
});

it('`accept` matches whole names, and only `*` is a wildcard', () => {
  const accept = { 'race:a+b:*': 'pattern', 'race:a+b:x': 'exact', 'crash:a.b': 'dot' };
  const names = ['race:a+b:x', 'race:a+b:y', 'race:aab:x', 'crash:a-b', 'crash:a.bc', 'constructor'];
  expect(names.map((name) => acceptedReason(accept, name))).toEqual(['exact', 'pattern', undefined, undefined, undefined, undefined]);
  expect(unusedEntries(accept, ['race:a+b:y'])).toEqual(['race:a+b:x', 'crash:a.b']);
});
