/** What the mutant tests of all levels share. */
import { expect, test } from 'vitest';
import { protocols } from '../../src/api/built-in-protocols/index.ts';
import { drawPlan, type Hunt, type KnownBug, type ProtocolDefinition, simulate } from '../../src/simulator/index.ts';
import { mutantSeeds, type Recorded } from './mutant-seeds.ts';

export const harmfulMutants = ({ mutants }: ProtocolDefinition): KnownBug[] => mutants.filter(({ harmless }) => harmless === undefined);
export const harmlessMutants = ({ mutants }: ProtocolDefinition): KnownBug[] => mutants.filter(({ harmless }) => harmless !== undefined);
export const expectedChecks = ({ expected }: KnownBug): string[] => expected.split(', ');

/** The check that ended a search, and where. Null if nothing was found. A crash has the check `node-failed`. */
export function violationOf({ caught }: Hunt): { readonly check: string | undefined; readonly where: string } | null {
  if (caught === null) return null;
  if (caught.by === 'exploration')
    return { check: caught.finding.property, where: caught.finding.path.map(({ action }) => action).join('; ') };
  const { seed, result } = caught.failure;
  return { check: result.violation?.invariant, where: `seed ${seed}: ${result.violation?.message}` };
}

/** Defines one test for each recorded seed of this level. */
export function testRecordedSeeds(level: Recorded[2]): void {
  const runs = protocols.flatMap((protocol) =>
    Object.entries(mutantSeeds[protocol.name] ?? {}).flatMap(([id, [seed, check, firstLevel]]) =>
      seed !== null && firstLevel === level ? [{ protocol, id, seed, check }] : [],
    ),
  );
  for (const { protocol, id, seed, check } of runs) {
    test(`${protocol.name}: ${id} breaks ${check} (seed ${seed})`, () => {
      const subject = protocol.subject(id);
      const { violation } = simulate(subject, drawPlan(subject, seed));
      expect(violation?.invariant, violation?.message).toBe(check);
    });
  }
}
