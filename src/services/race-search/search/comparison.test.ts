/** The comparison on a runner that is not the simulator: a model of one wallet, with its own dates and waiting times. */
import { describe, expect, it } from 'vitest';
import type { Ability, Answer, Experiment, Outcome, Runner, Timing } from '../../experiments/index.ts';
import type { ServiceStep } from '../../steps/index.ts';
import type { ComparedProgram, ComparisonOptions } from '../report/result.ts';
import { Comparison } from './comparison.ts';

const SETUP_DATE_MS = Date.UTC(2024, 5, 1);
const HOUR_MS = 3_600_000;
const timing: Timing = {
  setupDateMs: SETUP_DATE_MS,
  roundTripMs: 1,
  quietMs: 7,
  slackMs: 11,
  retryMs: 13,
  longestHoldMs: 17,
  stallMs: 19,
  lagMs: 23,
  longWaitMs: 1500,
  recoveryMs: 29,
};

function stepOf(kind: 'read' | 'write', occurrence: number): ServiceStep {
  const signature = `default request: ${kind} wallets`;
  const place = { signature, idleSignature: signature, occurrence, node: 1, peer: 'postgres', atUs: 0 };
  const flags = { isBackground: false, isInTransaction: false, isEmpty: false, collision: null };
  const data = { reads: ['postgres wallets'], writes: kind === 'write' ? ['postgres wallets'] : [], accesses: [], filters: [] };
  return { ...place, ...flags, ...data, kind, text: `${kind} wallets` };
}

const answerOf = ({ id }: { readonly id: number }): Answer => ({
  id,
  ok: true,
  status: 200,
  body: null,
  error: null,
  requests: ['POST /top-up HTTP/1.1\r\n\r\n'],
  hasChoices: false,
  durationMs: 2,
});

interface Wallet {
  /** A call that is held after its read then overwrites what the others have added. */
  readonly losesUpdates: boolean;
  /** A top-up also renews the wallet for an hour. In an overlap, it is for this long. */
  readonly renewsForMs?: number;
  /** In real time: whether the update is lost in each overlap, from the first on. */
  readonly lossesInRealTime?: readonly boolean[];
  /** What a top-up stores beside the balance, in the run with this number. */
  noteIn?(run: number, experiment: Experiment): string;
  /** What each call does in the place of its one read and write. */
  readonly steps?: readonly ServiceStep[];
  readonly idleChanges?: Outcome['changes'];
  backgroundOf?(experiment: Experiment): readonly ServiceStep[];
}

function outcomeOf(
  { losesUpdates, renewsForMs = HOUR_MS, noteIn, steps, idleChanges = [], backgroundOf }: Wallet,
  experiment: Experiment,
  startMs: number,
): Outcome {
  const { prefix, calls, schedule } = experiment;
  const note = noteIn?.((startMs - SETUP_DATE_MS) / 5000, experiment) ?? '';
  const hit = schedule.kind === 'overlap' || schedule.kind === 'retry' ? { step: stepOf('read', 0), request: 1 } : null;
  const isOverlap = schedule.kind === 'overlap' && schedule.hold.aim.signature === hit?.step.signature;
  const before = { id: 1, terms: 'long text '.repeat(30), balance: 10 * prefix.length, expires: 0 };
  const expires = Math.floor((startMs + (isOverlap ? renewsForMs : HOUR_MS)) / 1000);
  const after = { ...before, balance: before.balance + 10 * (isOverlap && losesUpdates ? 1 : calls.length), expires, note };
  return {
    answers: calls.map(answerOf),
    prefixAnswers: prefix.map((call) => ({ ...answerOf(call), signatures: [] })),
    probeAnswers: [],
    prefixChanges: [],
    changes: calls.length === 0 ? idleChanges : [{ store: 'postgres', table: 'wallets', keyColumns: ['id'], before, after }],
    outsideCalls: [],
    stubState: {},
    steps: [...calls.flatMap((_, i) => steps ?? [stepOf('read', i), stepOf('write', i)]), ...(backgroundOf?.(experiment) ?? [])],
    hit,
    heldMs: 0,
    wasBlocked: false,
    crashes: [],
    startMs,
    durationMs: 10,
  };
}

