/** Ten times the data costs about ten times the work. Work is counted as look-ups and iteration steps in maps and sets, and as dots that are taken apart. */
import { expect, it } from 'vitest';
import { HybridClock } from '../../base/clocks/index.ts';
import { AddWinsSet, Cart, MapCounter, MessageLog, ReplicatedMap } from './index.ts';

function countWork(work: () => void): number {
  const iterators = [new Map().keys(), new Set().keys()].map((iterator) => [Object.getPrototypeOf(iterator) as object, 'next'] as const);
  const counted = [[Map.prototype, 'get'], [Map.prototype, 'has'], [Set.prototype, 'has'], [Math, 'floor'], ...iterators] as const;
  let count = 0;
  const restores = counted.map(([prototype, name]) => {
    const original = Reflect.get(prototype, name) as (...parameters: unknown[]) => unknown;
    Reflect.set(prototype, name, function (this: unknown, ...parameters: unknown[]) {
      count++;
      return original.apply(this, parameters);
    });
    return () => Reflect.set(prototype, name, original);
  });
  try {
    work();
  } finally {
    for (const restore of restores) restore();
  }
  return count;
}

const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

/** Each case prepares its data, and returns the work that is counted. */
const cases: { readonly [name: string]: (size: number) => () => void } = {
  'messages that arrive newest first'(size) {
    const [writer, reader] = ['a', 'b'].map((name) => new MessageLog<number>(name, new HybridClock({ now: () => 0 })));
    const changes = range(size).map((i) => (writer as MessageLog<number>).add(i));
    return () => {
      for (const change of changes.reverse()) reader?.merge(change);
      expect(reader?.size).toBe(size);
    };
  },
  'small states that are merged into a large one'(size) {
    const server = new AddWinsSet<number>('server');
    const states = range(size).map((i) => {
      const client = new AddWinsSet<number>(`client ${i}`);
      client.add(i);
      return client.state();
    });
    return () => {
      for (const state of states) server.merge(state);
      expect(server.size).toBe(size);
    };
  },
  'many writers of one counter in a map'(size) {
    const create = (name: string) => new ReplicatedMap<string, MapCounter>(name, (place) => new MapCounter(place));
    const server = create('server');
    const changes = range(size).map((i) => create(`writer ${i}`).at('likes').add(1));
    return () => {
      for (const change of changes) {
        server.merge(change);
        server.at('likes').add(1);
      }
      expect(server.at('likes').value).toBe(2 * size);
    };
  },
  'many writers of one item in a cart'(size) {
    const server = new Cart('server', { deletion: 'wins' });
    const writers = range(size).map((i) => new Cart(`writer ${i}`, { deletion: 'wins' }));
    return () => {
      for (const writer of [...writers, ...writers]) {
        server.merge(writer.add('milk'));
        server.add('milk');
      }
      expect(server.quantity('milk')).toBe(4 * size);
    };
  },
  'a state of many replicas that closes as many gaps'(size) {
    const [behind, complete] = [new AddWinsSet<number>('behind'), new AddWinsSet<number>('complete')];
    for (const i of range(size)) {
      const writer = new AddWinsSet<number>(`writer ${i}`);
      complete.merge(writer.add(-i));
      const second = writer.add(size + i);
      for (const replica of [behind, complete]) replica.merge(second);
    }
    const state = complete.state();
    return () => {
      behind.merge(state);
      expect(behind.size).toBe(2 * size);
    };
  },
};

it.each(Object.entries(cases))('%s cost linear work', (_, prepare) => {
  expect(countWork(prepare(1000)) / countWork(prepare(100))).toBeLessThan(15);
});

it('a small state removes what it has seen from a large one, also after later changes', () => {
  const [server, client] = [new AddWinsSet<number>('server'), new AddWinsSet<number>('client')];
  for (const i of range(100)) server.add(i);
  server.merge(client.add(-1));
  client.delete(-1);
  expect(server.merge(client.state())).toBe(true);
  server.merge(client.add(-2));
  client.delete(-2);
  expect(server.merge(client.state())).toBe(true);
  expect(server.value).toEqual(new Set(range(100)));
});
