import { defineProgram } from 'lightcone/programs';
import { json, post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['redis'],
  state: () => ({ token: null }),
  faults: [],
  operations: {
    async signIn({ url, state }) {
      state.token = (await json(post(`${url}/sessions`, { user: 'ada' }))).token;
    },
    async refresh({ url, state }) {
      state.token = (await json(post(`${url}/sessions/refresh`, { token: state.token }))).token;
    },
    signOut: ({ url, state }) => post(`${url}/sessions/logout`, { token: state.token }),
  },
});
