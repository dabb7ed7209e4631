import { Agent } from 'node:http';
import fetch from 'node-fetch';
import { serve } from '../support/http.js';

/** Closes a connection that has been silent for 30 seconds. */
class TimeoutAgent extends Agent {
  createConnection(options, callback) {
    const socket = super.createConnection(options, callback);
    return socket.setTimeout(30_000, () => socket.destroy(new Error('read ETIMEDOUT')));
  }
}

const agent = new TimeoutAgent();
let downloads = 0;

serve({
  async 'GET /exports'(id) {
    downloads++;
    try {
      const response = await fetch(`${process.env.REPORTS_URL}/${id}`, { agent });
      return await response.text();
    } finally {
      downloads--;
    }
  },
  'GET /metrics': () => ({ downloads }),
});
