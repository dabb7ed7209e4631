import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { Random } from '../../../base/core/index.ts';
import { TRACE_VERSION } from '../../../verdicts/trace/index.ts';
import { workloadNamed } from '../../../verdicts/workloads/index.ts';
import type { RunningSystem } from '../../adapters/index.ts';
import { Clients } from './clients.ts';
import { Recorder } from './recorder.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-clients-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

it('what was written is read back through each node twice, and may take the longer the more it is', async () => {
  const [nodes, clients, operations, timeoutMs] = [['n1', 'n2', 'n3'], 12, 3000, 50];
  const reads: (readonly [node: string, timeoutMs: number | undefined])[] = [];
  const running = {
    client: async ({ node }: { readonly node: string }) => ({
      async invoke({ f }: { readonly f: string }, ownTimeoutMs?: number) {
        if (f === 'read') reads.push([node, ownTimeoutMs]);
        return { outcome: 'ok', ...(f === 'read' ? { value: [] } : {}) } as const;
      },
      async close() {},
    }),
  } as unknown as RunningSystem;
  const recorder = new Recorder(join(folder, 'trace.jsonl'), { type: 'header', trace: TRACE_VERSION, model: 'set-full', nodes });
  const generator = workloadNamed('replication').generator({ seed: 1, clients, keys: 1, readShare: 0 });
  const working = new Clients({
    running,
    generator,
    recorder,
    nodes,
    clients,
    operations,
    timeoutMs,
    workload: 'replication',
    placement: 'pinned',
    ratePerSecond: undefined,
    chance: new Random(1, 'pace'),
  });
  const { signal } = new AbortController();
  await working.work(signal);
  expect(reads).toEqual([]);
  const { readBackMs } = working;
  await working.finish(signal);
  await working.close();
  recorder.close();
  expect(reads.map(([node]) => node).sort()).toEqual(['n1', 'n1', 'n2', 'n2', 'n3', 'n3']);
  expect(readBackMs).toBeGreaterThan(1000);
  expect(new Set(reads.map(([, ms]) => ms))).toEqual(new Set([timeoutMs + readBackMs]));
});
