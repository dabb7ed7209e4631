import { refuse, serve } from '../../support/http.js';
import { sql } from '../../support/postgres.js';
import { redis } from '../../support/redis.js';

serve({
  async 'GET /products/:id'({ params }) {
    const cached = await redis.get(`product:${params.id}`);
    if (cached) return JSON.parse(cached);
    const [product] = await sql('SELECT * FROM products WHERE id = $1', [params.id]);
    if (!product) refuse(404, 'no such product');
    await redis.set(`product:${params.id}`, JSON.stringify(product), 'EX', 86_400);
    return product;
  },
  async 'PUT /products/:id/price'({ params, body }) {
    await sql('UPDATE products SET price_cents = $2, updated_at = now() WHERE id = $1', [params.id, body.cents]);
    await redis.del(`product:${params.id}`);
  },
});
