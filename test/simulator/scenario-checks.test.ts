import { expect, test } from 'vitest';
import { protocols } from '../../src/api/built-in-protocols/index.ts';
import type { Subject } from '../../src/simulator/index.ts';
import { judgeScenario } from '../../src/simulator/index.ts';
import { defaultLimits } from '../../src/verdicts/checkers/index.ts';
import { defineScenario } from '../../src/verdicts/scenario/index.ts';

const map = protocols.find(({ name }) => name === 'crdt:map') as (typeof protocols)[number];
await map.load?.();

/** The clients still write, and a node is still cut off, when the scenario ends. */
function convergenceOf(subject: Subject) {
  const scenario = defineScenario({
    name: 'cut short',
    target: 'crdt:map',
    nodes: ['n1', 'n2', 'n3'].map((name) => ({ name })),
    workload: { kind: 'kv', clients: 3, operations: 1000, ratePerSecond: 30 },
    faults: [{ fault: 'partition', shape: 'isolate', node: 'n1', atMs: 500, forMs: 5000 }],
    checks: [{ check: 'convergence' }],
    durationMs: 2000,
  });
  return judgeScenario(scenario, subject, defaultLimits, () => 0).checks.find(({ check }) => check === 'convergence')?.result.verdict;
}

test('replicas that differ when a scenario ends get time to converge', () => {
  expect(convergenceOf(map.subject())).toBe('pass');
});

test('replicas that still differ after that time are a violation', () => {
  const subject = map.subject();
  const create: Subject['create'] = (id, ...rest) => {
    const node = subject.create(id, ...rest);
    const step = node.step.bind(node);
    if (id === 1) node.step = (input, out) => (input.kind === 'message' ? undefined : step(input, out));
    return node;
  };
  expect(convergenceOf({ ...subject, create })).toBe('violation');
});
