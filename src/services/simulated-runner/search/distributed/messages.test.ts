import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { allProgramFaults } from '../../../definition/index.ts';
import type { SeedsResult } from '../seeds/seeds.ts';
import { type Description, nameOfTask, readDescription, readTask, writeDescription } from './description.ts';
import { MOST_PORTIONS, portionOf } from './portions.ts';
import { isPortionResult, isSeedResult, openResult, sealResult } from './results.ts';

const SEEDED = { seed: 1, numRuns: 100 };
const KEY = Buffer.alloc(32, 1);
const absent = { nil: undefined };
const counts = fc.array(fc.tuple(fc.string(), fc.nat())).map((entries) => new Map(entries));
const results: fc.Arbitrary<SeedsResult> = fc.record({
  runs: fc.constant(1),
  steps: fc.nat(),
  acknowledged: fc.nat(),
  simulatedUs: fc.nat(),
  failures: fc.constant([]),
  coverage: counts,
  stalled: counts,
  evidence: fc.record({ passed: fc.nat(1), empty: counts, open: counts, faults: counts, limits: fc.array(fc.string()) }),
});
const descriptions: fc.Arbitrary<Description> = fc.record({
  settings: fc.record({
    firstSeed: fc.nat(),
    nodes: fc.option(fc.integer({ min: 1, max: 15 }), absent),
    faults: fc.option(fc.subarray([...allProgramFaults]), absent),
    jitter: fc.boolean(),
    keepGoing: fc.boolean(),
    only: fc.option(fc.string(), absent),
  }),
  facts: fc.dictionary(
    fc.string().map((name) => `the file ${name}`),
    fc.string(),
  ),
  outputs: fc.array(fc.string()),
  firstRun: fc.string(),
});
const [result] = fc.sample(results, { seed: 1, numRuns: 1 }) as [SeedsResult];
const [description] = fc.sample(descriptions, { seed: 1, numRuns: 1 }) as [Description];

describe('a sealed result', () => {
  it('opens as it was, and not after any change of a byte or any cut', () => {
    const property = fc.property(results, fc.nat(), (each, place) => {
      const bytes = sealResult(KEY, 'seed-1', each);
      const at = place % bytes.length;
      const open = (some: Uint8Array) => openResult(KEY, 'seed-1', some, isSeedResult);
      expect([open(bytes), open(bytes.with(at, (bytes[at] as number) ^ 1)), open(bytes.subarray(0, at))]).toEqual([each, null, null]);
    });
    fc.assert(property, SEEDED);
  });

  it('does not open with another key, for another task or as a portion, and shows no goal', () => {
    const bytes = sealResult(KEY, 'seed-1', { ...result, coverage: new Map([['GET /secret-token', 1]]) });
    expect(openResult(Buffer.alloc(32, 2), 'seed-1', bytes, isSeedResult)).toBeNull();
    expect(openResult(KEY, 'seed-2', bytes, isSeedResult)).toBeNull();
    expect(openResult(KEY, 'seed-1', bytes, isPortionResult)).toBeNull();
    expect(bytes.includes('secret-token')).toBe(false);
  });

  it.each([{ runs: 2 }, { steps: -1 }, { failures: [{}] }, { coverage: {} }, { evidence: undefined }, { more: 1 }])(
    'is refused with %j',
    (wrong) => {
      expect(openResult(KEY, 'seed-1', sealResult(KEY, 'seed-1', { ...result, ...wrong } as SeedsResult), isSeedResult)).toBeNull();
    },
  );
});

describe('the description of a search', () => {
  it('is read as it was written, and other JSON is refused', () => {
    const property = fc.property(descriptions, fc.json(), (each, json) => {
      expect([readDescription(writeDescription(each)), readDescription(Buffer.from(json))]).toEqual([each, null]);
    });
    fc.assert(property, SEEDED);
  });

  it.each([{ nodes: 1000 }, { faults: ['nonsense'] }, { firstSeed: 0.5 }, { entry: './other.js' }])('is refused with %j', (wrong) => {
    const settings = { ...description.settings, ...wrong } as Description['settings'];
    expect(readDescription(writeDescription({ ...description, settings }))).toBeNull();
  });
});

it('a task has exactly one name', () => {
  const task = { kind: 'seed', number: 2 ** 32 - 1 } as const;
  expect(readTask(nameOfTask(task))).toEqual(task);
  expect(['seed-01', 'seed-4294967296', 'seed--1', 'run-1', 'seed-1e3', ''].map(readTask)).toEqual(Array(6).fill(null));
});

it('the portions hold each unit once, in order', () => {
  for (const length of [0, 1, 63, 64, 65, 129, 1890]) {
    const units = Array.from({ length }, (_, i) => i);
    expect(Array.from({ length: MOST_PORTIONS }, (_, index) => portionOf(units, index)).flat()).toEqual(units);
  }
});
