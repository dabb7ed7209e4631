import { fileURLToPath } from 'node:url';
import { Worker } from 'bullmq';
import { logError } from '../support/log.js';
import { connection } from './connection.js';

const processor = fileURLToPath(new URL('./convert.js', import.meta.url));
const worker = new Worker('videos', processor, { connection }).on('error', logError);

process.once('SIGTERM', async () => {
  await worker.close().catch(logError);
  process.exit(0);
});
