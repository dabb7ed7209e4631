import { expect, it } from 'vitest';
import { Random } from '../../../base/core/index.ts';
import { faultInWords } from '../../../verdicts/report/index.ts';
import type { Fault } from '../../../verdicts/scenario/index.ts';
import { allProgramFaults, defaultFaults, type ProgramFault } from '../../definition/index.ts';
import type { RequestKind } from '../../wire/index.ts';
import { effectOf, isIncident, isReplicaFault } from './kinds.ts';
import { drawSchedule } from './schedule.ts';

type Kinds = readonly ProgramFault[];

const targets = {
  services: ['api-1', 'api-2'],
  databases: ['postgres'],
  realDatabases: ['postgres'],
  hosts: ['pay.example'],
  clusters: [],
};
const place = (kind: RequestKind, statement: string, isOfStart = false) => ({
  key: statement,
  node: 'api-1',
  peer: 'postgres',
  request: { kind, statement },
  isOfStart,
  delayMs: 10,
  longAnswerBytes: 0,
});
const places = [place('commit', 'COMMIT'), place('write', 'UPDATE'), place('read', 'SELECT'), place('write', 'CREATE', true)];
const members = ['postgres-1', 'postgres-2'];
const replicated = {
  targets: {
    ...targets,
    databases: members,
    realDatabases: members,
    clusters: [{ database: 'postgres', members, sentinels: [], synchronous: 0 }],
  },
  places: places.map((each) => ({ ...each, peer: 'postgres-1' })),
};
const roundsMs = [1000, 1500, 4000];

const draw = (seed: number, kinds: Kinds, more = {}) =>
  drawSchedule({ seed, random: new Random(seed, 'test'), kinds, targets, places, roundsMs, ...more });
const faultsOf = (seeds: number, kinds: Kinds, more = {}) =>
  Array.from({ length: seeds }, (_, i) => draw(i + 1, kinds, more).faults).flat();
const kindOf = (fault: Fault): string => (isIncident(fault) ? effectOf(fault).kind : fault.fault === 'action' ? 'loss' : fault.fault);
const kindsOf = (faults: readonly Fault[]) => [...new Set(faults.map(kindOf))].sort();

it('forty seeds have every default kind of fault', () => {
  const kinds = defaultFaults.filter((kind) => kind !== 'burst').sort();
  expect(kindsOf(faultsOf(40, defaultFaults, replicated))).toEqual(kinds);
  expect(kindsOf(faultsOf(40, defaultFaults))).toEqual(kinds.filter((kind) => !isReplicaFault(kind)));
});

it('a fail-over has rounds before its promotion, before its endpoint moves, and after its end', () => {
  // The other seeds mix faults at random times.
  const seeds = Array.from({ length: 40 }, (_, i) => i + 1).filter((seed) => draw(seed, ['failover'], replicated).roundsMs !== roundsMs);
  expect(seeds.length).toBeGreaterThan(20);
  for (const seed of seeds) {
    const { faults, roundsMs: rounds } = draw(seed, ['failover'], replicated);
    const { atMs, options } = faults.filter(isIncident).find(({ name }) => name === 'failover') ?? expect.fail();
    const { detectMs = 0, endpointMs = 0, rejoinMs = 0 } = options ?? {};
    const after = rounds.map((roundMs) => roundMs - atMs - detectMs);
    expect(after.filter((ms) => ms < 150).length, `seed ${seed}`).toBeGreaterThan(1);
    expect(after.filter((ms) => ms > Math.max(endpointMs, rejoinMs)).length, `seed ${seed}`).toBeGreaterThan(1);
    if (endpointMs > rejoinMs)
      expect(
        after.filter((ms) => ms > rejoinMs + 150 && ms < endpointMs + 150),
        `seed ${seed}`,
      ).not.toEqual([]);
  }
});

