import { expect, it } from 'vitest';
import { checkedAtLeastOnce } from './at-least-once.ts';

it.each([
  ['webhook', '`atLeastOnce` must be a list of names of operations, such as [\'webhook\'], not "webhook"'],
  [true, "such as ['pay'], not true"],
  [[1], 'not [1]'],
  [['webhok'], '`atLeastOnce` names "webhok", which is not in `operations`; did you mean webhook?'],
  [['toString'], 'there are: pay, webhook'],
])('`atLeastOnce: %j` is refused with the reason', (given, message) => {
  expect(() => checkedAtLeastOnce(given, ['pay', 'webhook'], 'test')).toThrow(message);
});
