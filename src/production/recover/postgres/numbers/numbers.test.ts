import fc from 'fast-check';
import { expect, it } from 'vitest';
import { IdentifierIndex } from './identifier-index.ts';
import { sharedRanges } from './shared-ranges.ts';
import { tokensOf } from './tokens.ts';

it('a number is found in text, JSON, arrays, decimals and bytes', () => {
  fc.assert(
    fc.property(fc.bigInt(1n, 2n ** 63n - 1n), fc.stringMatching(/^[^0-9\\]{0,5}$/), (number, around) => {
      const forms = {
        text: `${around}00${number}${around}`,
        json: `{"a":"\\u00e4${number}"}`,
        'bigint[]': `{7,${number}}`,
        'numeric(30,2)': `${number}.00`,
        bytea: `\\x${number.toString(16).padStart(16, '0')}`,
      };
      for (const [type, value] of Object.entries(forms)) expect(tokensOf(type, value)).toContain(String(number));
    }),
    { seed: 1 },
  );
});

it.for([
  ['date', '2026-12-12'],
  ['numeric', '12.50'],
  ['jsonb', '{"at": "2026-12-12T12:12:12Z"}'],
  ['uuid', 'a0eebc12-9c0b-4ef8-bb6d-6bb9bd380a12'],
] as const)('the %s %s does not contain the number 12', ([type, value]) => {
  expect(tokensOf(type, value)).not.toContain('12');
});

it('the index finds exactly the identifiers whose tokens a row has', () => {
  const tokens = (maxLength: number) => fc.array(fc.nat(40).map(String), { minLength: 1, maxLength, size: 'max' });
  fc.assert(
    fc.property(fc.array(tokens(3), { maxLength: 1500, size: 'max' }), tokens(30), (identifiers, row) => {
      const index = new IdentifierIndex();
      for (const identifier of identifiers) index.add(identifier);
      const found: number[] = [];
      index.search(row, (number) => found.push(number));
      const expected = identifiers.flatMap((parts, i) => (parts.every((part) => row.includes(part)) ? [i] : []));
      expect(found.sort((a, b) => a - b)).toEqual(expected);
    }),
    { seed: 1, numRuns: 20 },
  );
});

it('equivalent identifiers are stored once, so a search does not grow with their count', () => {
  const index = new IdentifierIndex();
  for (let i = 0; i < 100; i++) index.add(['7'], () => true);
  const found: number[] = [];
  index.search(['7'], (number) => found.push(number));
  expect(found).toEqual([0]);
});

const side = (last: number, logged: bigint, wasPromoted: boolean, step = '1') => ({
  state: { last: String(last), step, cache: '1', start: step },
  log: { lowest: logged, highest: logged, firstTransaction: 0 },
  wasPromoted,
});

it('the numbers that a promotion skipped, or that the recovery drew, are not shared', () => {
  const shared = sharedRanges(side(50, 66n, false), side(52, 66n, true), [
    ['39', '44'],
    ['46', '51'],
  ]);
  expect(shared).toEqual([
    [34n, 38n],
    [45n, 45n],
  ]);
});

it('a descending sequence shares numbers too', () => {
  expect(sharedRanges(side(-50, -66n, false, '-1'), side(-38, -66n, true, '-1'), [])).toEqual([[34n, 38n]]);
});
