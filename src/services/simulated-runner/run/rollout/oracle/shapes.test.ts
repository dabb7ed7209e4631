import { expect, it } from 'vitest';
import { Random } from '../../../../../base/core/index.ts';
import type { Json } from '../../../../database-changes/index.ts';
import { commonShape, defectsOf, shapeOf } from './shapes.ts';

const order = (item: object): Json => ({ id: 1, items: [{ name: 'tea', price: 3, ...item }] });
const shape = shapeOf([order({ note: 'hot' }), order({ note: null })]);

it.each([
  [order({ price: null }), ['lacks items[].price']],
  [order({ price: { cents: 300 } }), ['has no number as items[].price']],
  [order({ name: 'undefined tea' }), ['has the text "undefined"']],
  [{ items: [] }, ['lacks id']],
  [null, ['lacks its value']],
  [{ id: 2, items: [], more: null }, []],
])('the value %j has the defects %j', (value, defects) => {
  expect(defectsOf(value, shape)).toEqual(defects);
});

it('a field, a type or a clean text that only one release has is not expected', () => {
  const common = commonShape(shapeOf([{ id: 1, name: 'a' }]), shapeOf([{ id: '1', title: 'NaN' }]));
  expect([defectsOf({ id: true, text: 'NaN' }, common), defectsOf({ name: 'a' }, common)]).toEqual([[], ['lacks id']]);
});

it('no value has a defect against a shape that was learned from it', () => {
  const random = new Random(1, 'shapes');
  const names = ['a', 'b', 'a.b', 'a:number', '"', '__proto__', 'constructor', 'value', '', ':clean'];
  const draw = (depth: number): Json => {
    const some = <T>(make: () => T) => Array.from({ length: random.below(4) }, make);
    if (depth === 0 || random.below(3) === 0) return random.pick([null, 1, true, 'text', 'NaN']);
    return random.below(2) === 0 ? some(() => draw(depth - 1)) : Object.fromEntries(some(() => [random.pick(names), draw(depth - 1)]));
  };
  for (let i = 0; i < 500; i++) {
    const a = [draw(4), draw(4)];
    const b = [draw(4), draw(4)];
    const common = JSON.parse(JSON.stringify(commonShape(shapeOf(a), shapeOf(b))));
    expect([...a, ...b].flatMap((value) => defectsOf(value, common))).toEqual([]);
  }
});
