import { setTimeout as sleep } from 'node:timers/promises';
import { connectStore } from 'lightcone/store';

const [store, everyMs] = [connectStore(), Number(process.env.EVERY_MS ?? 60_000)];
process.once('SIGTERM', () => store.close());
await store.lead('jobs/report', async ({ signal, token, claim }) => {
  for (;;) {
    const now = Date.now();
    const tick = (Math.floor(now / everyMs) + 1) * everyMs;
    await sleep(tick - now, null, { signal });
    if (await claim(tick)) console.log(`report for ${new Date(tick).toISOString()}, token ${token}`);
  }
});
