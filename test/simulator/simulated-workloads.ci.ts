import { expect, test } from 'vitest';
import { paxosSubject, pbftSubject, raftSubject, tendermintSubject } from '../../src/api/built-in-protocols/index.ts';
import type { Subject } from '../../src/simulator/index.ts';
import { judgeScenario, smallerScenario } from '../../src/simulator/node/index.ts';
import { defineScenario } from '../../src/verdicts/scenario/index.ts';
import { workloads } from '../../src/verdicts/workloads/index.ts';

function judged(subject: Subject, kind: string, nodes = 3) {
  const workload = { kind, clients: 4, operations: 160, keys: 3, ratePerSecond: 100 };
  const faults = [{ fault: 'kill', node: 'leader', atMs: 800, forMs: 700 }] as const;
  return judgeScenario(defineScenario({ name: kind, target: subject.name, nodes, workload, faults, seed: 3, durationMs: 4000 }), subject);
}

test.each(Object.keys(workloads).filter((kind) => kind !== 'watch'))('a simulated Raft answers the workload %s', (kind) => {
  const { verdict, trace, checks } = judged(raftSubject(), kind);
  expect(checks.filter(({ result }) => result.verdict !== 'pass')).toEqual([]);
  expect(verdict).toBe('pass');
  const { model, initial, functions } = workloads[kind] as (typeof workloads)[string];
  expect(trace.header).toMatchObject({ model, initial });
  expect(functions).toEqual(expect.arrayContaining([...trace.history.functions]));
});

test.each([
  ['paxos', paxosSubject(), 3],
  ['pbft', pbftSubject(), 4],
  ['tendermint', tendermintSubject(), 4],
] as const)('a simulated %s answers locks and transactions', (_name, subject, nodes) => {
  for (const kind of ['lock', 'list-append']) expect([kind, judged(subject, kind, nodes).verdict]).toEqual([kind, 'pass']);
});

test('a workload that the service does not answer is refused in one sentence', () => {
  expect(() => judged(raftSubject(), 'watch')).toThrow(/^`workload\.kind` of a simulated raft must be one of register, .*, not "watch"$/);
  const { service: _, ...registers } = raftSubject();
  expect(() => judged(registers, 'bank')).toThrow(/must be one of kv, register, cas-register, not "bank"$/);
});

test('of the faults of a failing scenario those are left that it needs', () => {
  const kill = (atMs: number) => ({ fault: 'kill', node: 'n2', atMs, forMs: 300 }) as const;
  const cut = { fault: 'partition', shape: 'isolate', node: 'leader', atMs: 2000, forMs: 1000 } as const;
  const workload = { kind: 'set', clients: 3, operations: 200, ratePerSecond: 50, placement: 'pinned', timeoutMs: 500 } as const;
  const faults = [kill(1000), cut, kill(4000)];
  const scenario = defineScenario({ name: 's', target: 'raft', nodes: 3, workload, faults, seed: 1, durationMs: 5000 });
  // The leader is n1, so only the partition makes the others elect another one.
  const checks = [{ check: 'elections', maxLeaderChanges: 0 }];
  const smaller = smallerScenario({ ...scenario, checks }, raftSubject(), 'elections', () => true);
  expect(smaller.faults.map(({ atMs }) => atMs)).toEqual([2000]);
  expect(smallerScenario({ ...scenario, checks }, raftSubject(), 'elections', () => false).faults).toEqual(faults);
});
