import { expect, test } from 'vitest';
import { raftSubject } from '../../src/api/built-in-protocols/index.ts';
import { judgeScenario } from '../../src/simulator/node/index.ts';
import { effectsInWords } from '../../src/verdicts/report/index.ts';
import { defineScenario, type Fault } from '../../src/verdicts/scenario/index.ts';

function judged(faults: readonly Fault[], operations = 60): readonly [string, string] {
  const workload = { kind: 'register', clients: 3, operations, ratePerSecond: 20 } as const;
  const scenario = defineScenario({ name: 's', target: 'raft', nodes: 3, workload, faults, seed: 7, durationMs: 10_000 });
  const { checks, verdict } = judgeScenario(scenario, raftSubject());
  return [verdict, checks.find(({ check }) => check === 'evidence')?.result.reason ?? ''];
}

test('a simulated fault that takes effect is a test', () => {
  expect(judged([{ fault: 'partition', shape: 'isolate', node: 'leader', atMs: 2000, forMs: 1000 }])).toEqual(['pass', '']);
  expect(judged([{ fault: 'kill', node: 'n2', atMs: 1000, forMs: 500 }])).toEqual(['pass', '']);
  expect(judged([])).toEqual(['pass', '']);
});

test.each<readonly [string, Fault, string]>([
  ['has no target yet', { fault: 'kill', node: 'leader', atMs: 10, forMs: 100 }, 'no node was its target'],
  ['comes after the end', { fault: 'kill', node: 'n1', atMs: 20_000 }, 'the run was over'],
  ['comes after the last client', { fault: 'kill', node: 'n1', atMs: 9_900 }, 'no client asked anything'],
  ['is too short to meet a message', { fault: 'partition', shape: 'isolate', node: 'n1', atMs: 0, forMs: 1 }, 'it affected no message'],
  ['loses nothing', { fault: 'loss', rate: 0.000001, atMs: 500, forMs: 10 }, 'it affected no message'],
])('a simulated fault that %s leaves the verdict unknown', (_, fault, why) => {
  expect(judged([fault])).toEqual(['unknown', expect.stringContaining(why)]);
  // Where it may come to nothing, another one that takes effect is enough.
  const other: Fault = { fault: 'kill', node: 'n2', atMs: 1500, forMs: 500 };
  expect(
    judged([
      { ...fault, optional: true },
      { ...other, optional: true },
    ]),
  ).toEqual(['pass', '']);
});

test('a simulated run in which nobody asks anything is unknown', () => {
  expect(judged([], 0)).toEqual(['unknown', expect.stringContaining('no operations')]);
});

test('of a fault that comes again every turn counts, and each that had no effect is named', () => {
  const workload = { kind: 'register', clients: 3, operations: 60, ratePerSecond: 20 } as const;
  const turns = (untilMs: number): readonly [string, string | undefined, string[]] => {
    const again = { fault: 'partition', shape: 'isolate', node: 'n1', atMs: 1000, forMs: 200, everyMs: 500, untilMs } as const;
    const scenario = defineScenario({ name: 's', target: 'raft', nodes: 3, workload, faults: [again], seed: 7, durationMs: 10_000 });
    const { checks, verdict, bites } = judgeScenario(scenario, raftSubject());
    return [verdict, checks.find(({ check }) => check === 'evidence')?.result.reason, effectsInWords(bites)];
  };
  expect(turns(2500)).toEqual(['pass', undefined, ['partition, 4 times from 1.0 to 2.7 s, took effect each time']]);
  const why = 'no client asked anything after it began';
  expect(turns(9000)).toEqual([
    'unknown',
    expect.stringMatching(`^the fault partition at [\\d., ]+8\\.5, 9\\.0 s had no effect: ${why}$`),
    [
      expect.stringMatching(/^partition, \d times from 1\.0 to .* s, took effect each time$/),
      expect.stringMatching(`^partition at .* s had no effect: ${why}$`),
    ],
  ]);
});
