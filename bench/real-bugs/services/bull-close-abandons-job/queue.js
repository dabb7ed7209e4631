import Queue from 'bull';
import { logError } from '../support/log.js';

const { hostname, port } = new URL(process.env.REDIS_URL);
const redis = { host: hostname, port: Number(port), keepAlive: 10_000, maxRetriesPerRequest: null, enableReadyCheck: false };

export const queue = new Queue('media', { redis }).on('error', logError);

// Bull 3 leaves some failures of Redis unhandled. The Node.js of its time only warned about them.
process.on('unhandledRejection', logError);
