import { promisify } from 'node:util';
import { credentials } from '@grpc/grpc-js';
import { serve } from '../support/http.js';
import { Stock } from './schema.js';

const DEADLINE_MS = 5000;

const stock = new Stock(new URL(process.env.STOCK_URL).host, credentials.createInsecure(), { 'grpc.keepalive_time_ms': 30_000 });
const count = promisify(stock.count.bind(stock));

serve({ 'GET /products': (id) => count({ id }, { deadline: Date.now() + DEADLINE_MS }) });
