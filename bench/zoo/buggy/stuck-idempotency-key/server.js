import { randomUUID } from 'node:crypto';
import { refuse, serve } from '../../support/http.js';
import { redis } from '../../support/redis.js';

serve({
  async 'POST /tickets'({ body, headers }) {
    const key = `idempotency:${headers['idempotency-key']}`;
    if (!(await redis.set(key, 'in progress', 'NX'))) {
      const earlier = await redis.get(key);
      return earlier === 'in progress' ? refuse(409, 'this request is still in progress') : JSON.parse(earlier);
    }
    const ticket = { id: randomUUID(), subject: body.subject, openedAt: new Date().toISOString() };
    await redis.multi().hset(`ticket:${ticket.id}`, ticket).set(key, JSON.stringify(ticket)).exec();
    return ticket;
  },
});
