import { expect, it } from 'vitest';
import { Fifo, Random } from './index.ts';

it('a queue does what a list does, while it wraps around and grows', () => {
  const [queue, list, random] = [new Fifo<number>(), [] as number[], new Random(1)];
  for (let i = 0; i < 2000; i++) {
    if (random.below(5) < (i < 800 ? 3 : 2)) for (const each of [queue, list]) each.push(i);
    else expect(queue.shift()).toBe(list.shift());
    expect([queue.length, queue.first]).toEqual([list.length, list[0]]);
  }
});
