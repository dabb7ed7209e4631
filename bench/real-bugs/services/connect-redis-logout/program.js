import assert from 'node:assert/strict';
import { RECOVERY } from '../support/recovery.js';

const post = (url, cookie) => fetch(url, { method: 'POST', headers: { cookie } });

export default {
  services: { api: { entry: './api.js', nodes: 2 } },
  databases: ['redis'],
  state: () => ({ cookie: '', signedOut: new Set() }),
  operations: {
    async login({ url, id, state }) {
      const response = await post(`${url}/login/user${id}`, '');
      await response.text();
      state.cookie = response.headers.get('set-cookie')?.split(';')[0] ?? state.cookie;
    },
    addToCart: ({ url, id, state }) => post(`${url}/cart/${id}`, state.cookie),
    async logout({ url, state }) {
      const { cookie } = state;
      const response = await post(`${url}/logout`, cookie);
      if (response.ok) state.signedOut.add(cookie);
      return response;
    },
  },
  async check({ url, state, eventually }) {
    for (const cookie of state.signedOut) {
      const status = await eventually(async () => {
        const response = await fetch(`${url}/me`, { headers: { cookie }, signal: AbortSignal.timeout(10_000) });
        assert.ok(response.status < 500, `/me answered ${await response.text()}`);
        return response.status;
      }, RECOVERY);
      assert.equal(status, 401, 'a user is still signed in after a logout');
    }
  },
};
