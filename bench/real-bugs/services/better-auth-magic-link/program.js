import assert from 'node:assert/strict';

const headers = { 'content-type': 'application/json', origin: 'http://shop.example' };

export default {
  services: { api: { entry: './api.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './setup.js',
  env: { MAIL_URL: 'https://mail.example' },
  state: () => ({ newestToken: 'none' }),
  hosts: {
    async 'https://mail.example'(request, { state }) {
      state.newestToken = (await request.json()).token;
      return Response.json({ sent: true });
    },
  },
  operations: {
    requestLink({ url, id }) {
      const body = JSON.stringify({ email: `user${id}@shop.example` });
      return fetch(`${url}/api/auth/sign-in/magic-link`, { method: 'POST', headers, body });
    },
    openLink: ({ url, state }) => fetch(`${url}/api/auth/magic-link/verify?token=${state.newestToken}`, { redirect: 'manual' }),
  },
  async check({ sql }) {
    // Each user asks for one link.
    const users = await sql('SELECT "userId" FROM session GROUP BY "userId" HAVING count(*) > 1');
    assert.deepEqual(users, [], 'one link gave several sessions');
  },
};
