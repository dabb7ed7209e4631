import { runInThisContext } from 'node:vm';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Json } from '../source/json.ts';
import { loadDefinition } from '../testing/generated-code.ts';
import { type Expression, literal, ROUND, text } from './expressions.ts';
import { DEFINITIONS, FUNCTIONS } from './functions.ts';
import { render } from './render-code.ts';

const PIECES = ['`', '$', '{', '}', '\\', "'", '\n', '\r', '\u2028', '*/', '__proto__', 'round', '1', '\ud800'];
const anyText = fc.array(fc.oneof(fc.constantFrom(...PIECES), fc.string({ unit: 'binary', maxLength: 2 }))).map((parts) => parts.join(''));

function evaluate(expression: Expression): unknown {
  const code = render(expression, { variables: { round: 'round', id: 'id' }, copy: '1', pairs: new Set(), actor: null, used: new Set() });
  return runInThisContext(`(round) => (${code})`)(7);
}

it('text stays text in strings, templates and keys', () => {
  const property = fc.property(anyText, anyText, fc.jsonValue(), (first, second, value) => {
    expect(evaluate(text(first, second, ROUND, first))).toBe(`${first}${second}7${first}`);
    const object = evaluate({ kind: 'object', fields: [[first, literal(value as Json)]] });
    expect(JSON.stringify(object)).toBe(JSON.stringify({ [first]: value }));
  });
  fc.assert(property, { seed: 1, numRuns: 300 });
});

it('text stays inside the comment of an omitted operation', () => {
  const property = fc.property(anyText, (hostile) => {
    const call = { actor: null, method: 'POST', target: text(hostile), headers: [], body: null } as const;
    const omitted = [{ name: hostile, call, destroys: false, reason: hostile }];
    const workflow = { routines: { register: [], logIn: [] }, fixtures: [], operations: [], omitted, report: [], notes: [] };
    expect(loadDefinition(workflow).operations).toEqual({});
  });
  fc.assert(property, { seed: 1, numRuns: 100 });
});

it.each(['letters', 'fourDigits', 'daysFromNow', 'dayFromNow', 'uuid', 'json'] as const)(
  'the generated %s gives what learning has tried',
  (name) => {
    expect(runInThisContext(`{ ${DEFINITIONS[name]} ${name}(109) }`)).toBe(FUNCTIONS[name](109));
  },
);
