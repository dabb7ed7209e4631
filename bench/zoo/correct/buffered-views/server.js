import { serve } from '../../support/http.js';
import { migrate, sql, transaction } from '../../support/sqlite.js';

migrate(new URL('./schema.sql', import.meta.url));

const buffer = new Map();

function flush() {
  if (buffer.size === 0) return;
  transaction(() => {
    for (const entry of buffer) sql('INSERT INTO page_views VALUES (?, ?) ON CONFLICT DO UPDATE SET views = views + excluded.views', entry);
    sql('INSERT INTO flushes (pages, flushed_at) VALUES (?, ?)', [buffer.size, Date.now()]);
  });
  buffer.clear();
}
setInterval(flush, 1000);

serve({
  'POST /pages/:page/views'({ params: { page } }) {
    buffer.set(page, (buffer.get(page) ?? 0) + 1);
  },
  'GET /pages/:page'({ params: { page } }) {
    const [stored] = sql('SELECT views FROM page_views WHERE page = ?', [page]);
    return { page, views: (stored?.views ?? 0) + (buffer.get(page) ?? 0), uptimeSeconds: process.uptime() };
  },
});
