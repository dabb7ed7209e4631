/** Who is slow for a reason is not stuck; who is stuck is reported, and shown with a client that asks in vain. */
import { describe, expect, test } from 'vitest';
import { Paxos } from '../../protocols/paxos/index.ts';
import { paxosSubject } from '../../protocols/paxos/verify/index.ts';
import { Raft } from '../../protocols/raft/index.ts';
import { raftSubject } from '../../protocols/raft/verify/index.ts';
import type { Plan, PlannedOperation, Subject } from '../../simulator/index.ts';
import { replayOf, shrink, simulate } from '../../simulator/index.ts';
import { calmLinks, toyPlan, toySubject } from '../../simulator/testing.ts';

class RaftNeverCommits extends Raft {
  protected override mayCommit(): boolean {
    return false;
  }
}

class PaxosNeverChooses extends Paxos {
  protected override quorumAccepted(): number {
    return 0;
  }
}

const raft = [raftSubject(), raftSubject({ raft: RaftNeverCommits })] as const;
const paxos = [paxosSubject(), paxosSubject({ paxos: PaxosNeverChooses })] as const;
const busy = (subject: Subject): Subject => ({ ...subject, drawAdmin: () => ({ type: 'report-unreachable', node: 1 }) });

const slowLinks = { ...calmLinks, minUs: 25_000, maxUs: 25_000 };
const oneByOne = { maxMessageBytes: 1, maxInflightMessages: 1 };
const liveness = { commits: 5, boundMs: 6000, freeze: 'nobody' } as const;
const { workload } = toyPlan();

/** More clients than the group can serve: each operation is given up before its turn comes, and stays in the log. */
const overloaded = toyPlan({
  nodes: 2,
  clients: 24,
  durationMs: 10_000,
  settings: { ...oneByOne, attemptMs: 200 },
  links: slowLinks,
  workload: { ...workload, readPpm: 0 },
  liveness,
});

const writes: readonly PlannedOperation[] = Array.from({ length: 1200 }, (_, i) => {
  const client = i % 12;
  return { atUs: 500_000 + i * 2500, client, f: 'write', key: 0, value: (client + 1) * 1_000_000 + i + 1, expected: null };
});
const joining = { type: 'reconfigure', members: [1, 4] };

/** A server that knows nothing yet is needed for everything from now on. */
const catchingUp = toyPlan({
  nodes: 4,
  clients: 12,
  durationMs: 4500,
  settings: { ...oneByOne, maxInflightMessages: 8, outsiders: 1, snapshotEvery: 0 },
  links: { ...calmLinks, minUs: 8000, maxUs: 8000 },
  workload: {
    ...workload,
    planned: [...writes, { atUs: 4_000_000, client: 0, f: 'admin', key: 0, value: 0, expected: null, op: joining }],
  },
  liveness,
});

/** The only client looks after the group itself: that is not counted. */
const administered = toyPlan({ clients: 1, workload: { ...workload, adminPpm: 1_000_000 }, liveness });

const cases: readonly (readonly [string, Plan, Subject, Subject])[] = [
  ['more load than it can bear', overloaded, ...raft],
  ['a member that has everything to learn', catchingUp, ...paxos],
  ['a client that is busy with the group itself', administered, busy(raft[0]), busy(raft[1])],
];

describe('after the heal', () => {
  test.each(cases)('%s: progress takes longer than the bound, and is made', (_what, plan, healthy) => {
    const { violation, stalled, timeUs } = simulate(healthy, plan);
    expect([violation, stalled]).toEqual([null, null]);
    expect(timeUs / 1000).toBeGreaterThan(plan.durationMs + liveness.boundMs);
  });

  test.each(cases)('%s: a protocol that is stuck is reported', (_what, plan, _healthy, stuck) => {
    expect(simulate(stuck, plan).violation?.invariant).toBe('liveness');
  });

  test('where there is no client nothing is held against the servers', () => {
    const { violation, stalled } = simulate(toySubject(), toyPlan({ clients: 0 }));
    expect([violation, stalled]).toEqual([null, 'there is no client that could ask for anything']);
  });
});

test.each(cases)('%s: made small, a stuck group still has a client that asks in vain', (_what, plan, _healthy, stuck) => {
  const { replay, operations } = shrink(stuck, replayOf(stuck.name, plan, simulate(stuck, plan)));
  expect(replay.violation?.invariant).toBe('liveness');
  expect(operations).toBeGreaterThan(0);
  expect(replay.plan.clients).toBe(1);
  const again = simulate(stuck, replay.plan);
  expect([again.hash, again.invoked, again.acknowledged]).toEqual([replay.hash, operations, 0]);
});
