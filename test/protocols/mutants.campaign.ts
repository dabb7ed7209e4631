/**
 * The search that users run, without recorded seeds: it finds every harmful mutant by an expected check, and finds nothing in the
 * correct protocols and their harmless mutants. `-t '^raft '` selects one protocol.
 */
import { describe, expect, test } from 'vitest';
import { protocols } from '../../src/api/built-in-protocols/index.ts';
import { campaign, goalsOf, type HuntBudget, hunt, huntBudget } from '../../src/simulator/index.ts';
import { expectedChecks, harmfulMutants, harmlessMutants, violationOf } from './mutant-search.ts';
import { mutantSeeds } from './mutant-seeds.ts';

interface Budgets {
  /** The correct protocol survives this. */
  readonly correct: HuntBudget;
  /** Harmless mutants survive this. The default is `correct`. Null: harmless-mutants.soak.ts tests them. */
  readonly harmless?: HuntBudget | null;
  /** So many seeds find each mutant, and each one that the protocol calls `late`. The default is the whole budget. */
  readonly seeds?: number;
  readonly lateSeeds?: number;
  /** The seeds of `correct` reach every goal. */
  readonly reachesGoals?: true;
}

const small = (seeds: number, walks = 50): HuntBudget => ({ seeds, states: 20_000, walks });
const commit: Budgets = { correct: huntBudget, harmless: { ...huntBudget, seeds: 300 } };
const spreading: Budgets = { correct: { seeds: 300, states: 400_000, walks: 50 }, seeds: 100 };
const game: Budgets = { correct: small(150), reachesGoals: true };
const store: Budgets = { correct: small(100), seeds: 100 };
const causal: Budgets = { correct: small(40), seeds: 40 };
const replicatedType: Budgets = { correct: small(40), seeds: 20 };

const budgets: { readonly [protocol: string]: Budgets } = {
  raft: { correct: { ...huntBudget, seeds: 2 * huntBudget.seeds }, harmless: null },
  paxos: { correct: huntBudget, harmless: null },
  // The worlds of PBFT are five times as large as those of Raft.
  pbft: { correct: { seeds: 200, states: 1000, walks: 5 }, harmless: null, seeds: 24, lateSeeds: 320 },
  tendermint: { correct: small(150, 20), harmless: null },
  chain: store,
  abd: store,
  quorum: { ...store, lateSeeds: 500 },
  '2pc': commit,
  '3pc': commit,
  'paxos-commit': commit,
  nakamoto: { correct: small(250), harmless: small(60), reachesGoals: true },
  swim: { ...spreading, seeds: 300 },
  gossip: spreading,
  rumours: spreading,
  'anti-entropy': spreading,
  generals: game,
  'signed-generals': game,
  bracha: game,
  'highest-card': game,
  'card-election': game,
  vote: { correct: { ...huntBudget, seeds: 600 }, harmless: { ...huntBudget, seeds: 200 } },
  'causal-broadcast': causal,
  causal,
};

describe.each(protocols.map((protocol) => [protocol.name, protocol] as const))('%s', (name, protocol) => {
  const {
    correct,
    harmless = correct,
    seeds = huntBudget.seeds,
    lateSeeds = huntBudget.seeds,
    reachesGoals,
  } = budgets[name] ?? replicatedType;

  test(`the correct protocol survives ${correct.seeds} seeds and the exploration`, () => {
    const result = hunt(protocol.quarry(), correct);
    expect([violationOf(result), result.seeds]).toEqual([null, correct.seeds]);
  });

  if (reachesGoals) {
    test(`${correct.seeds} seeds reach every goal`, () => {
      const subject = protocol.subject();
      const { coverage } = campaign({ subject, seeds: correct.seeds });
      expect(goalsOf(subject).filter((goal) => coverage.get(goal.name) === 0)).toEqual([]);
    });
  }

  for (const mutant of harmfulMutants(protocol).filter(({ id }) => mutantSeeds[name]?.[id]?.[0] !== null)) {
    test(`${mutant.id} is found by an expected check`, () => {
      const budget = { ...huntBudget, seeds: protocol.late.includes(mutant.id) ? lateSeeds : seeds };
      const violation = violationOf(hunt({ subject: protocol.subject(mutant.id), explored: null }, budget));
      expect(violation?.check, violation?.where).toBeOneOf(expectedChecks(mutant));
    });
  }

  if (harmless === null) return;
  for (const { id } of harmlessMutants(protocol)) {
    test(`the harmless mutant ${id} is not found`, () => {
      expect(violationOf(hunt(protocol.quarry(id), harmless))).toBeNull();
    });
  }
});
