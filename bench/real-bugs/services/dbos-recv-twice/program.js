import assert from 'node:assert/strict';
import { post } from '../support/http.js';

export default {
  services: { api: { entry: './api.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './setup.js',
  state: () => ({ unpaid: [] }),
  operations: {
    async checkout({ url, id, state }) {
      const response = await post(`${url}/checkouts/${id}`);
      if (response.ok) state.unpaid.push(id);
      return response;
    },
    pay: ({ url, state }) => post(`${url}/payments/${state.unpaid.shift() ?? 'unknown'}`),
  },
  async check({ sql }) {
    const finished = await sql(`
      SELECT workflow_uuid AS id, workflow.output AS result, step.output AS message
      FROM dbos.workflow_status workflow JOIN dbos.operation_outputs step USING (workflow_uuid)
      WHERE workflow.status = 'SUCCESS' AND step.function_name = 'DBOS.recv'`);
    const wrong = finished.filter(({ result, message }) => /paid/.test(result) !== /paid/.test(message));
    assert.deepEqual(wrong, [], "a workflow's result contradicts the message that it received");
  },
};
