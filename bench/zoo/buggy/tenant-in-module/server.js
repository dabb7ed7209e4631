import { refuse, serve } from '../../support/http.js';
import { sql } from '../../support/postgres.js';

const context = { tenant: null };

async function identifyTenant(headers) {
  const [tenant] = await sql('SELECT id FROM tenants WHERE slug = $1', [headers['x-tenant']]);
  context.tenant = tenant ?? refuse(401, 'unknown tenant');
}

async function checkLength(text) {
  const [limits] = await sql('SELECT max_length FROM tenants WHERE id = $1', [context.tenant.id]);
  if (text.length > limits.max_length) refuse(413, 'the note is too long');
}

serve({
  async 'PUT /notes/:slug'({ params, body, headers }) {
    await identifyTenant(headers);
    await checkLength(body.text);
    await sql('INSERT INTO notes (slug, tenant_id, body) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING', [
      params.slug,
      context.tenant.id,
      body.text,
    ]);
    return { slug: params.slug };
  },
});
