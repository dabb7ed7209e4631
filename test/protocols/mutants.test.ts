/**
 * Every mutant of the catalog is found by the check that is meant to find it, in the run of a recorded seed. The search
 * without recorded seeds is in mutants.campaign.ts.
 */
import { describe, expect, test } from 'vitest';
import { protocols } from '../../src/api/built-in-protocols/index.ts';
import { type AnyNode, hunt, type Subject } from '../../src/simulator/index.ts';
import { toySubject } from '../../src/simulator/testing.ts';
import { expectedChecks, harmfulMutants, harmlessMutants, testRecordedSeeds, violationOf } from './mutant-search.ts';
import { mutantSeeds } from './mutant-seeds.ts';

const CRASH = 'node-failed';

testRecordedSeeds(undefined);

test('seeds are recorded for exactly the protocols of the catalog', () => {
  expect(Object.keys(mutantSeeds).sort()).toEqual(protocols.map(({ name }) => name).sort());
});

describe.each(protocols.map((protocol) => [protocol.name, protocol] as const))('%s', (name, protocol) => {
  test('every mutant is harmless, or has a recorded check that its definition expects', () => {
    const recorded = mutantSeeds[name] ?? {};
    const harmful = harmfulMutants(protocol);
    const ids = harmful.map(({ id }) => id);
    expect(ids).not.toEqual([]);
    expect(Object.keys(recorded).sort()).toEqual(ids.toSorted());
    expect(ids).toEqual(expect.arrayContaining([...protocol.late]));
    for (const mutant of harmful) {
      expect(expectedChecks(mutant), mutant.id).toContain(recorded[mutant.id]?.[1]);
      for (const check of expectedChecks(mutant)) expect(check, mutant.id).not.toBeOneOf([CRASH, 'nothing']);
    }
    for (const { id, expected } of harmlessMutants(protocol)) expect(expected, id).toBe('nothing');
  });
});

test('a search reports a node that throws as a crash, not as a broken invariant', () => {
  const toy = toySubject();
  const step: AnyNode['step'] = () => {
    throw new TypeError('broken');
  };
  const subject: Subject = { ...toy, create: (...args) => Object.assign(toy.create(...args), { step }) };
  expect(violationOf(hunt({ subject, explored: null }))).toEqual({ check: CRASH, where: expect.stringContaining('TypeError: broken') });
});