async function compare(wallet: Wallet, abilities: readonly Ability[], more: Partial<ComparedProgram & ComparisonOptions> = {}) {
  const requests: { readonly experiment: Experiment; readonly processes: string }[] = [];
  const losses = [...(wallet.lossesInRealTime ?? [])];
  const runner: Runner = {
    isRealTime: losses.length > 0,
    abilities,
    timing,
    instanceNames: ['n1', 'n2'],
    frontCount: 2,
    hasSeveralInstances: true,
    usesUpStart: (operation) => operation === 'upload',
    async run(work) {
      for (let step = work.next(); step.done !== true; ) {
        const startMs = SETUP_DATE_MS + 5000 * requests.push(step.value);
        const losesUpdates = (step.value.experiment.schedule.kind === 'overlap' ? losses.shift() : undefined) ?? wallet.losesUpdates;
        step = work.next({
          outcome: outcomeOf({ ...wallet, losesUpdates }, step.value.experiment, startMs),
          isFresh: step.value.processes !== 'any',
        });
      }
    },
  };
  const program = {
    operations: { topUp: null },
    atLeastOnce: [],
    compare: true,
    comparesRedelivery: false,
    ignore: [],
    accept: {},
    ...more,
  };
  const comparison = new Comparison(program, runner, { interruptions: [], keepGoing: true, ...more });
  await runner.run(comparison.run(), () => true);
  return {
    ...comparison.result,
    experiments: requests.map(({ experiment }) => experiment),
    starts: requests.filter(({ processes }) => ['fresh', 'own'].includes(processes)).length,
  };
}

const ALL: readonly Ability[] = ['kill', 'reset', 'stall', 'lag', 'together', 'redelivery', 'skip-time'];
const kindsOf = (experiments: readonly Experiment[]): string[] => [...new Set(experiments.map(({ schedule }) => schedule.kind))].sort();

describe('recorded operations', () => {
  const recordingOf = (...names: readonly string[]): Partial<ComparedProgram> => ({
    operations: Object.fromEntries(names.map((name) => [name, null])),
    recorded: {
      operations: names.map((name) => ({
        name,
        request: '',
        isRefusal: false,
        mustChangeData: true,
        isMinor: ['login', 'view'].includes(name),
        isPageView: name === 'view',
      })),
      ambientEffects: [],
      isForwardOnly: false,
      notTested: [],
      startsOf: (_, before) => [{ before, without: [] }],
    },
  });

  it('race with a login last', async () => {
    const { experiments } = await compare({ losesUpdates: false }, [], recordingOf('login', 'pay', 'topUp'));
    const overlaps = experiments.filter(({ schedule, calls }) => schedule.kind === 'overlap' && calls.length === 2);
    const labels = new Set(
      overlaps.map(({ calls }) =>
        calls
          .map(({ operation }) => operation)
          .sort()
          .join('+'),
      ),
    );
    expect([...labels]).toEqual(['pay+pay', 'topUp+topUp', 'pay+topUp', 'login+login', 'login+pay', 'login+topUp']);
  });

  it('begin with the actions, and leave page views for later', async () => {
    const { experiments } = await compare({ losesUpdates: false }, [], recordingOf('view', 'topUp'));
    expect([...new Set(experiments.flatMap(({ calls }) => calls.map(({ operation }) => operation)))]).toEqual(['topUp', 'view']);
  });

  it.each([
    ['wallets', [expect.stringContaining('could not be compared: it changes only wallets, which the services also write')]],
    ['statistics', []],
  ])('pass only if periodic work leaves some of their data to compare: with inserts into %s', async (table, gaps) => {
    const idleChanges = [{ store: 'postgres', table, keyColumns: ['id'], before: null, after: { id: 2 } }];
    expect(await compare({ losesUpdates: false, idleChanges }, [], recordingOf('topUp'))).toMatchObject({ gaps });
  });

  it('that use up their starting state race after the others', async () => {
    const { findings } = await compare({ losesUpdates: true }, [], { ...recordingOf('upload', 'topUp'), keepGoing: false });
    expect(findings.map(({ name }) => name)).toEqual(['race:topUp+topUp:wallets']);
  });

  it('are held at a check that many other reads and writes surround', async () => {
    const others = Array.from({ length: 20 }, (_, i) => ({ ...stepOf(i % 2 === 0 ? 'read' : 'write', 0), signature: `other ${i}` }));
    const steps = others.toSpliced(10, 0, { ...stepOf('read', 0), isEmpty: true });
    const { findings } = await compare({ losesUpdates: true, lossesInRealTime: [true], steps }, [], recordingOf('topUp'));
    expect(findings.map(({ name }) => name)).toEqual(['race:topUp+topUp:wallets']);
  });

  it.each([
    ['settings', 48],
    ['wallets', 548],
  ])('wait for their own background work, and for no rare timer: with a poll of %s for %i ms', async (polled, settleMs) => {
    const read = (table: string, atMs: number): ServiceStep => {
      const names = { signature: table, idleSignature: table, reads: [`postgres ${table}`] };
      return { ...stepOf('read', 0), ...names, isBackground: true, atUs: 1000 * atMs };
    };
    const backgroundOf = ({ calls, isTwin }: Experiment) =>
      calls.length === 0 ? [read(polled, 500), read(polled, 1000)] : [read('log', 10), ...(isTwin ? [] : [read('reports', 1400)])];
    const { experiments } = await compare({ losesUpdates: false, lossesInRealTime: [false], backgroundOf }, [], recordingOf('topUp'));
    expect(experiments.find(({ schedule }) => schedule.kind === 'overlap')?.settleMs).toBe(settleMs);
  });
});

