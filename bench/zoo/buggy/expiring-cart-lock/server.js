import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { refuse, serve } from '../../support/http.js';
import { call } from '../../support/outside.js';
import { redis, unlock } from '../../support/redis.js';

const LOCK_MS = 2000;

async function withLock(key, work) {
  const token = randomUUID();
  for (let attempt = 1; !(await redis.set(key, token, 'PX', LOCK_MS, 'NX')); attempt++) {
    if (attempt === 20) refuse(409, 'the cart is busy');
    await sleep(200);
  }
  try {
    return await work();
  } finally {
    await unlock([key], [token]);
  }
}

serve({
  'PUT /carts/:id/items/:sku': ({ params, body }) =>
    withLock(`lock:${params.id}`, async () => {
      const cart = JSON.parse(await redis.get(`cart:${params.id}`)) ?? { items: {} };
      const { cents } = await call('GET', `https://prices.example/${params.sku}`);
      cart.items[params.sku] = { quantity: body.quantity, cents };
      await redis.set(`cart:${params.id}`, JSON.stringify({ ...cart, updatedAt: Date.now() }));
      return cart;
    }),
});
