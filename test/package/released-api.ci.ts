/**
 * Compares the declarations of every entry point with those of every release. `api-guard/record.ts` adds a release.
 * This file takes minutes.
 */
import { beforeAll, expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';
import { accepted, matches } from './api-guard/accepted.ts';
import { findBreaks } from './api-guard/compare.ts';
import { build, withProgram } from './api-guard/compiler.ts';
import { loadRelease, readDeclarations, releaseNames } from './api-guard/declarations.ts';

const names = releaseNames();
const patterns = accepted.flatMap(({ differences }) => differences);
let breaks: string[][] = [];

beforeAll(() => {
  build();
  breaks = withProgram([readDeclarations(root), ...names.map(loadRelease)], (loaded) => names.map((_, i) => findBreaks(loaded, i + 1, 0)));
});

it('all releases are guarded: add a new one here', () => {
  expect(new Set(names)).toEqual(new Set(['832b9c7', 'c06e937', '0343bf1b', '034662f3', '04e750d8', '46d25837', 'b0ce01f2', '0.2.0']));
});

it.each(names)('programs written against %s still compile: restore what differs, or give a reason in api-guard/accepted.ts', (name) => {
  expect(breaks[names.indexOf(name)]?.filter((difference) => !patterns.some((pattern) => matches(pattern, difference)))).toEqual([]);
});

it('every accepted difference still exists', () => {
  expect(patterns.filter((pattern) => !breaks.flat().some((difference) => matches(pattern, difference)))).toEqual([]);
});
