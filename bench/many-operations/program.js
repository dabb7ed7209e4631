/** A generated service. The variable OPERATIONS gives its size, from 14 on, and DRAW the positions of its races. */
import { defineProgram } from 'lightcone/programs';
import pg from 'pg';
import { provider, providerState } from '../zoo/support/stubs.js';
import { drawResources } from './draw.js';
import { LOGIN } from './resources.js';

const { OPERATIONS = '16', DRAW = '1' } = process.env;
const resources = drawResources(Number(OPERATIONS), DRAW);

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2, env: { OPERATIONS, DRAW } } },
  databases: ['postgres'],
  async setup({ postgres }) {
    const client = new pg.Client(postgres.url);
    await client.connect();
    await client.query(`CREATE TABLE users (id int PRIMARY KEY, token text); INSERT INTO users VALUES (1, '${LOGIN.authorization}')`);
    for (const { schema } of resources) await client.query(schema);
    await client.end();
  },
  state: providerState,
  hosts: Object.fromEntries(resources.flatMap(({ name, host }) => (host === undefined ? [] : [[host, provider(name)]]))),
  operations: Object.fromEntries(resources.flatMap(({ operations }) => operations)),
});
