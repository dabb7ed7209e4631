import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { RealFinding, RealResult } from '../../../services/real-runner/index.ts';
import { valueInWords } from '../../../services/stores/index.ts';
import { judgeResult } from './outcome.ts';
import { hideStoredValues, hideValuesOfStatement } from './stored-values.ts';

it.each([
  [
    "UPDATE users SET name = 'O''Brien', pay = 5200.50, coins = 70 WHERE id = 1",
    'UPDATE users SET name = ?, pay = ?, coins = 70 WHERE id = 1',
  ],
  [
    `select "it's", t1.a from t1 where b = $12 and c = 0xAB12 and d = 'cut o...`,
    `select "it's", t1.a from t1 where b = $12 and c = ? and d = ?`,
  ],
  [
    "users.update({ _id: 65a1f0c2, tags: ['a b', 'Ann's'] }, { $set: { state: 'paid', on: true } })",
    "users.update({ _id: ?, tags: [?, ?] }, { $set: { state: 'paid', on: true } })",
  ],
  ['SET session:ann:x7 {"user":"ann","pin":4821} EX 3600', 'SET session:?:? {"user":?,"pin":?} EX ?'],
  ['GET ann@example.com', 'GET ?'],
  ['DELETE /v1/users/ann?token=YW5u==&amount=70', 'DELETE /v1/users/??token=?==&amount=70'],
  ['EXEC (HSET ann pay 5200; INCR visits)', 'EXEC (HSET ? ? ?; INCR ?)'],
  ['POST /version/v1/paidOrder/annPaid', 'POST /version/v1/paidOrder/?'],
  ['COMMIT', 'COMMIT'],
])('%s is shown as %s', (statement, shown) => expect(hideValuesOfStatement(statement, new Set(['70', 'paid', 'order']))).toBe(shown));

it('no part of a parameter remains, whatever quotes it has and wherever the statement is cut', () => {
  const values = fc.string({ unit: fc.constantFrom('zz', "'", '"', ', ', ' ', ')', '\\', '...', ' WHERE '), minLength: 1, maxLength: 30 });
  const property = fc.property(values, values, fc.integer({ min: 10, max: 100 }), (first, second, length) => {
    const statement = `UPDATE users SET a = ${valueInWords(first)} WHERE b = ${valueInWords(second)}`.slice(0, length);
    expect('UPDATE users SET a = ? WHERE b = ?').toContain(hideValuesOfStatement(statement, new Set()));
  });
  fc.assert(property, { seed: 1, numRuns: 500 });
});

const READ = "SELECT coins FROM purses WHERE owner = 'ann@example.com' AND kind = 'gold'";
const WRITE = "UPDATE purses SET coins = 70, note = 'private note' WHERE id = 12";
const INDEX = "CREATE UNIQUE INDEX purses_key ON purses (owner) WHERE kind = 'gold';";
const CODE = 'await query(`SELECT coins FROM purses LIMIT 50`);';
const RACE: RealFinding = {
  name: 'race:spend+spend:purses',
  kind: 'race',
  harm: 'purses row 12 loses an update: coins is 70 instead of 40',
  summary: 'one after the other: purses has coins = 40, api_token = mk7Hq2Zr9; overlapping: coins = 70',
  details: [
    '  purses row 12: coins = 70 instead of 40, api_token = "mk7Hq2Zr9" instead of "mk8Lc1Vn6"',
    `spend waits for the answer to ${READ}, while another spend runs.`,
    'Repeated: POST /spend {"card":"private card"}',
  ],
  cause: {
    kind: 'lost update',
    explanation: '',
    statements: [{ operation: 'spend', role: 'first', text: READ, source: { file: 'shop.js', line: 31, code: CODE } }],
  },
  remedies: [{ kind: 'row-lock', status: 'works', advice: `Lock \`${READ}\`.`, code: [`${READ} FOR UPDATE`, INDEX], result: '' }],
  repeats: { seen: 1, tried: 1 },
  timeline: [READ, WRITE].map((text) => ({ instance: 'n1', operation: 'spend', text, source: null, isHit: false, relevance: 0 })),
};

