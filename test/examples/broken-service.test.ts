import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { DurableLog } from '../../examples/broken-service/durable-log.ts';
import { Primary } from '../../examples/broken-service/primary.ts';
import { ownFolder } from '../support/command-line.ts';

const folder = ownFolder('primary');

describe('the primary of the service with six bugs', () => {
  it('refuses the writes that wait behind a stalled disk, and never carries them out', async () => {
    const log = new DurableLog(join(folder, 'entries.jsonl'));
    onTestFinished(() => log.close());
    const append = log.append.bind(log);
    let resume = () => {};
    const stall = new Promise<void>((resolve) => {
      resume = resolve;
    });
    vi.spyOn(log, 'append').mockImplementation((entries) => stall.then(() => append(entries)));
    const primary = new Primary(log, [], null);
    const write = (value: number) =>
      primary.execute({ f: 'write', key: 'x', value }).then(
        () => 'ok',
        (error) => error.message,
      );

    const stalled = write(1);
    const waiting = Promise.all([write(2), write(3)]);
    // Timers fire in order, also on a busy machine. A follower gives up after 1,200 ms.
    expect(await Promise.race([waiting, sleep(1200, 'no answer')])).toEqual(['BUSY', 'BUSY']);
    resume();
    expect(await stalled).toBe('ok');
    expect(await write(4)).toBe('ok');
    expect(log.entries).toEqual([[{ set: 'x', to: 1 }], [{ set: 'x', to: 4 }]]);
  });
});
