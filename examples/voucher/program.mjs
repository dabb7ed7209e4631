/** How to start the shop, and the request to overlap. There is no assertion. */
export default {
  name: 'voucher',
  entry: './server.js',
  nodes: 1,
  faults: [],
  hosts: { 'https://prices.example': () => Response.json({ cents: 500 }) },
  operations: { redeem: ({ url }) => fetch(`${url}/redeem/ada`, { method: 'POST' }) },
};
