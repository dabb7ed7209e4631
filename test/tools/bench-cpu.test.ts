import { describe, expect, it } from 'vitest';
import { runNode } from '../../bench/command/run-node.ts';

describe.skipIf(process.platform !== 'linux')('a command of a benchmark (needs Linux)', () => {
  it('is charged for a process that it does not wait for', async () => {
    const work = 'while (process.cpuUsage().user < 500_000);';
    const script = `child_process.spawn(process.execPath, ['-e', '${work}'], { detached: true, stdio: 'ignore' }).unref(); process.exitCode = 3;`;
    const { exitCode, cpuSeconds } = await runNode(['-e', script], import.meta.dirname);
    expect(exitCode).toBe(3);
    expect(cpuSeconds).toBeGreaterThanOrEqual(0.5);
  });

  it('receives the interruption', async () => {
    const script = `process.on('SIGINT', () => process.exit(7)); setInterval(() => {}, 1000); console.error('found');`;
    const output = await runNode(['-e', script], import.meta.dirname, { interruptsAt: (line) => line === 'found' });
    expect(output).toMatchObject({ exitCode: 7, wasInterrupted: true });
  });

  it('gives no result if it was killed', async () => {
    await expect(runNode(['-e', `process.kill(process.pid, 'SIGKILL')`], import.meta.dirname)).rejects.toMatchObject({ signal: 'SIGKILL' });
  });
});
