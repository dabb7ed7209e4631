import { randomUUID } from 'node:crypto';
import { Queue } from 'bullmq';
import { serve } from '../support/http.js';
import { logError } from '../support/log.js';
import { connection } from './connection.js';

const queue = new Queue('videos', { connection, defaultJobOptions: { attempts: 3 } }).on('error', logError);

serve({
  async 'POST /videos'(workMs) {
    // With an id, a command that is sent again adds no second job.
    return (await queue.add('convert', { workMs: Number(workMs) }, { jobId: randomUUID() })).id;
  },
});
