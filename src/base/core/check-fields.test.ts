import fc from 'fast-check';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { checkFields, type FieldPolicy } from './check-fields.ts';
import { type FieldTable, findMeantField, pickFields } from './field-table.ts';

/** A new table each time, because a table remembers its warnings. */
const createFields = (): FieldTable => ({
  authorize: 'refuse',
  timeoutMs: 'refuse',
  id: 'refuse',
  file: { otherNames: ['path'] },
  transaction: { method: 'query' },
  condition: { fields: { match: 'refuse', label: 'warn' } },
  voters: 'refuse',
  onError: 'warn',
});

let warnings: string[] = [];
beforeEach(() => {
  warnings = [];
  vi.spyOn(process, 'emitWarning').mockImplementation((message) => void warnings.push(String(message)));
});
afterEach(() => vi.restoreAllMocks());

function refusalOf(options: unknown, fields = createFields(), policy?: FieldPolicy) {
  try {
    checkFields('serve', options, fields, policy);
    return null;
  } catch (error) {
    expect(error).toMatchObject({ code: 'LC_USAGE' });
    return (error as Error).message;
  }
}

it.each([
  ['authorise', 'authorize'],
  ['auth', 'authorize'],
  ['timeout', 'timeoutMs'],
  ['timeoutSeconds', 'timeoutMs'],
  ['TIMEOUT_MS', 'timeoutMs'],
  ['ID', 'id'],
  ['fiel', 'file'],
  ['path', 'file'],
])('%s is refused in place of the guarded field %s', (field, meant) => {
  expect(refusalOf({ [field]: 1 })).toBe(`serve: the field "${field}" would be ignored: name it "${meant}"`);
});

it.each(['ip', 'mile', 'filter', 'traceId', 'author_name', 'toString'])('%s is taken for a field of the application', (field) => {
  expect(refusalOf({ [field]: 1 })).toBeNull();
  expect(warnings).toEqual([expect.stringContaining(`serve ignores "${field}": the fields are authorize, timeoutMs`)]);
});

it('a misspelling gives only a warning if its field is not guarded, or is given too', () => {
  expect([refusalOf({ onEror: 1 }), refusalOf({ file: 'a', path: 'b' })]).toEqual([null, null]);
  expect(warnings).toEqual(['serve ignores "onEror": did you mean "onError"?', 'serve ignores "path": did you mean "file"?']);
});

it('a larger object gives one warning, however often it is passed, and is still checked for mistakes', () => {
  const fields = createFields();
  const larger = Object.fromEntries([...'abcdefg'].map((field) => [field, 1]));
  for (let i = 0; i < 3; i++) checkFields('serve', { ...larger, file: 'a', path: 'b' }, fields);
  expect(warnings).toEqual([expect.stringContaining('serve ignores "a", "b", "c", "d", "e" and more')]);
  expect(refusalOf({ ...larger, path: 'b' }, fields)).toContain('name it "file"');
});

it('an object with endless keys stops giving warnings, but a mistake is still refused', () => {
  const fields = createFields();
  for (let i = 0; i < 1500; i++) checkFields('serve', { [`user${i}`]: 1 }, fields);
  expect(warnings).toHaveLength(1000);
  expect(refusalOf({ authorise: 1 }, fields)).toContain('name it "authorize"');
});

it.each([
  [{ match: 1 }, '"match" would be ignored: write { condition: { match } }'],
  [{ condition: { mtach: 1 } }, '"condition.mtach" would be ignored: name it "match"'],
  [{ condition: { match: 1, id: 2 } }, '"condition.id" would be ignored: move it to the options themselves'],
  [{ condition: 5 }, 'got 5 in place of the object "condition": pass an object with match, label'],
])('the mistake in %j is refused with the right form', (options, sentence) => {
  expect(refusalOf(options)).toContain(sentence);
});

