import { refuse, serve } from '../../support/http.js';
import { sql, transaction } from '../../support/postgres.js';

const withUpload = (id, work) =>
  transaction(async (tx) => {
    const [upload] = await tx('SELECT * FROM uploads WHERE id = $1 FOR UPDATE', [id]);
    return upload ? work(tx, upload) : refuse(404, 'no such upload');
  });

async function assemble(tx, id, count) {
  const parts = await tx('DELETE FROM parts WHERE upload_id = $1 RETURNING number, data', [id]);
  if (parts.length !== count) refuse(422, 'parts are missing');
  const content = parts
    .sort((a, b) => a.number - b.number)
    .map(({ data }) => data)
    .join('');
  await tx('INSERT INTO files (upload_id, content, checksum) VALUES ($1, $2, md5($2))', [id, content]);
  await tx('UPDATE uploads SET completed_at = now() WHERE id = $1', [id]);
  await tx('UPDATE storage_usage SET bytes = bytes + $1', [content.length]);
}

serve({
  async 'POST /uploads'({ body, headers }) {
    const [upload] = await sql(
      `INSERT INTO uploads (request_key, name) VALUES ($1, $2)
       ON CONFLICT (request_key) DO UPDATE SET name = uploads.name RETURNING id`,
      [headers['idempotency-key'], body.name],
    );
    return upload;
  },
  'PUT /uploads/:id/parts/:number': ({ params, body }) =>
    withUpload(params.id, async (tx, upload) => {
      if (!upload.completed_at)
        await tx('INSERT INTO parts VALUES ($1, $2, $3) ON CONFLICT DO NOTHING', [upload.id, params.number, body.data]);
      return { received: Number(params.number) };
    }),
  'POST /uploads/:id/complete': ({ params, body }) =>
    withUpload(params.id, async (tx, upload) => {
      if (!upload.completed_at) await assemble(tx, upload.id, body.parts);
      return (await tx('SELECT id, checksum FROM files WHERE upload_id = $1', [upload.id]))[0];
    }),
});
