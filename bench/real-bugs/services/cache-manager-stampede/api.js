import { randomUUID } from 'node:crypto';
import { caching } from 'cache-manager';
import { call, serve } from '../support/http.js';

const cache = await caching('memory', { max: 100_000, ttl: 24 * 3_600_000 });
const instance = randomUUID();

serve({
  async 'GET /quotes'(product) {
    const { quote } = await cache.wrap(product, () => call(process.env.PRICING_URL, { product }));
    return { instance, product, quote };
  },
});
