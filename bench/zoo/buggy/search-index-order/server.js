import { refuse, serve } from '../../support/http.js';
import { call } from '../../support/outside.js';
import { sql } from '../../support/postgres.js';

serve({
  async 'PUT /articles/:id'({ params, body }) {
    const [article] = await sql('UPDATE articles SET title = $2, updated_at = now() WHERE id = $1 RETURNING *', [params.id, body.title]);
    if (!article) refuse(404, 'no such article');
    await call('PUT', `https://search.example/documents/${article.id}`, { title: article.title });
    return article;
  },
});
