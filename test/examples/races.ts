/** The double charge and the gallery of races: each bug with the words of its finding. */
import { expect } from 'vitest';
import type { OperationsDefinition } from '../../src/services/definition/index.ts';
import { searchedProgram, searchProgram } from '../../src/services/simulated-runner/index.ts';

export const races: readonly (readonly [folder: string, finding: RegExp])[] = [
  ['checkout', /order \d+ was charged \d times/],
  ['races/lost-update', /deposits of 1 were acknowledged, but the balance is/],
  ['races/check-then-insert', /seat \d+ has \d bookings/],
  ['races/write-skew', /nobody is on call/],
  ['races/expiring-lock', /sales were acknowledged, but \d+ are counted/],
  ['races/job-twice', /job \d+ ran \d times/],
  ['races/retry', /refund \d+ was paid twice/],
];

async function search(file: string, seeds: number): ReturnType<typeof searchProgram> {
  const url = new URL(`../../examples/${file}`, import.meta.url);
  const { default: definition } = (await import(url.href)) as { readonly default: OperationsDefinition };
  return searchProgram(searchedProgram({ ...definition, engine: 'real' }, file, url), { firstSeed: 1, seeds });
}

export async function expectFound(folder: string, finding: RegExp): Promise<void> {
  const { verdict, result } = await search(`${folder}/program.ts`, 50);
  expect([verdict, result.failures[0]?.result.violation?.message]).toEqual(['violation', expect.stringMatching(finding)]);
}

export async function expectFixed(folder: string, seeds: number): Promise<void> {
  const { verdict, result } = await search(`${folder}/fixed.ts`, seeds);
  expect([verdict, result.failures[0]?.result.violation?.message, result.runs]).toEqual(['pass', undefined, seeds]);
  expect([result.evidence.passed, ...result.evidence.empty]).toEqual([seeds]);
}
