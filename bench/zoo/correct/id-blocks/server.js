import { serve } from '../../support/http.js';
import { sql } from '../../support/mysql.js';

const BLOCK_SIZE = 50;
const freeIds = [];

/** Each instance reserves a block of ids at a time. Those that it never uses stay unused. */
async function nextId() {
  if (freeIds.length === 0) {
    const { insertId: end } = await sql("UPDATE id_blocks SET next_id = last_insert_id(next_id + ?) WHERE name = 'links'", [BLOCK_SIZE]);
    for (let id = end - BLOCK_SIZE; id < end; id++) freeIds.push(id);
  }
  return freeIds.shift();
}

serve({
  async 'POST /links'({ body }) {
    const code = (await nextId()).toString(36);
    await sql('INSERT INTO links VALUES (?, ?, now(3))', [code, body.target]);
    return { short: `https://sho.example/${code}`, target: body.target };
  },
});
