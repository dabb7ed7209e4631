import { once } from 'node:events';
import { it } from 'node:test';
import { pool, server } from './app.js';
import { visit } from './visit.js';

it('a member visits the gym', async () => {
  await once(server.listen(0), 'listening');
  await visit(`http://localhost:${server.address().port}`);
  server.close();
  await pool.end();
});
