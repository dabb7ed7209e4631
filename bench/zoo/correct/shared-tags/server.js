import { serve } from '../../support/http.js';
import { sql } from '../../support/mysql.js';

async function findOrCreateTag(name) {
  const [tag] = await sql('SELECT id FROM tags WHERE name = ?', [name]);
  if (tag) return tag.id;
  // If another request was faster, this uses up an id and returns the existing one.
  return (await sql('INSERT INTO tags (name) VALUES (?) ON DUPLICATE KEY UPDATE id = last_insert_id(id)', [name])).insertId;
}

serve({
  async 'POST /photos/:id/tags'({ params, body }) {
    const ids = await Promise.all(body.names.map(findOrCreateTag));
    const rows = ids.toSorted((a, b) => a - b).map((tag) => [params.id, tag, new Date()]);
    await sql('INSERT IGNORE INTO photo_tags VALUES ?', [rows]);
    return { tags: ids };
  },
  'GET /photos/:id/tags': ({ params }) => sql('SELECT id, name FROM tags JOIN photo_tags ON tag_id = id WHERE photo_id = ?', [params.id]),
});
