/** See program.mjs. The other languages do the same. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

const isFixed = process.env.FIXED === '1';
const DAY_MS = 86_400_000;

/** Resolves with the first line of the answer. */
async function redis(command) {
  const { hostname, port } = new URL(process.env.REDIS_URL);
  const socket = connect(Number(port), hostname);
  const words = command.split(' ');
  socket.write(`*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`);
  const [answer] = await once(socket, 'data');
  socket.destroy();
  return String(answer).split('\r\n')[0];
}

const bank = (path, { headers, signal } = {}) => fetch(`http://bank.example/${path}`, { method: 'POST', body: '{}', headers, signal });

const routes = {
  /** Wrong: the lock may expire during the payout. The fix renews it. */
  async payOut() {
    if ((await redis('SET lock taken NX PX 30000')) !== '+OK') return 409;
    const renewal = isFixed ? setInterval(() => redis('PEXPIRE lock 30000'), 10_000) : undefined;
    const isDue = (await redis('EXISTS paid')) === ':0';
    if (isDue) await bank('payouts').then(() => redis('SET paid yes'));
    clearInterval(renewal);
    await redis('DEL lock');
    return isDue ? 200 : 409;
  },
  /** Wrong: a call that has timed out is repeated without an idempotency key. */
  async charge() {
    const headers = isFixed ? { 'idempotency-key': randomUUID() } : {};
    await bank('charges', { headers, signal: AbortSignal.timeout(20_000) }).catch(() => bank('charges', { headers }));
    return 200;
  },
  subscribe: () => redis('SET subscribed yes').then(() => 200),
};

/** Wrong: each instance sends the statement at 03:00. The fix claims the day. */
async function sendStatements() {
  for (;;) {
    await sleep(DAY_MS - ((Date.now() - 3 * 3_600_000) % DAY_MS) + 50);
    if (isFixed && (await redis(`SET day:${Math.floor(Date.now() / DAY_MS)} taken NX`)) !== '+OK') continue;
    if ((await redis('EXISTS subscribed')) === ':1') await bank('statements').catch(console.error);
  }
}

if (process.env.BUG === 'daily') void sendStatements();
createServer(async (request, response) => response.writeHead((await routes[request.url.slice(1)]?.()) ?? 404).end()).listen(
  process.env.PORT,
);
