import { startBoss } from './boss.js';

const boss = await startBoss({ supervise: false });
await boss.createQueue('reindex', { policy: 'stately', retryLimit: 3, expireInSeconds: 30 });
await boss.stop({ graceful: false });
