/** Runs the survey: operations without faults, and then on past the timers that are still pending. */
import { type Subject, simulate } from '../../../../simulator/index.ts';
import { serverNodeOf } from '../../databases/lockstep/server-node.ts';
import { JobSurvey, type SurveyProgress } from '../../faults/periodic/job-survey.ts';
import { DAY_MS, NO_PERIODIC_WORK, type PeriodicWork, withoutWorkFrom } from '../../faults/periodic/periodic-work.ts';
import { type Place, placeKey, Survey } from '../../faults/survey.ts';
import type { InstanceWatcher, Production } from '../../run/production.ts';
import type { RunOfProgram } from '../../run/run-of-program.ts';
import { beginningWith } from '../../run/subject.ts';
import { takeRefusal } from '../../runtime/process/life.ts';
import { processTableOf } from '../../runtime/process/process-table.ts';
import { type PlanRequest, surveyPlan } from './operations-plan.ts';
import { earliestTickMs } from './periodic-plan.ts';

const SHORTEST_POLL_MS = 1000;
/** The survey decides whether to go on whenever it has grown by this share. */
const POLL_SHARE = 1 / 50;

export interface Surveyed extends PeriodicWork {
  /** The requests up to the end of the operations. Ordinary seeds aim at these. */
  readonly places: readonly Place[];
  /** The services that have started a child process. */
  readonly parentServices: ReadonlySet<string>;
}

function watcherOf(run: RunOfProgram, survey: Survey, jobs: JobSurvey, parents: Set<string>, nowMs: () => number): InstanceWatcher {
  return {
    started(id, life) {
      const [service, node = ''] = [run.serviceOf(id), run.servers[id - 1]];
      jobs.watch(life, service);
      processTableOf(life).listeners.push({ started: ({ isThread }) => void (isThread || parents.add(service)) });
      return {
        passes(passage) {
          if (run.isPreparing) return;
          const peer = run.peerOf(passage.route);
          survey.add({ service, node }, peer, passage, nowMs());
          jobs.add(placeKey(service, peer, passage.request), node, passage, nowMs());
        },
        carries(route, direction, data) {
          if (direction === 'received' && run.peerOf(route).startsWith('redis')) jobs.receivedFromRedis(life, data);
        },
      };
    },
  };
}

export function runSurvey(subject: Subject, currentRun: () => RunOfProgram, request: PlanRequest): Surveyed {
  const { plan, roundsMs } = surveyPlan(request);
  const [survey, jobs, parentServices] = [new Survey(), new JobSurvey(), new Set<string>()];
  let ordinary: readonly Place[] | undefined;
  let crashMs: number | null = null;
  const waitForJobs = (progress: () => SurveyProgress): void => {
    const { effects, supervisor } = currentRun().production as Production;
    const { exits } = supervisor;
    const poll = (): void => {
      const { nowMs } = progress();
      if (supervisor.exits > exits) crashMs ??= Math.ceil(nowMs);
      if (!jobs.goesOn(progress())) return effects.controls.stop();
      for (const { life } of effects.running.values()) serverNodeOf(life)?.skipLongIdleTimes();
      effects.controls.after(1000 * Math.max(SHORTEST_POLL_MS, POLL_SHARE * nowMs), poll);
    };
    effects.controls.after(0, poll);
  };
  const surveying: Subject = {
    ...beginningWith(subject, ({ world }) =>
      currentRun().production?.watchInstances(watcherOf(currentRun(), survey, jobs, parentServices, () => world.now / 1000)),
    ),
    healed(world) {
      ordinary = survey.places(roundsMs);
      waitForJobs(() => ({ nowMs: world.now / 1000, steps: world.steps }));
      return 2000 * DAY_MS;
    },
  };
  const { timeUs, steps } = simulate(surveying, plan);
  const all = survey.places(roundsMs);
  if (ordinary === undefined) return { ...NO_PERIODIC_WORK, places: all, parentServices };
  const keys = new Set(ordinary.map(({ key }) => key));
  const work = { ...jobs.result({ nowMs: timeUs / 1000, steps }, all, keys, earliestTickMs(request)), crashMs };
  // A nightly backup that starts another program must not keep the rest of the service from being tested.
  const refused = takeRefusal();
  return {
    ...(refused === null ? work : withoutWorkFrom(work, Math.round(timeUs / 1000), refused.message)),
    places: ordinary,
    parentServices,
  };
}
