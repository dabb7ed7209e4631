import { expect, test } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { judgeScenario } from '../../simulator/node/index.ts';
import { defineScenario, type Fault } from '../../verdicts/scenario/index.ts';
import { protocols } from './protocols.ts';

const workload = { kind: 'register', clients: 4, operations: 24, ratePerSecond: 12, placement: 'pinned' } as const;

test.each(protocols.map((protocol) => [protocol.name, protocol] as const))(
  '%s breaks no promise because its clients are pinned',
  (name, protocol) => {
    const subject = protocol.subject();
    const liar: Fault = { fault: 'adversary', node: 'n2', behaviour: 'mutate', atMs: 0 };
    const mayLie = (subject.survivesLiars?.(4, {}) ?? 0) > 0;
    // Only the head of a chain takes writes, and only its tail reads. Every other request is retried for 3 s, so few runs of 5 s test both.
    const size = name === 'chain' ? { durationMs: 90_000, workload: { ...workload, operations: 100 } } : { durationMs: 5000, workload };
    for (let seed = 1; seed <= byLevel({ test: 1, all: 20 }); seed++)
      for (const faults of mayLie ? [[], [liar]] : [[]]) {
        const scenario = defineScenario({ name: 'pinned', target: name, nodes: 4, seed, ...size, faults });
        const { verdict, checks, notTested = [] } = judgeScenario(scenario, subject);
        const said = checks.flatMap(({ result }) => result.anomalies[0]?.message ?? result.reason ?? []).join('; ');
        expect(verdict, `seed ${seed}: ${said}`).toBe('pass');
        expect(notTested.some((what) => what.startsWith('pinned clients'))).toBe(subject.clientsAskAll === true);
      }
  },
);
