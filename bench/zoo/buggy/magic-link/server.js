import { randomBytes } from 'node:crypto';
import { refuse, serve } from '../../support/http.js';
import { call } from '../../support/outside.js';
import { redis } from '../../support/redis.js';

const newToken = () => randomBytes(24).toString('base64url');

serve({
  async 'POST /links'({ body }) {
    const token = newToken();
    await redis.set(`link:${token}`, body.email, 'EX', 900);
    await call('POST', 'https://mail.example/send', { to: body.email, token });
  },
  async 'POST /sessions'({ body }) {
    const email = (await redis.get(`link:${body.token}`)) ?? refuse(401, 'the link is used or has expired');
    const session = newToken();
    await redis
      .multi()
      .del(`link:${body.token}`)
      .set(`session:${session}`, JSON.stringify({ email, since: Date.now() }), 'EX', 86_400)
      .exec();
    return { session };
  },
});
