/** Lightcone runs these services on simulated networks, under faults: npx lightcone simulate ./lightcone/program.mjs */
import { createClient, defaultFaults, defineProgram } from 'lightcone/programs';

const password = 'Lc7!vq2Rx@4m';

/** The response to a request that has to succeed. */
async function ok(request) {
  const response = await request;
  if (response.status >= 400) throw new Error(`${response.url} answered ${response.status}: ${await response.text()}`);
  return response;
}

const read = async (request) => (await ok(request)).json();

async function register({ url }, number) {
  const account = { email: `user${number}@example.com`, password };
  account.client = createClient();
  account.registration = await read(account.client.post(`${url}/register`, { email: account.email, password: account.password }));
  return account;
}

async function logIn({ url }, account) {
  account.client = createClient();
  account.login = await read(account.client.post(`${url}/login`, { email: account.email, password: account.password }));
  account.client.headers.authorization = `Bearer ${account.login.token}`;
}

export default defineProgram({
  services: {
    api: {
      entry: new URL('../server.js', import.meta.url),
      cwd: new URL('../', import.meta.url),
      envFile: new URL('../.env.example', import.meta.url),
      port: 4000,
      nodes: 2,
    },
  },
  databases: ['postgres'],
  // The project's own addresses and names. Any user and password are accepted.
  servers: { postgres: { addresses: ['localhost:5544'] } },
  // These steps run once, and reach only the temporary databases.
  setup: [new URL('../schema.sql', import.meta.url)],
  // These variables come before those of any env file. Keys and passwords are made up.
  env: { PAYMENT_KEY: 'made-up-for-the-simulation-00000' },
  // The service calls these hosts. Let each answer as the real one does.
  hosts: {
    'https://payments.example': () => Response.json({}),
  },
  // Besides the usual faults: runs at the edges of the calendar, and clocks that are wrong.
  faults: [...defaultFaults, 'calendar', 'clock-skew'],

  state: () => ({}),
  async prepare({ url, state }) {
    state.user = await register({ url }, 9000);
    await logIn({ url }, state.user);
    state.order = await read(state.user.client.post(`${url}/orders`, { title: 'sampletitle9002' }));
    state.spareUser = await register({ url }, 9004);
    await logIn({ url }, state.spareUser);
  },
  operations: {
    createOrder: ({ url, state, round }) => state.user.client.post(`${url}/orders`, { title: `sampletitle${round}` }),
    payOrder: ({ url, state }) => state.user.client.post(`${url}/orders/${state.order.id}/pay`),
    register: ({ url, round }) => createClient().post(`${url}/register`, { email: `user${round}@example.com`, password }),
    login: ({ url, state }) => createClient().post(`${url}/login`, { email: state.spareUser.email, password: state.spareUser.password }),
  },
});
