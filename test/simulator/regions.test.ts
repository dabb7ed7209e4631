import { expect, test } from 'vitest';
import { raftSubject } from '../../src/api/built-in-protocols/index.ts';
import { runScenario } from '../../src/simulator/index.ts';
import { defineScenario } from '../../src/verdicts/scenario/index.ts';

test('no answer is faster than the way between the regions of client and leader', () => {
  const nodes = ['n1', 'n2', 'n3'].map((name) => ({ name, region: 'us' }));
  const settings = { electionTimeoutMs: 2000, attemptMs: 2000 };
  const workload = { kind: 'kv', clients: 2, operations: 40, readShare: 0, regions: ['eu', 'us'] };
  const roundTrips = [{ between: ['eu', 'us'], ms: 88 }] as const;
  const scenario = defineScenario({ name: 'far', target: 'raft', nodes, workload, roundTrips, settings, durationMs: 60_000 });
  const { trace } = runScenario(scenario, raftSubject());
  const { process, invokeNs, completeNs } = trace.history;
  const fastest = new Map<number, number>();
  invokeNs.forEach((at, i) => {
    const of = process[i] as number;
    const ms = ((completeNs[i] as number) - at) / 1e6;
    if (ms > 0) fastest.set(of, Math.min(ms, fastest.get(of) ?? ms));
  });
  const [eu, us] = [...fastest].sort(([a], [b]) => a - b).map(([, ms]) => ms);
  expect(eu).toBeGreaterThan(88);
  expect(us).toBeLessThan(20);
});
