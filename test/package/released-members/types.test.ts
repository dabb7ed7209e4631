/** Values and calls that were valid in an earlier release. Compiling this file is half of the test. */
import { expect, it } from 'vitest';
import { checkLinearizability, type Model, modelNamed } from '../../../src/api/checkers.ts';
import { Raft } from '../../../src/api/protocols/raft.ts';
import { type JudgedScenario, judgeRun, judgeScenario, type RunFacts, scenarioDocument } from '../../../src/api/runner.ts';
import { parseScenario } from '../../../src/api/scenario.ts';
import {
  drawPlan,
  type Observer,
  paxosSubject,
  pbftSubject,
  raftQuarry,
  raftSubject,
  replayOf,
  type Shrunk,
  simulate,
  tendermintMutants,
  tendermintSubject,
} from '../../../src/api/simulator.ts';
import { systemNamed } from '../../../src/api/systems.ts';
import { buildView, type TraceRecord } from '../../../src/api/trace.ts';
import { workloadNamed } from '../../../src/api/workloads.ts';

const scenario = parseScenario({
  scenario: 1,
  name: 'calm',
  target: 'raft',
  nodes: ['a', 'b', 'c'],
  seed: 1,
  faults: [],
  checks: [],
  workload: { kind: 'register', clients: 2, operations: 20 },
});

it('an observer of a register workload gets numbers as keys', () => {
  const keys: number[] = [];
  const ignore = (): void => {};
  const observer: Observer = {
    sent: ignore,
    dropped: ignore,
    delivered: ignore,
    believed: ignore,
    indicated: ignore,
    fault: ignore,
    note: ignore,
    operation: ({ key }) => void keys.push(key),
  };
  const subject = raftSubject();
  for (const seed of [1, 23]) simulate(subject, drawPlan(subject, seed, { nodes: 5 }), { observer, maxSteps: 3000 });
  expect(new Set(keys.map((key) => typeof key))).toEqual(new Set(['number']));
});

it('the Tendermint mutants that take many seeds are marked slow', () => {
  expect(tendermintMutants.filter(({ slow }) => slow === true).map(({ id }) => id)).toEqual(
    expect.arrayContaining(['decides-across-rounds', 'snapshot-unproved', 'punishes-twice', 'hoards-rounds']),
  );
  expect(tendermintMutants.find(({ id }) => id === 'quorum-2f')).not.toHaveProperty('slow');
});

it.each([raftSubject, paxosSubject, pbftSubject, tendermintSubject])('stateAfter of $name needs no settings', (create) => {
  const subject = create();
  const commands = [{ session: 0, id: 1, op: { f: 'write', key: 1, value: 2 } }];
  expect(subject.stateAfter?.(commands)).toBeTypeOf('string');
  expect(subject.stateAfter?.(commands)).toBe(subject.stateAfter?.(commands, {}));
});

it('a quarry is judged without its own invariants if its parts say so', () => {
  class SendsEarly extends Raft {
    protected override mustWaitForStorage(): boolean {
      return false;
    }
  }
  const violation = (invariants: boolean): unknown => {
    const { subject } = raftQuarry({ raft: SendsEarly, invariants });
    return simulate(subject, drawPlan(subject, 1, { nodes: 3, faults: [] }), { maxSteps: 500 }).violation?.invariant;
  };
  expect([violation(true), violation(false)]).toEqual([expect.stringMatching(/durable|persist|stor/), undefined]);
});

it('a Shrunk can be built without operations', () => {
  const subject = raftSubject();
  const plan = drawPlan(subject, 1);
  const shrunk: Shrunk = { replay: replayOf('raft', plan, simulate(subject, plan, { maxSteps: 10 })), attempts: 1, steps: 10 };
  expect(shrunk.operations ?? null).toBeNull();
});

it('a report is made of a JudgedScenario without bites', () => {
  const { trace, result, plan, checks, verdict, leftOut, bites } = judgeScenario(scenario, raftSubject());
  const judged: JudgedScenario = { trace, result, plan, checks, verdict, leftOut };
  expect([bites.length, scenarioDocument(scenario, judged, 'rerun').verdict]).toEqual([0, 'pass']);
});

it('a run is judged from RunFacts without crashes', () => {
  const facts: RunFacts = {
    directory: { id: 'run', path: 'run', trace: 'trace.jsonl', file() {}, log() {} },
    version: '1',
    startMs: 0,
    startedAtMs: 0,
    workedMs: 1000,
    leaderChanges: 0,
    recovered: true,
    finalReads: { through: [], complete: true },
    refusedConnections: 0,
    interrupted: false,
    traceBytes: 0,
  };
  const { trace } = judgeScenario(scenario, raftSubject());
  const report = judgeRun({ trace, facts, kind: workloadNamed('register') }, scenario, systemNamed('etcd'), { rerun: '' });
  expect([report.verdict, report.facts.crashes.length]).toEqual(['pass', 0]);
});

it('the search asks `grows` of a model that has no `growth`', () => {
  const records: TraceRecord[] = [
    { type: 'op', seq: 1, phase: 'invoke', process: 0, f: 'append', key: 'x', value: 'a' },
    { type: 'op', seq: 2, phase: 'invoke', process: 1, f: 'append', key: 'x', value: 'b' },
    { type: 'op', seq: 3, phase: 'ok', process: 0, f: 'append', key: 'x' },
    { type: 'op', seq: 4, phase: 'ok', process: 1, f: 'append', key: 'x' },
    { type: 'op', seq: 5, phase: 'invoke', process: 0, f: 'get', key: 'x' },
    { type: 'op', seq: 6, phase: 'ok', process: 0, f: 'get', key: 'x', value: 'ba' },
  ];
  const verdictWith = (decide: (builtIn: boolean | undefined) => boolean): string => {
    const kv = modelNamed('kv');
    const model: Model = {
      ...kv,
      machine(domain, initial) {
        const { growth: _, grows, ...machine } = kv.machine(domain, initial);
        return { ...machine, grows: (state, a) => decide(grows?.(state, a)) };
      },
    };
    return checkLinearizability(buildView(records), { model, algorithm: 'search', explain: false }).verdict;
  };
  const answers = new Set<unknown>();
  expect(verdictWith((builtIn) => answers.add(builtIn) && builtIn === true)).toBe('pass');
  expect(answers).toEqual(new Set([true, false]));
  expect(verdictWith(() => false)).toBe('violation');
});
