import { Server, ServerCredentials } from '@grpc/grpc-js';
import { Stock } from './schema.js';

const server = new Server();
server.addService(Stock.service, { count: (_call, respond) => respond(null, { units: 7 }) });
server.bindAsync(`0.0.0.0:${process.env.PORT}`, ServerCredentials.createInsecure(), (error) => {
  if (error) throw error;
});

process.once('SIGTERM', () => server.tryShutdown(() => process.exit(0)));
