import Queue from 'bee-queue';
import { logError } from '../support/log.js';

const queue = new Queue('thumbnails', { redis: { url: process.env.REDIS_URL } }).on('error', logError);
await queue.ready();
queue.process(4, async (job) => `${job.data.image}.small.png`);
