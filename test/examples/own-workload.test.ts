import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { checkSystem } from 'lightcone/vitest';
import { defineWorkload } from 'lightcone/workloads';
import { afterAll, describe, expect, it } from 'vitest';
import accounts, { account } from '../../examples/accounts/system.ts';
import { loopbackPorts } from '../../src/clusters/nemesis/index.ts';
import type { Scenario } from '../../src/verdicts/scenario/index.ts';

const root = mkdtempSync(join(tmpdir(), 'lightcone-own-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

/** Clients only withdraw, from an account that stays empty, and are told that it worked. So the first answer is a violation. */
const overdrawing: typeof accounts = {
  ...accounts,
  workloads: [defineWorkload({ name: 'accounts', model: account, ask: () => ({ f: 'withdraw', value: 1 }) })],
  async start(context) {
    const running = await accounts.start(context);
    return {
      ...running,
      async client(options) {
        const client = await running.client(options);
        return { ...client, invoke: async (...asked) => ({ ...(await client.invoke(...asked)), value: true }) };
      },
    };
  },
};

it('the careless service pays out the same money twice when two withdrawals arrive together', async () => {
  const ports = loopbackPorts();
  const port = await ports.take();
  const service = spawn(process.execPath, [join(import.meta.dirname, '../../examples/accounts/service.ts'), String(port), '--careless']);
  try {
    const ask = (path: string) => fetch(`http://127.0.0.1:${port}/${path}`).then((answer) => answer.json());
    while ((await ask('balance').catch(() => null)) === null) await sleep(20);
    await ask('deposit/5');
    // In one packet, both requests are read before the first one takes the money.
    const socket = connect(port, '127.0.0.1');
    const request = 'GET /withdraw/5 HTTP/1.1\r\nHost: localhost\r\n';
    socket.write(`${request}\r\n${request}Connection: close\r\n\r\n`);
    await once(socket.resume(), 'close');
    expect(await ask('balance')).toBe(-5);
  } finally {
    service.kill();
    await ports.close();
  }
});

/** The default scenario, which here ends after its operations, however long they take. */
const timed = accounts.scenarios.default?.({ nodes: 1, durationMs: 240_000, seed: 1 }) as Scenario;
const counted = { ...timed, workload: { ...timed.workload, operations: 100, timeoutMs: 30_000 } };

describe("a workload of the caller's own on a live service", () => {
  it('is judged by its own model', async () => {
    const report = await checkSystem(accounts, counted, { root });
    expect(report.checks.find(({ check }) => check === 'linearizability')?.result.verdict).toBe('pass');
    expect(report.counts.acknowledged).toBeGreaterThan(50);
  });

  it('shows an account that is overdrawn, and names a command that runs this test again', async () => {
    const failed = checkSystem(overdrawing, counted, { root });
    await expect(failed).rejects.toThrow('expected pass, but the verdict is violation');
    await expect(failed).rejects.toThrow('Seed 1; again: npx vitest run test/examples/own-workload.test.ts');
    const listed = execFileSync('npx', ['vitest', 'list', '--filesOnly', 'test/examples/own-workload.test.ts'], { encoding: 'utf8' });
    expect(listed.trim().split('\n')).toEqual([expect.stringMatching(/ test\/examples\/own-workload\.test\.ts$/)]);
  });

  it('is refused by name where the system does not bring it', async () => {
    const { workloads: _workloads, ...without } = accounts;
    await expect(checkSystem(without, 'default', { root })).rejects.toThrow('there is no workload "accounts"; there are: register,');
  });
});
