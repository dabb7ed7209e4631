/** A finding of the comparison's lost answers. */
export default {
  name: 'refunds',
  services: { api: { entry: './refunds-server.mjs' } },
  hosts: { 'https://payments.example': () => Response.json({ refunded: true }) },
  faults: ['loss'],
  operations: { refund: ({ url, id }) => fetch(`${url}/refund/${id}`, { method: 'POST' }) },
};
