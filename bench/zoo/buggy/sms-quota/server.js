import { refuse, serve } from '../../support/http.js';
import { call } from '../../support/outside.js';
import { redis } from '../../support/redis.js';

const MESSAGES_PER_DAY = 5;

serve({
  async 'POST /customers/:id/messages'({ params, body }) {
    const key = `quota:${params.id}`;
    if (Number(await redis.get(key)) >= MESSAGES_PER_DAY) refuse(429, 'the daily quota is used up');
    await redis.multi().incr(key).expire(key, 86_400, 'NX').exec();
    const { id } = await call('POST', 'https://sms.example/messages', { to: body.to, text: body.text });
    return { id, sentAt: new Date() };
  },
});