it.each(allProgramFaults.filter((kind) => kind !== 'burst' && kind !== 'first-start'))('a list with only %s draws only that', (kind) => {
  // Without the lag before it, a crash would lose nothing.
  expect(kindsOf(faultsOf(40, [kind], replicated))).toEqual(kind === 'failover' ? [kind, 'replica-lag'] : [kind]);
});

it('each second seed of a theme starts the instances together, also in a cycle of even length', () => {
  // Two seeds of the deployments and two mixed ones make a cycle of four.
  const together = (seed: number) => draw(seed, ['start-together']).faults.some(({ atMs }) => atMs === 0);
  expect([1, 5, 9, 13].map(together)).toEqual([false, true, false, true]);
});

it('aimed stalls come one after the other, and a round begins before each ends', () => {
  const seeds = Array.from({ length: 40 }, (_, i) => i + 1).filter((seed) => draw(seed, ['pause']).roundsMs !== roundsMs);
  expect(seeds.length).toBeGreaterThan(10);
  for (const seed of seeds) {
    const { faults, roundsMs: rounds } = draw(seed, ['pause']);
    const stalls = faults.filter(isIncident).filter(({ options }) => options?.statement !== undefined);
    expect(stalls.length, `seed ${seed}`).toBe(3);
    for (const [i, { atMs, forMs = 0 }] of stalls.entries()) {
      // Each place is sent up to 10 ms after the start of its round.
      const endMs = atMs + 10 + forMs;
      expect(rounds.filter((roundMs) => roundMs >= atMs && roundMs < endMs).length, `seed ${seed}`).toBe(2);
      expect(stalls[i + 1]?.atMs ?? Number.POSITIVE_INFINITY, `seed ${seed}`).toBeGreaterThan(endMs);
    }
  }
});

it('an empty list draws nothing, and a stand-in is never stopped', () => {
  expect(faultsOf(20, [])).toEqual([]);
  const kinds = kindsOf(faultsOf(100, defaultFaults, { targets: { ...targets, realDatabases: [] } }));
  expect(kinds.filter((kind) => /database|terminate/.test(kind))).toEqual([]);
});

it('the first start is disturbed only with first-start', () => {
  const early = (kinds: Kinds) =>
    faultsOf(100, kinds)
      .filter((fault) => fault.atMs < 1000)
      .filter(isIncident)
      .filter(({ name }) => name !== 'start-together');
  expect(early(defaultFaults)).toEqual([]);
  expect(new Set(early([...defaultFaults, 'first-start']).map(({ options }) => options?.statement))).toEqual(new Set(['CREATE']));
});

it('the seeds reach every pair of a request and an effect, and 100 seeds every request with every theme', () => {
  const pairs = (seeds: number, kinds: Kinds) =>
    new Set(
      faultsOf(seeds, kinds)
        .filter(isIncident)
        .flatMap(({ name, options }) => (options?.statement ? [`${name} ${options.moment} ${options.statement}`] : [])),
    );
  expect([...pairs(8, ['kill'])].sort()).toEqual(
    ['after', 'before'].flatMap((moment) => ['COMMIT', 'SELECT', 'UPDATE'].map((statement) => `kill ${moment} ${statement}`)),
  );
  const all = [...pairs(100, defaultFaults)];
  for (const effect of ['reset', 'terminate', 'hold', 'pause', 'kill', 'deploy'])
    expect(new Set(all.filter((pair) => pair.startsWith(effect)).map((pair) => pair.split(' ')[2])).size, effect).toBe(3);
});

it('a schedule ends after all its faults, and each has words of its own', () => {
  for (let seed = 0; seed < 200; seed++) {
    const { faults, endMs } = draw(seed, defaultFaults, seed % 2 === 0 ? replicated : {});
    for (const fault of faults) {
      expect(fault.atMs + (fault.forMs ?? 0), `seed ${seed}`).toBeLessThanOrEqual(endMs);
      expect(faultInWords(fault), `seed ${seed}`).not.toMatch(/operator|undefined/);
    }
  }
});
