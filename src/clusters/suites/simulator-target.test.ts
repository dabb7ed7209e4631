import { expect, it } from 'vitest';
import { defaultRaftConfig } from '../../protocols/raft/index.ts';
import { raftSubject } from '../../protocols/raft/verify/index.ts';
import { simulatorTarget } from './simulator-target.ts';

it("a simulated target assumes Raft's default timing", () => {
  expect(simulatorTarget(raftSubject(), 3, 'crashes').timing).toMatchObject({
    heartbeatMs: defaultRaftConfig.heartbeatUs / 1000,
    electionTimeoutMaxMs: (2 * defaultRaftConfig.electionTimeoutUs) / 1000,
  });
});
