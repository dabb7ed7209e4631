import { createClient } from '@connectrpc/connect';
import { createGrpcTransport } from '@connectrpc/connect-node';
import { serve } from '../support/http.js';
import { Prices } from './schema.js';

const prices = createClient(
  Prices,
  createGrpcTransport({ baseUrl: process.env.PRICES_URL, defaultTimeoutMs: 5000, pingIntervalMs: 30_000 }),
);

serve({ 'GET /products': async (id) => ({ id, cents: (await prices.quote({ id })).cents }) });
