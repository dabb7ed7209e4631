import { defineProgram } from 'lightcone/programs';
import { post } from '../../support/client.js';

const deliver = (url, parcel, sequence, status) =>
  post(`${url}/webhooks/carrier`, { id: `evt_${parcel}_${sequence}`, parcel, sequence, status });

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['mongodb'],
  setup: './setup.js',
  operations: {
    inTransit: ({ url, round }) => deliver(url, round, 1, 'in transit'),
    delivered: ({ url, round }) => deliver(url, round, 2, 'delivered'),
  },
});
