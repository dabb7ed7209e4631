import { refuse, serve } from '../../support/http.js';
import { sql } from '../../support/postgres.js';
import { redis } from '../../support/redis.js';

const cacheKey = ({ id, version }) => `cache:post:${id}:v${version}`;

serve({
  async 'GET /posts/:id'({ params }) {
    const [current] = await sql('SELECT id, version FROM posts WHERE id = $1', [params.id]);
    if (!current) refuse(404, 'no such post');
    const cached = await redis.get(cacheKey(current));
    if (cached) return JSON.parse(cached);
    const [post] = await sql('SELECT * FROM posts WHERE id = $1', [params.id]);
    const page = { version: post.version, html: `<p>${post.body}</p>`, renderedAt: new Date() };
    // The jitter keeps entries from expiring together.
    await redis.set(cacheKey(post), JSON.stringify(page), 'EX', 3600 + Math.floor(Math.random() * 600));
    return page;
  },
  'PUT /posts/:id': async ({ params, body }) =>
    (await sql('UPDATE posts SET body = $2, version = version + 1 WHERE id = $1 RETURNING version', [params.id, body.text]))[0] ??
    refuse(404, 'no such post'),
});
