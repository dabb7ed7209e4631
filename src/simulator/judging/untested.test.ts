/** Protocols whose reads all fail, and functions of a definition that return a promise. */
import { expect, it } from 'vitest';
import { type Effects, type Input, StateNode } from '../../base/core/index.ts';
import { defineWorkload } from '../../verdicts/workloads/index.ts';
import { defineProtocol } from '../definition/define-protocol.ts';
import { Invariants } from '../definition/subject.ts';
import { drawPlan } from '../plans/swarm.ts';
import { campaign, joinResults, runSeed } from '../search/campaign.ts';
import { concludeCampaign } from '../search/campaign-evidence.ts';

class WriteOnly extends StateNode<object, never> {
  step(input: Input<never, never>, out: Effects<never, never, never>): void {
    if (input.kind !== 'request') return;
    const { id, session, mode } = input.request;
    out.reply(input.from, mode === 'write' ? { id, session, outcome: 'ok' } : { id, session, outcome: 'fail', code: 'LC_ABORTED' });
  }
}

class Deferring extends WriteOnly {
  override step(input: Input<never, never>, out: Effects<never, never, never>): Promise<void> {
    return Promise.resolve(super.step(input, out));
  }
}

class AsyncInvariants extends Invariants {
  override async finished(): Promise<void> {}
}

const protocol = (more: object = {}) =>
  defineProtocol({
    name: 'write-only',
    create: () => new WriteOnly({}),
    withoutCas: true,
    survives: [],
    mayStall: () => 'reads never succeed',
    ...more,
  });
const explored = (more?: object) =>
  protocol(more).explore({ nodes: 1, mutant: undefined, seed: 1, walks: 5, onPart() {}, expired: () => false });

it('a search in which every read failed is unknown', () => {
  const { verdict, reason } = campaign({ subject: protocol().subject(), seeds: 2, nodes: 1 });
  expect([verdict, reason]).toEqual(['unknown', expect.stringContaining('no read succeeded (most often: ')]);
});

it('a run that tried no read does not make such a search pass', () => {
  const subject = protocol().subject();
  const plan = drawPlan(subject, 1, { nodes: 1 });
  const planned = [{ atUs: 0, client: 0, f: 'write', key: 0, value: 1, expected: null }] as const;
  const writes = runSeed({ subject, draw: () => ({ ...plan, liveness: null, workload: { ...plan.workload, planned } }) }, 1);
  expect(writes.results.evidence.passed).toBe(1);
  const both = joinResults(writes.results, runSeed({ subject, nodes: 1 }, 2).results);
  expect(concludeCampaign(both, { needsFaults: false }).reason).toContain('no read succeeded');
});

it('an exploration in which every read failed is unknown', () => {
  expect(explored()).toMatchObject({ verdict: 'unknown', reason: expect.stringContaining('no read succeeded') });
});

it.each([
  ['the `step` of a node', { create: () => new Deferring({}) }],
  ['`create`', { create: async () => new WriteOnly({}) }],
  ['`finished` of the invariants', { invariants: () => new AsyncInvariants() }],
  ['`sorted` of `promises`', { promises: { sorted: async () => null } }],
  ['`mayStall`', { mayStall: async () => null }],
  ['`operation`', { operation: async () => null }],
])('%s is refused if it returns a promise', (what, more) => {
  expect(() => campaign({ subject: protocol(more).subject(), seeds: 1, nodes: 1 })).toThrow(
    `${what} must not be async or return a promise`,
  );
});

it('the explorer refuses promises too', () => {
  expect(() => explored({ create: () => new Deferring({}) })).toThrow('the `step` of a node must not be async');
  const observer = () => ({ invariants: [], initial: 0, observe: async () => 0, key: () => '', broken: () => null });
  expect(() => explored({ explore: { observer } })).toThrow('`observe` of the observer must not be async');
});

it('a workload whose `ask` is async is refused', () => {
  const kind = defineWorkload({ name: 'late', model: 'kv', ask: (async () => ({ f: 'read' })) as never });
  const questions = kind.generator({ seed: 1, clients: 1, keys: 1 } as never);
  expect(() => questions.next(0)).toThrow('`ask` of the workload late must not be async');
});
