import { serve } from '../support/http.js';
import { queue } from './queue.js';

serve({
  'POST /images': async (workMs) => (await queue.add('image', { workMs: Number(workMs) })).id,
  'POST /videos': async (workMs) => (await queue.add('video', { workMs: Number(workMs) })).id,
});
