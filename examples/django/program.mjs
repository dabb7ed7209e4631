export default {
  command: 'gunicorn --bind 127.0.0.1:8000 library:application',
  databases: ['postgres'],
  setup: [{ command: '/usr/bin/python3 library.py migrate' }],
  env: { PYTHONDONTWRITEBYTECODE: '1' },
  hosts: { 'https://payments.example': () => Response.json({ status: 'paid' }) },
  faults: [],
  operations: {
    async borrow({ url, state }) {
      const response = await fetch(`${url}/books/1/loans`, { method: 'POST' });
      if (response.ok) state.loan = (await response.json()).loan;
    },
    settle: ({ url, state }) => fetch(`${url}/loans/${state.loan}/fee`, { method: 'POST' }),
    donate: ({ url }) => fetch(`${url}/books/1/copies`, { method: 'POST' }),
  },
};
