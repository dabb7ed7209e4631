import { post } from '../support/http.js';
import { assertStored } from '../support/stored.js';

export default {
  services: { api: { entry: './api.js', nodes: 2 } },
  databases: ['postgres'],
  operations: { remind: ({ url, id }) => post(`${url}/reminders/${id}`) },
  async check({ sql, history }) {
    const jobs = await sql('SELECT key FROM graphile_worker.jobs');
    assertStored(
      history,
      jobs.map(({ key }) => key),
    );
  },
};
