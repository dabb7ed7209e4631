import { expect, it } from 'vitest';
import { LightconeError, Random } from '../../base/core/index.ts';
import { AddWinsSet, Cart, Counter, changeBytes, changeFrom, keepAll, RegisterMap } from './index.ts';

/** A state of each type, with gaps, siblings and removals. */
function states() {
  const [a, b] = [new Cart('phone', { deletion: 'wins' }), new Cart('laptop', { deletion: 'wins' })];
  a.add('milk');
  b.merge(a.add('beer', 2));
  b.remove('beer');
  b.add('bread');
  const registers = [new RegisterMap('a', { resolve: keepAll }), new RegisterMap('b', { resolve: keepAll })] as const;
  registers[0].set(1, { deep: [true, null, 'ü'] });
  registers[1].set(1, 'other');
  registers[0].merge(registers[1].state());
  const counter = new Counter('a');
  counter.add(-7);
  const set = new AddWinsSet<string | number | null>('a');
  for (const element of ['1', 1, null]) set.add(element);
  return [
    { state: b.state(), create: () => new Cart('x', { deletion: 'wins' }), value: b.value },
    { state: registers[0].state(), create: () => new RegisterMap('x', { resolve: keepAll }), value: registers[0].value },
    { state: counter.state(), create: () => new Counter('x'), value: -7 },
    { state: set.state(), create: () => new AddWinsSet('x'), value: new Set(['1', 1, null]) },
  ];
}

it('bytes and back', () => {
  for (const { state, create, value } of states()) {
    const replica = create();
    replica.merge(changeFrom(changeBytes(state as never)) as never);
    expect(replica.value).toEqual(value);
  }
});

it('version 1 opens for ever', () => {
  // Written by the first release of this form.
  const written = 'TENSRAESY2FydC1kZWxldGlvbi13aW5zAAEFcGhvbmUAAQABAQYEbWlsawEAAQMC';
  const cart = new Cart('x', { deletion: 'wins' });
  cart.merge(changeFrom(Buffer.from(written, 'base64')));
  expect(cart.value).toEqual(new Map([['milk', 2]]));
  expect(Buffer.from(changeBytes(new Cart('phone', { deletion: 'wins' }).add('milk', 2))).toString('base64')).toBe(written);
});

it('more replicas than fit in a byte or two may write one value', () => {
  const all = new AddWinsSet<number>('all');
  for (let i = 0; i < 20_000; i++) all.merge(new AddWinsSet<number>(`visitor ${i}`).add(i));
  const copy = new AddWinsSet<number>('copy');
  copy.merge(changeFrom(changeBytes(all.state())));
  copy.merge(copy.delete(19_999));
  expect([copy.size, copy.has(19_998), copy.has(19_999)]).toEqual([19_999, true, false]);
});

it('a change is as long in a large set as in a small one', () => {
  const [small, large] = [new AddWinsSet<number>('a'), new AddWinsSet<number>('a')];
  for (let i = 0; i < 100; i++) large.add(i);
  expect(changeBytes(large.add(101)).length).toBe(changeBytes(small.add(101)).length);
});

it('cut, altered or made up: refused with a code, and nothing changes', () => {
  const random = new Random(1);
  let refused = 0;
  for (const { state, create } of states()) {
    const bytes = changeBytes(state as never);
    for (let i = 0; i < 2000; i++) {
      const bad = bytes.slice(0, random.below(4) === 0 ? random.below(bytes.length) : bytes.length);
      for (let flips = random.between(1, 3); flips > 0 && bad.length > 0; flips--) bad[random.below(bad.length)] = random.below(256);
      const replica = create();
      const before = replica.value;
      try {
        replica.merge(changeFrom(bad) as never);
      } catch (error) {
        expect(error).toBeInstanceOf(LightconeError);
        expect(replica.value).toEqual(before);
        refused++;
      }
    }
  }
  expect(refused).toBeGreaterThan(4000);
});

it('too long, too new', () => {
  expect(() => changeFrom(new Uint8Array(101), 100)).toThrow('a change of 101 bytes is longer than 100, the limit');
  const newer = changeBytes(new Counter('a').add());
  newer[4] = 9;
  expect(() => changeFrom(newer)).toThrow('a change of version 9 cannot be read here, only 1: update lightcone');
  expect(() => changeFrom(Buffer.from('hello, world'))).toThrow('this is not a change of replicated data');
});
