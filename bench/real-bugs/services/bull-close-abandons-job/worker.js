import { setTimeout as sleep } from 'node:timers/promises';
import { call } from '../support/http.js';
import { logError } from '../support/log.js';
import { queue } from './queue.js';

let running = 0;
let queueErrors = 0;
queue.on('error', () => queueErrors++);

async function convert(job) {
  running++;
  await sleep(job.data.workMs);
  running--;
}

function failFast(error) {
  logError(error);
  process.exit(1);
}

queue.process('image', convert).catch(failFast);
queue.process('video', convert).catch(failFast);

process.once('SIGTERM', async () => {
  await queue.close().catch(logError);
  await call(process.env.METRICS_URL, { running, queueErrors }).catch(logError);
  process.exit(0);
});
