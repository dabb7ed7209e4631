/** Which of two stores stops, and which folders may be given up. */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { Reader, Writer } from '../../../base/core/index.ts';
import { findStopReason, mayReplace, profileSchema, type StoreProfile } from './ancestry.ts';
import { noAnswer } from './inquiry.ts';
import { findSuspension } from './suspension.ts';

const urls = (hosts: string) => [...hosts].map((host) => `http://${host}:2380`);
const store = (id: string, hosts: string, fields: Partial<StoreProfile> = {}): StoreProfile => ({
  id,
  memberUrls: urls(hosts),
  isServing: true,
  restores: [],
  foundedAt: 0,
  abandoned: [],
  isBlank: false,
  ...fields,
});
const restored = (from: string, revision: number) => ({ restores: [{ from, revision }] });
const idle = (profile: StoreProfile) => ({ ...profile, isServing: false });

const original = store('1', 'abc');
const successor = store('2', 'a', restored('1', 100));
const grandchild = store('3', 'x', {
  restores: [
    { from: '1', revision: 100 },
    { from: '2', revision: 200 },
  ],
});
const sibling = store('4', 'a', restored('1', 300));
const blank = store('5', 'abc', { isBlank: true });
const earlierRelease = store('6', 'abc', { restores: null });

it.each([
  ['a store meets its smaller successor', original, successor, 'successor', true],
  ['a store meets a successor without a leader', original, idle(successor), 'successor', true],
  ['a store meets a later descendant at another address', original, grandchild, 'successor', true],
  ['a restored store meets its larger ancestor', successor, original, undefined, false],
  ['a store meets a later restore of the same backup', successor, sibling, 'later-restore', false],
  ['a store meets a left-over folder of a later restore', successor, idle(sibling), undefined, false],
  ['a store meets the restore of a backup without an id', original, store('7', 'a', restored('', 100)), 'later-restore', false],
  ['a store meets the restore of an unrelated store at another address', original, store('7', 'x', restored('99', 100)), undefined, false],
  [
    'an accidental store meets the later restore of the real store',
    store('7', 'abc', { foundedAt: 50 }),
    successor,
    'later-restore',
    false,
  ],
  ['a restored store meets the accidental store before it', successor, store('7', 'abc', { foundedAt: 50 }), undefined, false],
  [
    'a store meets a restore from before its founding',
    store('7', 'abc', { foundedAt: 150 }),
    store('8', 'a', restored('', 100)),
    undefined,
    false,
  ],
  ['a restored store meets a majority of an earlier release', successor, earlierRelease, undefined, false],
  ['a member with data meets a blank majority', idle(original), blank, undefined, false],
  ['a blank majority meets a member with data', blank, idle(original), 'blank', true],
  ['a member with data meets an unrelated majority', idle(original), store('7', 'abc'), undefined, false],
  ['a lone second store meets the store that lists its address', store('7', 'a'), original, 'outnumbered', false],
  ['a lone store is named by mistake in the --peers of another', store('7', 'x'), original, undefined, false],
])('%s', (_, own, other, reason, isReplaceable) => {
  expect([findStopReason(own, other), mayReplace(own, other)]).toEqual([reason, isReplaceable]);
});

it('an abandoned successor stops, and its ancestor goes on', () => {
  const chosen = { ...original, abandoned: [successor.id] };
  expect([findStopReason(successor, chosen), findStopReason(chosen, successor)]).toEqual(['abandoned', undefined]);
});

it('a machine that answers under another address stops only its ancestors', () => {
  const answer = { ...noAnswer('leads elsewhere'), misdirectedTo: sibling };
  expect([findSuspension(original, answer)?.reason, findSuspension(successor, answer)]).toEqual(['successor', undefined]);
});

const profiles = (id: string, ancestors: readonly string[]) =>
  fc
    .record({
      memberUrls: fc.subarray(urls('abcd'), { minLength: 1 }),
      isServing: fc.boolean(),
      foundedAt: fc.integer({ min: 0, max: 2 ** 52 }),
      isBlank: fc.boolean(),
      restores: fc.option(
        fc.array(fc.record({ from: fc.constantFrom('', ...ancestors), revision: fc.integer({ min: 2, max: 2 ** 52 }) }), { maxLength: 2 }),
      ),
    })
    .map((fields) => ({ ...fields, id, abandoned: [], restores: fields.isBlank ? [] : fields.restores }));

it('two stores never stop each other, and two that serve with different numbers of members at a shared address never both go on', () => {
  const property = fc.property(profiles('1', ['8', '9']), profiles('2', ['1', '9']), (first, second) => {
    const stops = [findStopReason(first, second), findStopReason(second, first)].filter(Boolean).length;
    const compete = first.memberUrls.length !== second.memberUrls.length && first.memberUrls.some((url) => second.memberUrls.includes(url));
    expect(compete && first.isServing && second.isServing ? [1] : [0, 1]).toContain(stops);
  });
  fc.assert(property, { seed: 1, numRuns: 2000 });
});

it('a profile is decoded as it was encoded', () => {
  const property = fc.property(profiles('1', ['7fffffffffffffff']), (profile) => {
    const writer = new Writer();
    profileSchema.write(writer, profile);
    expect(profileSchema.read(new Reader(writer.take()))).toEqual(profile);
  });
  fc.assert(property, { seed: 1 });
});
