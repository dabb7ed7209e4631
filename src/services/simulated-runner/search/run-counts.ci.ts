/** What a finding costs after its seed has failed, counted in runs and steps. */
import assert from 'node:assert/strict';
import { describe, expect, it } from 'vitest';
import { simulate } from '../../../simulator/index.ts';
import type { CheckContext, OperationContext } from '../../definition/index.ts';
import { inTurn } from '../run/simulation.ts';
import { type ExplainedFinding, explainFindings } from './findings/explain-findings.ts';
import { searchProgram } from './search.ts';
import { searchedProgram } from './searched-program.ts';
import { drawSeedPlan, seedsInThisThread } from './seeds/seeds.ts';

const PAYMENTS = 'https://payments.example';
let runs = 0;

/** The service of `examples/checkout/double-charge.mjs`. */
function createCheckout(more: object = {}) {
  const definition = {
    services: { api: { entry: './server.js', nodes: 2 } },
    databases: ['postgres'],
    engine: 'real',
    setup: './schema.sql',
    hosts: { [PAYMENTS]: () => Response.json({ paid: true }) },
    state() {
      runs++;
    },
    operations: { checkout: ({ url }: OperationContext) => fetch(`${url}/orders/1/checkout`, { method: 'POST' }) },
    check: ({ hosts }: CheckContext) => assert.ok((hosts[PAYMENTS] ?? []).length <= 1, 'the order was charged again'),
    ...more,
  };
  return searchedProgram(definition, 'test', new URL('../../../../examples/checkout/', import.meta.url));
}

describe('the cost of a finding', () => {
  it('a race of two requests takes two runs to confirm, three to shrink and one to explain', async () => {
    const program = createCheckout();
    const onFinding = (): void => {
      runs = 0;
    };
    const { findings } = await searchProgram(program, { firstSeed: 1, seeds: 1, onFinding });
    const confirming = runs;
    const explained: ExplainedFinding[] = [];
    for await (const each of explainFindings(program, findings, { limitMs: 1, nowMs: () => 0 })) explained.push(each);
    const { small, run } = explained[0] ?? assert.fail('seed 1 finds nothing');
    expect({ confirming, shrinking: small.attempts, all: runs }).toEqual({ confirming: 2, shrinking: 3, all: 6 });
    // One client runs `check`.
    expect({ ...small.after, clients: small.replay.plan.clients }).toMatchObject({ operations: 2, faults: 0, clients: 3 });
    expect([run?.explanation?.kind, run?.result.hash]).toEqual(['race', small.replay.hash]);
  });

  it('a pass takes one run to confirm', async () => {
    const onSeed = (): boolean => {
      runs = 0;
      return true;
    };
    const { verdict } = await searchProgram(createCheckout({ check: () => true }), { firstSeed: 1, seeds: 2, onSeed });
    expect([verdict, runs]).toEqual(['pass', 1]);
  });

  it('two findings take three runs to confirm', async () => {
    const fail = (name: string) => async (context: OperationContext) => {
      await fetch(context.url);
      assert.fail(`${name} is wrong`);
    };
    const operations = {
      get: ({ url }: OperationContext) => fetch(`${url}/orders/1/checkout`, { method: 'POST' }),
      a: fail('a'),
      b: fail('b'),
    };
    const program = createCheckout({ operations, check: () => true });
    const onSeed = (): boolean => {
      runs = 0;
      return true;
    };
    const { findings } = await searchProgram(program, { firstSeed: 1, seeds: 1, faults: [], keepGoing: true, onSeed });
    expect([findings.map(({ name }) => name).sort(), runs]).toEqual([['assertion:a-is-wrong', 'assertion:b-is-wrong'], 3]);
  });

  it('a finding gives a failure again only for a seed before the one that has reported it', async () => {
    const runSeeds = seedsInThisThread(createCheckout({ check: () => assert.fail('always') }), { faults: [], keepGoing: true });
    const counts: number[] = [];
    for (const firstSeed of [3, 4, 1, 2]) counts.push((await runSeeds({ firstSeed, seeds: 1 })).failures.length);
    expect(counts).toEqual([1, 0, 1, 0]);
  });

  it("an idle PostgreSQL wakes less often, except in a run of an earlier release or with the user's setting", async () => {
    const stepsOf = (more: object, settings: object): Promise<number> => {
      const program = createCheckout({ settleMs: 120_000, check: () => true, ...more });
      return inTurn(() => {
        const plan = drawSeedPlan(program, { faults: [] }, 1);
        return simulate(program.subject, { ...plan, settings: { ...plan.settings, ...settings } }).steps;
      });
    };
    const quiet = await stepsOf({}, {});
    const earlier = await stepsOf({}, { quietServers: false });
    expect(earlier - quiet).toBeGreaterThan(300);
    expect(await stepsOf({ servers: { postgres: { settings: { bgwriter_lru_maxpages: 100 } } } }, {})).toBe(earlier);
  });
});
