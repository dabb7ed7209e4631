import { refuse, serve } from '../../support/http.js';
import { hashPassword } from '../../support/passwords.js';
import { sql } from '../../support/postgres.js';

serve({
  async 'POST /signup'({ body }) {
    const hash = await hashPassword(body.password);
    const [user] = await sql('INSERT INTO users (email, password_hash) VALUES ($1, $2) ON CONFLICT DO NOTHING RETURNING id', [
      body.email,
      hash,
    ]);
    if (!user) refuse(409, 'this address is taken');
    const [workspace] = await sql("INSERT INTO workspaces (owner_id, name) VALUES ($1, 'Personal') RETURNING id", [user.id]);
    return { user: user.id, workspace: workspace.id };
  },
});
