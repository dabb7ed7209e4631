import { randomBytes, randomInt, randomUUID } from 'node:crypto';
import { refuse, serve } from '../../support/http.js';
import { hashPassword } from '../../support/passwords.js';
import { sql, transaction } from '../../support/postgres.js';

serve({
  async 'POST /users'({ body }) {
    const hash = await hashPassword(body.password);
    return transaction(async (tx) => {
      const [user] = await tx('INSERT INTO users VALUES ($1, $2, $3) ON CONFLICT (email) DO NOTHING RETURNING id, created_at', [
        randomUUID(),
        body.email,
        hash,
      ]);
      if (!user) refuse(409, 'this address is taken');
      const code = randomBytes(4).toString('hex');
      await tx('INSERT INTO profiles (user_id, referral_code, avatar_hue) VALUES ($1, $2, $3)', [user.id, code, randomInt(360)]);
      return { ...user, referralCode: code };
    });
  },
  async 'PUT /users/:email/password'({ params, body }) {
    const [user] = await sql('UPDATE users SET password_hash = $2 WHERE email = $1 RETURNING id', [
      params.email,
      await hashPassword(body.password),
    ]);
    if (!user) refuse(404, 'no such user');
  },
});
