import { redis } from '../../support/redis.js';

await redis.xgroup('CREATE', 'scores', 'ranking', '$', 'MKSTREAM');
await redis.quit();
