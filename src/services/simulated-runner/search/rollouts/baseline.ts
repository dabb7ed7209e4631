/** Learns what each release does alone, from undisturbed runs. Call its methods within a turn. */
import { groupBy, Random } from '../../../../base/core/index.ts';
import type { Plan } from '../../../../simulator/index.ts';
import type { Subjects } from '../../run/operations/subject.ts';
import type { UpgradedProgram } from '../../run/releases/release.ts';
import { type Behaviour, commonExpectations, type Expectations, expectationsOfScript } from '../../run/rollout/oracle/behaviour.ts';
import { releasesOf } from '../../run/rollout/releases.ts';
import type { Release, RolloutSettings } from '../../run/rollout/settings.ts';
import { settingsOf } from '../../run/settings.ts';
import { surviving } from '../../run/violations.ts';
import { linksUpTo, SLOWEST_LINK_US } from '../plans/operations-plan.ts';
import {
  checkRepeatable,
  describeBrokenOperation,
  describeOtherSchema,
  describeSwallowedErrors,
  NAME_MIGRATIONS,
} from './migration-checks.ts';
import { type Observed, observe } from './observed-run.ts';
import { type InstanceGroups, plainSlots, planTimeline, type TimelineRequest, type Timing } from './rollout-plan.ts';
import { scriptWaves, surveyWaves } from './workloads.ts';

type Request = Pick<TimelineRequest, 'waves' | 'slots' | 'rollout' | 'pauseMs'>;

const RELEASES = ['old', 'new'] as const;
const SURVEY_SETTLE_MS = 5000;
/** Outlasts a job of each minute. */
const SETTLE_MS = 65_000;
/** The two runs of a script differ in their pace, so that nothing is expected that depends on it. */
const PAUSES_MS = { old: 0, new: 300 };

/** Plain data, which other threads get by a structured clone. */
export interface Baseline {
  /** The operations that succeed on each release, and on both. */
  readonly operations: { readonly [release in Release]: readonly string[] };
  readonly common: readonly string[];
  readonly groups: InstanceGroups;
  readonly timing: Timing;
  readonly spreadsRequests: boolean;
  readonly expectations: Expectations;
  /** The effects that also happen without operations. */
  readonly idleEffects: ReadonlySet<string>;
  /** Why rollouts without findings are no pass, the limits of a pass, and what the migrations have left out. */
  readonly gaps: readonly string[];
  readonly notTested: readonly string[];
  readonly notes: readonly string[];
  /** By script. It is filled as seeds need them. */
  readonly scripts: Map<number, Expectations>;
}

function timingOf(surveys: readonly Observed[], rollouts: readonly Observed[]): Timing {
  const longest = (times: readonly (readonly [name: string, ms: number])[]): ReadonlyMap<string, number> =>
    new Map([...groupBy(times, ([name]) => name)].map(([name, own]) => [name, Math.max(...own.map(([, ms]) => ms))]));
  const results = surveys.flatMap(({ log }) => log.operations.map(({ result }) => result));
  return {
    operationsMs: longest(results.map(({ name, startMs, endMs }) => [name, endMs - startMs])),
    stepsMs: longest(rollouts.flatMap(({ stepsMs }) => [...stepsMs])),
  };
}

export class BaselineRuns {
  readonly #program: UpgradedProgram;
  readonly #subjects: Subjects;
  readonly #basePlan: (release: Release) => Plan;

  /** `basePlan` returns an ordinary plan without faults, with the time that the release needs to start. */
  constructor(program: UpgradedProgram, subjects: Subjects, basePlan: (release: Release) => Plan) {
    this.#program = program;
    this.#subjects = subjects;
    this.#basePlan = basePlan;
  }

