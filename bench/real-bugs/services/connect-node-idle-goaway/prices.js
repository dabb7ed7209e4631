import { createServer } from 'node:http2';
import { connectNodeAdapter } from '@connectrpc/connect-node';
import { Prices } from './schema.js';

const IDLE_MS = 60_000;
const sessions = new Set();

const routes = (router) => router.service(Prices, { quote: () => ({ cents: 999 }) });
const server = createServer(connectNodeAdapter({ routes })).listen(process.env.PORT);

server.on('session', (session) => {
  sessions.add(session);
  session.on('close', () => sessions.delete(session));
  session.setTimeout(IDLE_MS, () => session.close());
});

process.once('SIGTERM', () => {
  server.close(() => process.exit(0));
  for (const session of sessions) session.close();
});
