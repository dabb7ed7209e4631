/**
 * How the service is started, and what its clients do. Lightcone runs it in simulated networks and under simulated faults:
 * npx lightcone simulate ./lightcone/program.mjs
 */
import { defineProgram } from 'lightcone/programs';

const headers = { 'content-type': 'application/json' };

export default defineProgram({
  entry: new URL('./settings.mjs', import.meta.url),
  nodes: 3,
  // The service listens on process.env.PORT. Whatever else it reads from its environment stands here.
  env: (self, all) => ({ SELF: self.url, SERVERS: all.map(({ url }) => url).join() }),
  // A service that keeps its data in files also survives 'kill'.
  faults: ['partition'],
  // The promise: after a write that was acknowledged, every read finds it, until the next write.
  model: 'kv',
  write: (url, key, value) => fetch(`${url}/settings/${key}`, { method: 'PUT', headers, body: JSON.stringify({ value }) }),
  read: async (url, key) => (await (await fetch(`${url}/settings/${key}`)).json())?.value,
});
