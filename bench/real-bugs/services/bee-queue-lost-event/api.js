import Queue from 'bee-queue';
import { serve } from '../support/http.js';
import { logError } from '../support/log.js';

const queue = new Queue('thumbnails', { redis: { url: process.env.REDIS_URL }, isWorker: false }).on('error', logError);
await queue.ready();

const saved = [];
const seenByQueue = new Set();
const seenByJob = new Set();
queue.on('job succeeded', (id) => seenByQueue.add(id));

serve({
  async 'POST /thumbnails'(image) {
    const job = queue.createJob({ image });
    job.on('succeeded', () => seenByJob.add(job.id));
    await job.save();
    saved.push(job.id);
  },
  'GET /missed-events': () => saved.filter((id) => seenByQueue.has(id) && !seenByJob.has(id)),
});