function hideIn(found: Partial<RealResult>) {
  const done = { done: 1, total: 1 };
  const coverage = { operations: done, pairs: done, skippedPairs: 0, triples: done, retries: done, experiments: 1 };
  const result = { findings: [], coverage, left: [], gaps: [], notTested: [], notes: [], servers: [], ...found };
  const circumstances = { keepGoing: true, notTested: [], isNarrowed: false, isInterrupted: false };
  return hideStoredValues(judgeResult({ name: 'shop', accept: {} }, result, circumstances));
}

it('a finding keeps the damaged values, its source lines and the commands of its remedies, and no other value', () => {
  const [finding] = hideIn({ findings: [RACE] }).findings;
  const read = 'SELECT coins FROM purses WHERE owner = ? AND kind = ?';
  expect(finding).toMatchObject({
    name: RACE.name,
    harm: RACE.harm,
    cause: { statements: [{ text: read, source: { code: CODE } }] },
    remedies: [{ code: [`${read} FOR UPDATE`, INDEX] }],
    timeline: [{ text: read }, { text: 'UPDATE purses SET coins = 70, note = ? WHERE id = 12' }],
  });
  expect(finding?.details[0]).toBe('  purses row 12: coins = 70 instead of 40, api_token = [redacted]');
  expect(JSON.stringify(finding)).not.toMatch(/ann@|private|mk\d/);
});

it.each([
  ['purses row (owner = "ann@example.com", n = 3)', 'purses row (owner = ?, n = 3)'],
  ['purses document "ann@example.com"', 'purses document ?'],
  ['purses row 4111111111111111', 'purses row ?'],
  ['the key purse:ann@example.com', 'the key purse:?'],
  ['the key purse:12', 'the key purse:12'],
])('the key in %s is not damaged, and is shown as %s', (subject, shown) => {
  const [harm, details] = [`${subject} loses an update`, [`  ${subject}: coins = 70 instead of 40`]];
  const [finding] = hideIn({ findings: [{ ...RACE, harm, details, summary: 'purses has settings = private' }] }).findings;
  expect(finding).toMatchObject({ harm: `${shown} loses an update`, details: [`  ${shown}: coins = 70 instead of 40`] });
  expect(JSON.stringify(finding)).not.toMatch(/ann@|private|4111/);
});

it('the "not tested" lines hide the values in the statements that they quote', () => {
  const linesWith = (value: string): readonly string[] => [
    `a step after \`GET cart:${value}\`, which did not come again`,
    "the requests a, which `recording.skip` leaves out: remove `skip: ['a']`",
  ];
  expect(hideIn({ notTested: linesWith('ann') }).result.notTested).toEqual(linesWith('?'));
});

it.each([
  ['GET cart:ann', 'GET cart:?'],
  ['POST /carts/ann@example.com', 'POST /carts/?'],
  ['find carts owner', 'find carts owner'],
])('the list of places shows %s as %s', (statement, shown) => {
  const place = { kind: 'read', operations: ['pay'], request: statement, source: null, rivals: [], state: 'tried' } as const;
  const places = [{ ...place, statement, following: [statement] }];
  expect(hideIn({ places }).comparison?.places).toMatchObject([{ request: shown, statement: shown, following: [shown] }]);
});

it.each([
  ['has old_keys.signingKey = ["AfSM8"] instead of ["Aegnb", "AfSM8"]', 'has old_keys.signingKey = [redacted]'],
  ['has tags = ["a"] and salt = "x9Kq" instead of "b7Lm"', 'has tags = ["a"] and salt = [redacted]'],
  ['loses an update: encryption_key is "x9Kq" instead of "b7Lm"', 'loses an update: encryption_key is [redacted]'],
  ['has monkey = "brown", and its token is accepted twice', 'has monkey = "brown", and its token is accepted twice'],
])('the damage "%s" is shown as "%s"', (harm, shown) => {
  expect(hideIn({ findings: [{ ...RACE, harm }] }).findings[0]?.harm).toBe(shown);
});