  /** Throws LC_USAGE if a step of `setup` is no migration. */
  learn(): Baseline {
    const names = Object.keys(this.#program.operations);
    const [old, current] = RELEASES.map((release) => this.#survey(release, names, false)) as [Observed, Observed];
    const succeeding = ({ behaviour }: Observed): readonly string[] => names.filter((name) => Object.hasOwn(behaviour.answers, name));
    const operations = { old: succeeding(old), new: succeeding(current) };
    const spreadsRequests = this.#canSpread('old', names, old) && this.#canSpread('new', names, current);
    const groups = this.#groupInstances(current.jobs);
    const [redeployed, upgraded] = [this.#runIdle('new', groups), this.#runIdle('old', groups)];
    const { gaps, notTested } = this.#checkMigrations(upgraded, redeployed);
    return {
      operations,
      common: operations.old.filter((name) => operations.new.includes(name)),
      groups,
      timing: timingOf([old, current], [redeployed, upgraded]),
      spreadsRequests,
      expectations: commonExpectations(old.behaviour, current.behaviour),
      idleEffects: new Set([redeployed, upgraded].flatMap(({ behaviour }) => Object.keys(behaviour.effects))),
      gaps: [
        ...describeBrokenOperation('old', old.log, operations.new),
        ...describeBrokenOperation('new', current.log, operations.old),
        ...gaps,
      ],
      notTested,
      notes: [...upgraded.log.migrationNotes],
      scripts: new Map(),
    };
  }

  expectationsOfScript({ scripts, common, groups, timing, spreadsRequests, ...baseline }: Baseline, script: number): Expectations {
    const known = scripts.get(script);
    if (known !== undefined) return known;
    const waves = scriptWaves(common, script);
    const [old, current] = RELEASES.map((release) => {
      const rollout = { from: release, to: release, script, spreadsRequests };
      const plan = this.#plan({ waves, slots: plainSlots(groups), rollout, pauseMs: PAUSES_MS[release] }, timing);
      return this.#observe(plan, SETTLE_MS).behaviour;
    }) as [Behaviour, Behaviour];
    const own = expectationsOfScript(old, current, waves.flat().length, baseline.idleEffects);
    // What the survey has not seen, such as a payload, holds as the script has seen it.
    const both = commonExpectations(own, baseline.expectations);
    const expectations = { ...own, ...both, payloads: { ...own.payloads, ...both.payloads } };
    scripts.set(script, expectations);
    return expectations;
  }

  #plan(request: Request, timing: Timing = { operationsMs: new Map(), stepsMs: new Map() }): Plan {
    const links = linksUpTo(SLOWEST_LINK_US);
    const base = { ...this.#basePlan(request.rollout.from), links, clientLinks: links };
    return surviving(planTimeline({ ...request, base, timing, random: new Random(0, 'baseline') }));
  }

  #observe(plan: Plan, settleMs: number, readsColumns = false): Observed {
    return observe(this.#program, this.#subjects, plan, { settleMs, readsColumns });
  }

  #survey(release: Release, names: readonly string[], spreadsRequests: boolean): Observed {
    const rollout: RolloutSettings = { from: release, to: release, spreadsRequests };
    return this.#observe(this.#plan({ waves: surveyWaves(names), slots: [], rollout, pauseMs: 0 }), SURVEY_SETTLE_MS);
  }

  /** An operation may count on one instance for all its requests, as when the service keeps sessions in memory. */
  #canSpread(release: Release, names: readonly string[], pinned: Observed): boolean {
    if (this.#subjects.currentRun().frontUrls.length < 2 || pinned.log.operations.every(({ requests }) => requests < 2)) return false;
    const { behaviour, violations } = this.#survey(release, names, true);
    return violations === 0 && behaviour.succeeded.join() === pinned.behaviour.succeeded.join();
  }

  #groupInstances(jobs: readonly string[]): InstanceGroups {
    const run = this.#subjects.currentRun();
    const { newServices = [] } = this.#program.previous ?? {};
    const nameOf = (id: number): string => run.servers[id - 1] as string;
    const order = RELEASES.map((release) => settingsOf(this.#basePlan(release)).serviceOrder).findLast(Boolean);
    const ids = run.instanceIds.toSorted((a, b) => (order?.indexOf(run.serviceOf(a)) ?? 0) - (order?.indexOf(run.serviceOf(b)) ?? 0));
    const leading = [
      ...new Set([...ids.filter((id) => jobs.includes(nameOf(id))), ...ids.filter((id) => newServices.includes(run.serviceOf(id)))]),
    ];
    const services = groupBy(
      ids.filter((id) => !leading.includes(id)),
      (id) => run.serviceOf(id),
    );
    return { leading: leading.map(nameOf), services: [...services.values()].map((own) => own.map(nameOf)), isOrdered: order !== undefined };
  }

  /** The new release replaces `from`, without any operation. */
  #runIdle(from: Release, groups: InstanceGroups): Observed {
    const rollout: RolloutSettings = { from, to: 'new', repeatsMigrations: from === 'new' };
    return this.#observe(this.#plan({ waves: [], slots: plainSlots(groups), rollout }), from === 'new' ? SETTLE_MS : 0, true);
  }

  /** `upgraded` and `redeployed` are runs without operations, which end with the new release. */
  #checkMigrations(upgraded: Observed, redeployed: Observed): Pick<Baseline, 'gaps' | 'notTested'> {
    checkRepeatable(redeployed.log);
    const { steps = [], isUncertain = false } = releasesOf(this.#program)?.upgrade ?? {};
    const other = upgraded.columns && redeployed.columns && describeOtherSchema(upgraded.columns, redeployed.columns);
    // New SQL files have certainly run, and what `migrate` names may leave a column for a later release on purpose.
    const isGap = this.#program.migrateSteps === undefined && (isUncertain || steps.some(({ kind }) => kind !== 'sql'));
    const gaps = other && isGap ? [`the migrations do not lead to ${other}; ${NAME_MIGRATIONS}`] : [];
    return { gaps: [...describeSwallowedErrors(upgraded.log), ...gaps], notTested: other && !isGap ? [other] : [] };
  }
}
