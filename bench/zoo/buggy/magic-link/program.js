import { defineProgram } from 'lightcone/programs';
import { post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['redis'],
  state: () => ({ inbox: [] }),
  hosts: {
    async 'https://mail.example'(request, { state }) {
      state.inbox.push(await request.json());
      return Response.json({ queued: true });
    },
  },
  faults: [],
  operations: {
    requestLink: ({ url }) => post(`${url}/links`, { email: 'ada@mail.example' }),
    openLink: ({ url, state }) => post(`${url}/sessions`, { token: state.inbox.at(-1)?.token }),
  },
});
