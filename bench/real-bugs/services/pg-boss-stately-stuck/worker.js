import { call } from '../support/http.js';
import { startBoss } from './boss.js';

const boss = await startBoss({ maintenanceIntervalSeconds: 30 });

await boss.work('reindex', { batchSize: 10 }, (jobs) => call(process.env.SEARCH_URL, { products: jobs.map(({ data }) => data.product) }));