it.each([
  [5, '5'],
  [null, 'null'],
  ['a secret', 'a string'],
  [['a secret'], 'a list'],
  [() => false, 'a function'],
  [Promise.resolve({}), 'an instance of Promise'],
  [new Map([['id', 1]]), 'an instance of Map'],
  [new Date(0), 'an instance of Date'],
])('the bare value %o is refused, and is called %s', (value, description) => {
  expect(refusalOf(value)).toMatch(`serve got ${description} in place of an object: pass an object with authorize, timeoutMs`);
});

it('the value of one field is recognised by its method, and is not shown', () => {
  const client = { password: 'secret', query() {} };
  expect(refusalOf(client)).toBe('serve got the transaction itself in place of an object: pass it as { transaction }');
  expect([refusalOf({ transaction: client }), refusalOf({ query: 'text' })]).toEqual([null, null]);
});

it('a bare value gives one warning if no field is guarded', () => {
  const fields = { onError: 'warn' } as const;
  expect([refusalOf(0, fields), refusalOf(1, fields)]).toEqual([null, null]);
  expect(warnings).toEqual(['serve got 0 in place of an object: pass an object with onError']);
});

it('a misspelt method or an inherited field is refused, and the other methods of a class give no warning', () => {
  class Base {
    authorise() {}
  }
  class Correct {
    authorize() {}
    connect() {}
  }
  expect(refusalOf(new (class extends Base {})())).toContain('name it "authorize"');
  expect(refusalOf(Object.create({ authorise: 1 }))).toContain('name it "authorize"');
  expect([refusalOf(new Correct()), refusalOf(Object.create(null)), warnings]).toEqual([null, null, []]);
});

it('the policy decides about fields that stand for no guarded field', () => {
  expect(refusalOf({ pool: 1 }, createFields(), { unknown: 'refuse' })).toContain('"pool" would be ignored: the fields are authorize');
  expect(refusalOf({ pool: 1, onEror: 1 }, createFields(), { unknown: 'ignore' })).toBeNull();
  expect(warnings).toEqual(['serve ignores "onEror": did you mean "onError"?']);
  expect(refusalOf({ authorise: 1 }, createFields(), { unknown: 'ignore' })).toContain('name it "authorize"');
});

it('without Node.js, a warning goes to the console', () => {
  const printed = vi.spyOn(console, 'warn').mockReturnValue();
  vi.stubGlobal('process', undefined);
  try {
    checkFields('serve', { onEror: 1 }, createFields());
  } finally {
    vi.unstubAllGlobals();
  }
  expect(printed.mock.calls).toEqual([['LC_USAGE: serve ignores "onEror": did you mean "onError"?']]);
});

it('any one mistyped, missing, extra or swapped letter after the first is traced to its field', () => {
  const names = fc.constantFrom('authorize', 'timeoutMs', 'file', 'transaction', 'voters', 'onError');
  const mistakes = fc.property(names, fc.nat(), fc.constantFrom(...'abcxyzQ'), (name, random, letter) => {
    const at = 1 + (random % (name.length - 1));
    const [head, here, rest] = [name.slice(0, at), name.charAt(at), name.slice(at + 1)];
    for (const tail of [letter + rest, rest, letter + here + rest, rest.charAt(0) + here + rest.slice(1)])
      expect(findMeantField(head + tail, createFields())).toBe(name);
  });
  fc.assert(mistakes, { seed: 1, numRuns: 500 });
});

it('any value is accepted or refused with LC_USAGE', () => {
  const anything = fc.anything({ withNullPrototype: true, withBigInt: true, withMap: true, withDate: true, withTypedArray: true });
  const nested = fc.dictionary(fc.constantFrom('condition', 'voters', 'match', '__proto__', ''), anything);
  fc.assert(
    fc.property(fc.oneof(anything, nested), (options) => (refusalOf(options) ?? 'serve').startsWith('serve')),
    { seed: 1, numRuns: 500 },
  );
});

it('pickFields keeps the listed fields that have a value, also inherited ones', () => {
  expect(pickFields(Object.assign(Object.create({ id: 1 }), { file: undefined, pool: 2 }), createFields())).toStrictEqual({ id: 1 });
});
