import { defineProgram } from 'lightcone/programs';
import { idempotencyKey, post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 }, worker: { entry: './worker.js', nodes: 2, port: null } },
  databases: ['redis'],
  setup: './setup.js',
  operations: {
    score: ({ url, id, random }) => post(`${url}/scores`, { player: random.pick(['ada', 'bob']), points: 10 }, idempotencyKey(id)),
  },
});
