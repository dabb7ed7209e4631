import { serve } from '../../support/http.js';
import { sql } from '../../support/mysql.js';

serve({
  async 'PUT /exports/:name'({ params }) {
    await sql('INSERT IGNORE INTO exports (name) VALUES (?)', [params.name]);
    return (await sql('SELECT name, status, file FROM exports WHERE name = ?', [params.name]))[0];
  },
});
