import { expect, it } from 'vitest';
import { Counter, changeBytes, changeFrom, checkLaws } from './index.ts';

it('a counter that only goes up keeps the laws, and refuses steps down, its own and those of others', () => {
  const up = (name: string) => new Counter(name, { only: 'up' });
  checkLaws(up, [(counter, random) => counter.add(random.below(4))], { runs: 50 });
  const counter = up('a');
  counter.merge(changeFrom(changeBytes(up('b').add(2))));
  expect(() => counter.add(-1)).toThrow('this counter only goes up, not by -1');
  expect(() => counter.merge(new Counter('b').add(1))).toThrow('a change of type "counter" cannot be merged into the type up-counter');
  expect(() => counter.merge({ type: 'up-counter', steps: [{ replica: 'b', up: 3, down: 1 }] })).toThrow('b went down by 1');
  expect(counter.value).toBe(2);
});

it('steps of this replica that it never made are refused, after it has counted itself', () => {
  const [counter, twin] = [new Counter('a'), new Counter('a')];
  const saved = twin.add(5);
  counter.merge(saved);
  counter.add(-1);
  expect(() => counter.merge(twin.add(5))).toThrow('a delta has change 10 of a, which has made 6: do two replicas share this name?');
  expect(counter.value).toBe(4);
});
