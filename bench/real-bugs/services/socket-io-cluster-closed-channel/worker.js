import { createAdapter } from '@socket.io/cluster-adapter';
import { Server } from 'socket.io';
import { serve } from '../support/http.js';

const server = serve({
  'POST /announcements': (text) => io.emit('announcement', text),
  'GET /listeners': async () => (await io.fetchSockets()).length,
});

// WebSockets need no sticky sessions.
const io = new Server(server, { transports: ['websocket'], adapter: createAdapter() });

process.once('SIGTERM', () => io.close(() => process.exit(0)));
