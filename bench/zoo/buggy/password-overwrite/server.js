import { refuse, serve } from '../../support/http.js';
import { sql } from '../../support/mysql.js';
import { hashPassword } from '../../support/passwords.js';

serve({
  async 'PATCH /users/:id'({ params, body }) {
    const [user] = await sql('SELECT * FROM users WHERE id = ?', [params.id]);
    if (!user) refuse(404, 'no such user');
    const changed = { ...user, display_name: body.displayName, updated_at: new Date() };
    await sql('UPDATE users SET ? WHERE id = ?', [changed, user.id]);
    return { id: user.id, displayName: changed.display_name, updatedAt: changed.updated_at };
  },
  async 'PUT /users/:id/password'({ params, body }) {
    await sql('UPDATE users SET password_hash = ?, updated_at = now(3) WHERE id = ?', [await hashPassword(body.password), params.id]);
  },
});
