import { expect, it } from 'vitest';
import type { Experiment, ExperimentReply, ExperimentRequest, RecordedOperations } from '../../experiments/index.ts';
import { Comparison } from '../search/comparison.ts';
import { type Handler, ModelRunner } from '../testing.ts';

/** What holds once the search has ended. */
interface Conditions {
  refuses?(experiment: Experiment): boolean;
  failsToReplay?(experiment: Experiment): boolean;
  readonly obstacle?: string;
  readonly hasNoRace?: boolean;
  readonly updatesRowWithoutKey?: boolean;
  /** A second lost update, which no patch ends. `always` holds in the search too. */
  readonly losesPoints?: 'always' | 'later';
  /** The loser of the first race gets status 500 and changes nothing, in the search too. */
  readonly loserFails?: boolean;
}

const hasRemedy = ({ patch }: Experiment): boolean => patch?.kind === 'statements' && patch.lockedReads.length + patch.sections.length > 0;

const recorded: RecordedOperations = {
  operations: [{ name: 'spend', request: '', isRefusal: false, mustChangeData: true }],
  ambientEffects: [],
  isForwardOnly: false,
  notTested: [],
  end: { before: null, without: [] },
  startsOf: () => [],
};

/** Has a lost update, which any patch ends by a row lock. */
class PatchedRunner extends ModelRunner {
  conditions: Conditions = {};

  override carryOut(request: ExperimentRequest): ExperimentReply {
    const { experiment } = request;
    const { refuses, failsToReplay, hasNoRace, updatesRowWithoutKey, losesPoints, loserFails } = this.conditions;
    const spend: Handler = function* () {
      if (refuses?.(experiment)) return 'refused';
      const points = losesPoints ? yield ['SELECT', 'points', 1] : 0;
      yield ['BEGIN'];
      if (hasRemedy(experiment) || hasNoRace) yield ['LOCK', 'purses', 1];
      const amount = (yield ['SELECT', 'purses', 1]) - 3;
      if ((yield loserFails ? ['ADD', 'purses', 1, -3] : ['SET', 'purses', 1, amount]) !== amount) return 'fails';
      if (losesPoints) yield ['SET', 'points', 1, points + 5];
      return yield ['COMMIT'];
    };
    this.requests.push(request);
    const reply = new ModelRunner({ spend }).carryOut(request);
    if (reply.outcome === null) return reply;
    const steps = reply.outcome.steps.map((step) => ({ ...step, rowCount: 1, sql: JSON.stringify([step.text, []]) }));
    const replayFailures = experiment.start?.before === null && failsToReplay?.(experiment) ? { refund: 'it got status 500' } : {};
    const online = { store: 'postgres', table: 'online', keyColumns: [], before: null, after: null } as const;
    const update = updatesRowWithoutKey
      ? [
          { ...online, before: { at: 1 } },
          { ...online, after: { at: 2 } },
        ]
      : [];
    const changes = [...reply.outcome.changes, ...update];
    const patchReport = { isApplied: true, obstacle: (hasRemedy(experiment) && this.conditions.obstacle) || null };
    return { ...reply, outcome: { ...reply.outcome, steps, changes, replayFailures, patchReport } };
  }
}

async function tryRowLock(conditions: Conditions) {
  const runner = new PatchedRunner({});
  Object.assign(runner, { abilities: [...runner.abilities, 'slow-rows'] });
  const program = {
    operations: { spend: null },
    recorded,
    atLeastOnce: [],
    compare: true,
    comparesRedelivery: false,
    ignore: [],
    accept: {},
  };
  const comparison = new Comparison(program, runner, { interruptions: [], keepGoing: true });
  if (conditions.losesPoints === 'always') runner.conditions = conditions;
  await runner.run(comparison.run());
  runner.conditions = conditions;
  runner.requests.length = 0;
  await comparison.tryRemedies(() => true);
  const finding = comparison.result.findings.find(({ name }) => !name.includes(':points'));
  const { status, result } = finding?.remedies?.find(({ kind }) => kind === 'row-lock') ?? {};
  return {
    text: `${status}: ${result}`,
    experiments: runner.requests.length,
    patches: new Set(runner.requests.flatMap(({ experiment }) => experiment.patch ?? [])).size,
  };
}

it('a remedy that works needs only one start and few experiments', async () => {
  expect(await tryRowLock({})).toEqual({ text: expect.stringMatching(/^works: .*no wrong data\.$/), patches: 1, experiments: 9 });
});

it.each<[string, Conditions, RegExp]>([
  ['the race no longer shows', { hasNoRace: true }, /^not-tried: The race did not show/],
  ['only another race shows', { hasNoRace: true, losesPoints: 'later' }, /^not-tried: The race did not show/],
  ['an update of a row without a key is no change', { updatesRowWithoutKey: true }, /^works/],
  ['the database refuses the remedy', { obstacle: 'the database has refused it' }, /^fails/],
  ['an isolation level comes too late', { obstacle: 'the database has refused SET TRANSACTION ISOLATION LEVEL' }, /^not-tried/],
  ['the same order keeps other damage', { losesPoints: 'always' }, /^works: .*not enough alone: .* points/],
  ['an error becomes wrong data', { losesPoints: 'always', loserFails: true }, /^fails: .*same order leaves wrong data in points/],
  ['a code has expired before the control run', { refuses: () => true }, /^not-tried: .*expired/],
  ['a code has expired after the control run', { refuses: ({ patch }) => patch !== undefined }, /^not-tried: .*expired/],
  ['the remedy changes a serial run', { refuses: hasRemedy }, /^fails: It changes the answers/],
  ['the remedy breaks a later request', { failsToReplay: hasRemedy }, /^fails: It breaks the recorded request refund/],
  ['a later request fails anyway', { failsToReplay: () => true }, /^works: .*not tried with 1 recorded request/],
])('a trial reports that %s', async (_, conditions, expected) => {
  expect((await tryRowLock(conditions)).text).toMatch(expected);
});
