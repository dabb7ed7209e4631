/** `simulate --queue` from end to end, with one worker in another folder. */
import { afterAll, expect, it } from 'vitest';
import { GREETER, Machines, natsServer, WITHOUT_NATS } from './machines.ts';

const machines = new Machines();
afterAll(() => machines.close());

it.skipIf(natsServer === null)(
  `a worker finds the failing seed, and the asking machine reports it${WITHOUT_NATS}`,
  { timeout: 300_000 },
  async () => {
    await machines.startServer();
    const worker = machines.worker(machines.checkout('worker', GREETER), '', { AT_FAULT: 'fail' });
    const { code, out, err } = await machines.simulate(machines.checkout('asking', GREETER), '--seeds 20 --json', { AT_FAULT: 'fail' })
      .ended;
    expect([code, err]).toEqual([1, expect.stringMatching(/worker \S+ has joined/)]);
    const { name, seed } = JSON.parse(out) as { name: string; seed: number };
    expect(name).toBe('check:a-call-failed');
    expect(worker.out()).toContain(`program.mjs: seed-${seed}: done`);
  },
);
