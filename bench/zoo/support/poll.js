/** The loop of a background worker. */
import { setTimeout as sleep } from 'node:timers/promises';

/** Calls `work` for ever, and pauses whenever it fails or returns no true value. */
export async function poll(work, pauseMs = 2000) {
  for (;;) {
    try {
      if (await work()) continue;
    } catch (error) {
      console.error(`background work failed: ${error.message}`);
    }
    await sleep(pauseMs);
  }
}
