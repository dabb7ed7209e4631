import { Piscina } from 'piscina';
import { serve } from '../support/http.js';
import { logError } from '../support/log.js';

const pool = new Piscina({ filename: new URL('./render.js', import.meta.url).href, minThreads: 1, maxThreads: 1 }).on('error', logError);
/** The reports that are neither rendered nor cancelled, each with its AbortController. */
const pending = new Map();

serve({
  'POST /reports'(id) {
    const controller = new AbortController();
    pending.set(id, controller);
    pool
      .run({ id }, { signal: controller.signal })
      .catch(logError)
      .finally(() => pending.delete(id));
  },
  'POST /cancellations': (id) => pending.get(id)?.abort(),
  'GET /reports': () => [...pending.keys()],
});
