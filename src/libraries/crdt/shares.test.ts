/** A key with many writers has an index. It must give what the plain entries of the state give. */
import { expect, it } from 'vitest';
import { Random } from '../../base/core/index.ts';
import { Cart, type Delta } from './index.ts';
import { placeOf } from './seen.ts';

function quantityIn({ entries }: Delta<number | null>): number {
  const ascending = (entries.get('milk') ?? []).toSorted((a, b) => a.dot - b.dot);
  const shares = [...new Map(ascending.map(({ dot, payload }) => [placeOf(dot), payload])).values()];
  return shares.includes(null) ? 0 : shares.reduce<number>((sum, share) => sum + (share as number), 0);
}

it.each(['wins', 'loses'] as const)('40 carts in which deletion %s agree, although changes arrive late and with gaps', (deletion) => {
  let mostEntries = 0;
  for (let seed = 1; seed <= 5; seed++) {
    const random = new Random(seed);
    const carts = Array.from({ length: 40 }, (_, i) => new Cart(`cart ${i}`, { deletion }));
    const hubs = carts.slice(0, 3);
    const changes: Delta<number | null>[] = [];
    for (let step = 0; step < 400; step++) {
      const writer = random.pick(random.below(4) === 0 ? hubs : carts);
      changes.push(random.below(60) === 0 ? writer.remove('milk') : writer.add('milk', 1 + random.below(3)));
      const hub = random.pick(hubs);
      hub.merge(random.below(10) === 0 ? random.pick(carts).state() : random.pick(changes));
      expect(hub.quantity('milk')).toBe(quantityIn(hub.state()));
      mostEntries = Math.max(mostEntries, hub.state().entries.get('milk')?.length ?? 0);
    }
    const inOrder = new Cart('reader', { deletion });
    for (const change of changes) for (const cart of [inOrder, ...hubs]) cart.merge(change);
    const payloads = (cart: Cart) => (cart.state().entries.get('milk') ?? []).map(({ payload }) => payload).sort();
    for (const hub of hubs) expect([hub.value, payloads(hub)]).toEqual([inOrder.value, payloads(inOrder)]);
  }
  expect(mostEntries).toBeGreaterThan(30);
});
