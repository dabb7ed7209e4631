export default {
  command: 'java -cp /usr/share/java/postgresql.jar Vouchers.java',
  databases: ['postgres'],
  setup: './schema.sql',
  hosts: { 'https://bank.example': () => Response.json({ status: 'sent' }) },
  faults: [],
  operations: { redeem: ({ url }) => fetch(`${url}/redeem`, { method: 'POST' }) },
};
