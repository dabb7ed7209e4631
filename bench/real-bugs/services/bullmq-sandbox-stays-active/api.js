import { Queue } from 'bullmq';
import { serve } from '../support/http.js';
import { logError } from '../support/log.js';
import { connection } from './connection.js';

const queue = new Queue('videos', { connection, defaultJobOptions: { attempts: 3 } }).on('error', logError);

serve({ 'POST /videos': async (workMs) => (await queue.add('convert', { workMs: Number(workMs) })).id });
