import { expect, test } from 'vitest';
import { byLevel } from '../../../../test/support/level.ts';
import type { NodeId } from '../../../base/core/index.ts';
import type { Replica } from '../../../base/ordering/index.ts';
import { type AnyNode, campaign, goalsOf, Invariants, recordRun, type Subject, scriptedPlan } from '../../../simulator/index.ts';
import { campaignOver, firstSeeds } from '../../../simulator/testing.ts';
import { type Raft, RaftInvariants, type RaftMessage, type RaftRecord } from '../index.ts';
import { raft } from './definition.ts';

test('random runs under every fault: no violation, and every goal is reached', () => {
  const subject = raft.subject();
  const result = campaignOver(subject, byLevel({ test: [1, 2, 3, 4, 5, 63, 75, 102], all: firstSeeds(140) }));
  expect(result.failures.map(({ seed, result: { violation } }) => [seed, violation])).toEqual([]);
  const never = goalsOf(subject).filter(({ name }) => result.coverage.get(name) === 0);
  expect(never.map(({ name }) => name)).toEqual([]);
  expect(result.acknowledged).toBeGreaterThan(result.steps / 50);
});

/** The invariants of the paper alone, without the rules that find most mistakes earlier. */
class PaperInvariants extends Invariants {
  readonly #raft = new RaftInvariants();

  override stepped(_id: NodeId, node: AnyNode): void {
    this.#raft.stepped((node as unknown as Replica<RaftMessage, RaftRecord>).ordering as Raft);
  }
  override written(id: NodeId, record: unknown): void {
    this.#raft.written(id, record as RaftRecord);
  }
  override sent(from: NodeId, to: NodeId, message: unknown): void {
    this.#raft.sent(from, to, message as RaftMessage);
  }
  override restarted(id: NodeId): void {
    this.#raft.restarted(id);
  }
  override diskLost(id: NodeId): void {
    this.#raft.diskLost(id);
  }
}

test.each([
  ['double-vote', /vote-once|election-safety/],
  ['vote-not-persisted', /durable-vote|vote-once|election-safety/],
  ['no-up-to-date-check', /leader-completeness|committed-is-final/],
  ['no-truncation', /log-matching|state-machine-safety|leader-completeness|terms-ascend|commit-bounds/],
  ['ack-before-persist', /durable-before-acknowledged|durable-vote/],
  ['append-without-check', /log-matching|terms-ascend|state-machine-safety|leader-completeness/],
  ['commit-quorum-off-by-one', /leader-completeness|state-machine-safety|commit-bounds|committed-is-final/],
])('%s breaks the invariant that names the harm', (mutant, invariant) => {
  const subject: Subject = { ...raft.subject(mutant), invariants: () => new PaperInvariants() };
  const [failure] = campaign({ subject, seeds: 300 }).failures;
  expect(failure?.result.violation?.invariant).toMatch(invariant);
});

test('a heartbeat interval that is no whole number of microseconds keeps the first leader', () => {
  const subject = raft.subject();
  const settings = { electionTimeoutMs: 2000, heartbeatMs: 2000 / 3 };
  const script = { seed: 1, nodes: 3, durationMs: 20_000, settings, faults: [], operations: [], messageFaults: [] };
  const { nodes } = recordRun(subject, scriptedPlan(subject, script)).recording;
  expect(nodes.slice(0, 3).map(({ states }) => states.at(-1)?.epoch)).toEqual([1, 1, 1]);
});
