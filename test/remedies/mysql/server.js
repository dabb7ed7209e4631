/** The first read begins the snapshot, so the sum is stale although the drive is locked. */
import { refuse, serve } from '../../../bench/zoo/support/http.js';
import { transaction } from '../../../bench/zoo/support/mysql.js';

serve({
  'POST /drives/:id/files': ({ params }) =>
    transaction(async (tx) => {
      const [{ quota }] = await tx('SELECT quota FROM settings');
      await tx('SELECT id FROM drives WHERE id = ? FOR UPDATE', [params.id]);
      const [{ used }] = await tx('SELECT sum(size) AS used FROM files WHERE drive_id = ?', [params.id]);
      if (Number(used) + 60 > quota) refuse(413, 'the drive is full');
      await tx('INSERT INTO files (drive_id, size) VALUES (?, 60)', [params.id]);
    }),
});