describe('the comparison on another runner', () => {
  it('finds a lost update, with evidence that is plain data', async () => {
    const { findings } = await compare({ losesUpdates: true }, []);
    expect(findings.map(({ name }) => name)).toEqual(['race:topUp+topUp:wallets']);
    const { experiment, outcome, serial } = JSON.parse(JSON.stringify(findings[0]?.evidence));
    expect(experiment.schedule.hold.aim.signature).toBe('default request: read wallets');
    expect([outcome.changes[0].after.balance, serial.outcome.changes[0].after.balance]).toEqual([10, 20]);
  });

  it('shows the column that differs, also if the row is too wide for a line', async () => {
    const { findings } = await compare({ losesUpdates: true }, []);
    expect(findings[0]?.details[1]).toBe('  wallets row 1: balance = 10 instead of 20');
  });

  it('lists nothing as not tested if the runner has all abilities', async () => {
    const { findings, notTested, experiments } = await compare({ losesUpdates: false }, ALL, { interruptions: ['kill', 'reset'] });
    expect({ findings, notTested }).toEqual({ findings: [], notTested: [] });
    expect(kindsOf(experiments)).toEqual(['overlap', 'retry', 'serial', 'together']);
  });

  it('asks for no experiment that the runner cannot carry out, and lists those cases as not tested', async () => {
    const { notTested, generalLimits, experiments } = await compare({ losesUpdates: false }, ['reset'], {
      interruptions: ['kill', 'reset'],
    });
    expect(kindsOf(experiments)).toEqual(['overlap', 'retry', 'serial']);
    expect(experiments.flatMap(({ schedule }) => (schedule.kind === 'retry' ? schedule.fault : []))).toEqual(['reset']);
    expect(notTested).toEqual([
      'topUp+topUp with requests that begin together, which this runner cannot arrange',
      'topUp with a process that is killed, which this runner cannot arrange',
    ]);
    expect(generalLimits).toEqual(['work over 1.5 s after an answer']);
  });

  it('gives no pass for `atLeastOnce` if the runner cannot repeat requests', async () => {
    const { gaps, experiments } = await compare({ losesUpdates: false }, [], { atLeastOnce: ['topUp'], comparesRedelivery: true });
    expect(gaps).toEqual(['`atLeastOnce` was not tested for topUp, because this runner cannot repeat requests']);
    expect(kindsOf(experiments)).not.toContain('redelivery');
  });

  it.each([
    ['migrations', ['first']],
    ['wallets', ['first', 'second']],
  ])('kills a process after a last write only if its start may use that data: with a start that reads %s', async (table, killed) => {
    const atStart = { ...stepOf('read', 0), signature: 'at the start', isBackground: true, reads: [`postgres ${table}`] };
    const backgroundOf = ({ schedule }: Experiment) => (schedule.kind === 'retry' ? [atStart] : []);
    const more = { operations: { first: null, second: null }, interruptions: ['kill'], reduction: 'strongest' } as const;
    const { experiments } = await compare({ losesUpdates: false, backgroundOf }, ALL, more);
    expect(experiments.flatMap(({ schedule, calls }) => (schedule.kind === 'retry' ? calls[0]?.operation : []))).toEqual(killed);
  });

  it("waits for the runner's times", async () => {
    const { experiments } = await compare({ losesUpdates: false }, ALL, { interruptions: ['kill'] });
    const waitOf = ({ schedule }: Experiment) => (schedule.kind === 'retry' ? schedule.waitMs : []);
    const holdOf = ({ schedule, calls }: Experiment) => (schedule.kind === 'overlap' && calls.length === 2 ? schedule.hold.forMs : []);
    expect(new Set(experiments.map(({ settleMs }) => settleMs))).toEqual(new Set([timing.quietMs, timing.longWaitMs]));
    expect(new Set(experiments.flatMap(waitOf))).toEqual(new Set([timing.retryMs]));
    expect(new Set(experiments.flatMap(holdOf))).toEqual(new Set([timing.slackMs + 4]));
  });

  it("reads numbers of the runner's years as times, so that a doubled expiry is no noise", async () => {
    const { findings } = await compare({ losesUpdates: false, renewsForMs: 2 * HOUR_MS }, []);
    expect(findings.map(({ name, summary }) => [name, /expires/.test(summary)])).toEqual([['race:topUp+topUp:wallets', true]]);
  });
});

