import { createClientPool } from '@redis/client';
import { serve } from '../support/http.js';
import { logError } from '../support/log.js';

const pool = createClientPool({ url: process.env.REDIS_URL }).on('error', logError);
await pool.connect();

serve({ 'POST /subscribers': (id) => pool.sAdd('subscribers', id) });
