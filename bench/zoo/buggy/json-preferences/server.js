import { refuse, serve } from '../../support/http.js';
import { sql } from '../../support/postgres.js';

serve({
  async 'PATCH /users/:id/preferences'({ params, body }) {
    const [profile] = await sql('SELECT preferences FROM profiles WHERE user_id = $1', [params.id]);
    if (!profile) refuse(404, 'no such user');
    const preferences = { ...profile.preferences, ...body, savedAt: new Date().toISOString() };
    await sql('UPDATE profiles SET preferences = $2, updated_at = now() WHERE user_id = $1', [params.id, preferences]);
  },
});
