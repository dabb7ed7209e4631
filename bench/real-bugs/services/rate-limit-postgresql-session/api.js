import express from 'express';
import { rateLimit } from 'express-rate-limit';
import { logError } from '../support/log.js';
import { store } from './store.js';

// The store gives no access to the errors of its background migration. That has nothing to do here: `setup` has run it.
process.on('uncaughtException', logError);

const app = express();
app.use(rateLimit({ store, windowMs: 60_000, limit: 100_000 }));
store.pool.on('error', logError);

app.get('/products', (_request, response) => response.json([]));
app.use((error, _request, response, _next) => response.status(500).json({ error: error.message }));
app.listen(process.env.PORT);