describe('the comparison in real time', () => {
  it('counts how often a finding has come again', async () => {
    const { findings } = await compare({ losesUpdates: true, lossesInRealTime: [true, false, true, false] }, []);
    expect(findings.map(({ name, evidence }) => [name, evidence.repeats])).toEqual([['race:topUp+topUp:wallets', { seen: 3, tried: 5 }]]);
  });

  it('starts the processes once for a finding', async () =>
    expect(await compare({ losesUpdates: true, lossesInRealTime: [true] }, [])).toMatchObject({ findings: [{}], starts: 1 }));

  it('reports no difference that serial runs also have now and then', async () => {
    const counts = { overlap: 0, serial: 0 };
    const noteIn = (_: number, { schedule, calls, isTwin }: Experiment): string => {
      const isRare = schedule.kind === 'overlap' ? counts.overlap++ % 2 === 0 : calls.length > 1 && !isTwin && ++counts.serial % 15 === 0;
      return isRare ? 'swept' : 'kept';
    };
    expect((await compare({ losesUpdates: false, lossesInRealTime: [false], noteIn }, [])).findings).toEqual([]);
  });

  it('takes a text whose words come in any order for the same text', async () => {
    const noteIn = (_: number, { isTwin, schedule }: Experiment): string =>
      isTwin ? 'b c a' : schedule.kind === 'serial' ? 'a b c' : 'c a b';
    expect((await compare({ losesUpdates: false, lossesInRealTime: [false], noteIn }, [])).findings).toEqual([]);
  });

  it('leaves out a text in which serial runs differ from each other, and still compares the rest of its row', async () => {
    const wallet = { lossesInRealTime: [false], noteIn: (run: number): string => '#'.repeat(20 + run) };
    const { findings, notTested } = await compare({ ...wallet, losesUpdates: false }, []);
    expect(findings).toEqual([]);
    expect(notTested).toContain('races in wallets.note, where serial runs also differ from each other');
    const lost = await compare({ ...wallet, losesUpdates: true }, []);
    expect(lost.findings.map(({ summary }) => summary)).toEqual([expect.stringMatching(/balance = 10$/)]);
  });

  it('gives `only` no pass if its finding was seen and not confirmed', async () => {
    const { gaps } = await compare({ losesUpdates: false, lossesInRealTime: [true] }, [], { only: 'race:topUp+topUp:wallets' });
    expect(gaps).toEqual([expect.stringMatching(/^there is doubt about race:topUp\+topUp:wallets, which was seen once/)]);
  });

  it('lists a difference that never comes again as not tested', async () => {
    const { findings, notTested } = await compare({ losesUpdates: false, lossesInRealTime: [true] }, []);
    expect(findings).toEqual([]);
    expect(notTested).toContainEqual(
      expect.stringMatching(/^race:topUp\+topUp:wallets, which was seen once, but not in 3 further runs .*balance is 10/),
    );
  });
});
