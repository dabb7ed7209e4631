import fc from 'fast-check';
import { expect, it } from 'vitest';
import { Filter, filterWholeGroup, LEFT_OUT, type TableName } from './filter.ts';
import { patternOf } from './redis/entities.ts';

const latin1 = (key: string) => Buffer.from(key).toString('latin1');
const matches = (pattern: string, key: string) => new Filter([], [pattern]).exclusionOfKey(latin1(key)) === '--except';
const exclusionOf = (filter: Filter, ...names: string[]) =>
  filter.exclusionOfTable(names.map((name) => name.split('.') as unknown as TableName));

it.each([
  ['lock:*', ['lock:', 'lock:a\nb'], ['unlock:a', 'Lock:a']],
  ['h?llo', ['hello'], ['hllo']],
  ['h[a-e]llo', ['hello'], ['hillo']],
  ['h[^e]llo', ['hallo'], ['hello']],
  ['a.b(c)+$\\*[', ['a.b(c)+$*['], ['axb(c)+$*[', 'a.b(c)+$x[']],
  ['größe:*', ['größe:7'], ['grosse:7']],
])('the pattern %s matches keys as KEYS does', (pattern, matching, others) => {
  expect([...matching, ...others].filter((key) => matches(pattern, key))).toEqual(matching);
});

it('every key matches its escaped name, and the pattern under which the dry run lists it', () => {
  const part = fc.oneof(fc.constantFrom('user', 'v2', '7', '', ':', ':', '/', '.', '_'), fc.string({ unit: 'grapheme', maxLength: 3 }));
  fc.assert(
    fc.property(fc.array(part, { minLength: 1, maxLength: 9 }), (parts) => {
      const key = parts.join('');
      expect([matches(key.replace(/[*?[\\]/g, '\\$&'), key), matches(patternOf(Buffer.from(key)), key)]).toEqual([true, true]);
    }),
    { seed: 1, numRuns: 2000 },
  );
});

it('a table is matched by its name, with its schema and database, or by the table of which it is a partition', () => {
  for (const pattern of ['events', 'public.events', 'shop.public.events', 'shop.*.*', 'event*', 'events_may'])
    expect(exclusionOf(new Filter([], [pattern]), 'shop.public.events', 'shop.public.events_may'), pattern).toBe('--except');
  for (const pattern of ['shop', 'public', 'shop.*', 'a.shop.public.events'])
    expect(exclusionOf(new Filter([], [pattern]), 'shop.public.events'), pattern).toBeNull();
});

it('a name with a dot matches as the dry run prints it', () => {
  expect(new Filter([], ['a.b.public.v1.locks']).exclusionOfTable([['a.b', 'public', 'v1.locks']])).toBe('--except');
});

it('a bookkeeping table comes back only if a pattern names it', () => {
  const exclusionUnder = (...only: string[]) => exclusionOf(new Filter(only), 'shop.repmgr.nodes');
  expect([exclusionUnder(), exclusionUnder('*'), exclusionUnder('shop.*.*')]).toEqual(['bookkeeping', 'bookkeeping', 'bookkeeping']);
  expect([exclusionUnder('repmgr.*'), exclusionUnder('nodes'), exclusionUnder('shop.repmgr.no*')]).toEqual([null, null, null]);
  expect(exclusionOf(new Filter(['public.*']), 'shop.public.cluster_status')).toBe('bookkeeping');
  expect(exclusionOf(new Filter(), 'shop.lightcone.events')).toBeNull();
});

it('--except overrides --only', () => {
  const filter = new Filter(['a:*'], ['a:lock']);
  expect(['a:1', 'a:lock', 'b'].map((key) => filter.exclusionOfKey(key))).toEqual([null, '--except', '--only']);
});

it('a pattern that is invalid or matches nothing is refused', () => {
  expect(() => new Filter(['[z-a]'])).toThrow('"[z-a]" has an invalid [range]');
  const filter = new Filter([], ['lock:*', 'locks:*']);
  filter.exclusionOfKey('lock:1');
  expect(() => filter.checkPatterns('key')).toThrow('"locks:*" matches no key');
});

it('a filter includes or excludes a group of an earlier release as a whole', () => {
  const [kept, left] = [{ place: 'a', count: 1 }, { place: 'b', count: 1, leftOutBy: '--only' } as const];
  expect([filterWholeGroup([kept]), filterWholeGroup([left])]).toEqual([null, LEFT_OUT]);
  expect(filterWholeGroup([kept, left])).toContain('cut it in two, because it also wrote b');
});
