import { createHash } from 'node:crypto';
import { serve } from '../../support/http.js';
import { call } from '../../support/outside.js';
import { migrate, sql, transaction } from '../../support/sqlite.js';

migrate(new URL('./schema.sql', import.meta.url));

const head = () => sql('SELECT position, hash FROM journal ORDER BY position DESC LIMIT 1')[0] ?? { position: 0, hash: '' };

function append(document, receipt) {
  const [existing] = sql('SELECT * FROM journal WHERE document = ?', [document]);
  if (existing) return existing;
  const previous = head();
  const fields = [previous.position + 1, document, receipt, new Date().toISOString(), previous.hash];
  const hash = createHash('sha256').update(JSON.stringify(fields)).digest('hex');
  return sql('INSERT INTO journal VALUES (?, ?, ?, ?, ?, ?) RETURNING *', [...fields, hash])[0];
}

serve({
  async 'PUT /journal/:document'({ params: { document } }) {
    const receipt = await call('POST', 'https://notary.example/receipts', { document }, document);
    return transaction(() => append(document, receipt.id));
  },
  'GET /journal/head': head,
});
