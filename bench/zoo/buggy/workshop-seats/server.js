import { refuse, serve } from '../../support/http.js';
import { sql } from '../../support/postgres.js';

serve({
  async 'POST /workshops/:id/registrations'({ params, body }) {
    const [workshop] = await sql('SELECT seats FROM workshops WHERE id = $1', [params.id]);
    if (!workshop) refuse(404, 'no such workshop');
    const others = await sql('SELECT id FROM registrations WHERE workshop_id = $1 AND email <> $2', [params.id, body.email]);
    if (others.length >= workshop.seats) refuse(409, 'the workshop is full');
    const [registration] = await sql(
      `INSERT INTO registrations (workshop_id, email) VALUES ($1, $2)
       ON CONFLICT (workshop_id, email) DO UPDATE SET email = excluded.email RETURNING id, ticket`,
      [params.id, body.email],
    );
    return registration;
  },
});
