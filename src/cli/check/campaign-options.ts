/** The options of a campaign. They determine whether a new campaign starts or an existing one continues. */
import { join } from 'node:path';
import type { System } from '../../clusters/adapters/index.ts';
import { CampaignState, campaignId, checkFits, checksFor, refuseOther, sameModule, survivable } from '../../clusters/suites/index.ts';
import type { Scenario } from '../../verdicts/scenario/index.ts';
import { workloadNamed } from '../../verdicts/workloads/index.ts';
import { Arguments, usageError } from '../shell/arguments.ts';
import { parseTime } from '../shell/duration.ts';
import { isModule } from '../shell/user-module.ts';
import type { Option } from '../shell/verb.ts';
import { scenarioOf } from './check-system.ts';
import { nemesisOf } from './own-network.ts';

export const campaignOptions: readonly Option[] = [
  {
    name: 'runs',
    kind: 'integer',
    value: 'N',
    min: 1,
    max: 1_000_000,
    summary: 'run a campaign of N runs, each with its own seed; the faults are random, or those of --scenario',
  },
  {
    name: 'parallel',
    kind: 'integer',
    value: 'K',
    min: 1,
    max: 64,
    summary: 'number of runs at the same time; default: 1',
  },
  {
    name: 'campaign',
    kind: 'text',
    value: 'DIR',
    summary: 'folder of the campaign; a stopped campaign continues; default: a new folder in .lightcone/campaigns',
  },
  {
    name: 'shrink',
    kind: 'text',
    value: 'M/N',
    summary: 'accept a shorter fault schedule if it fails in M of N runs; `no`: do not shrink; default: 2/3',
  },
  { name: 'shrink-time', kind: 'text', value: 'TIME', summary: 'total time for shrinking; default: 10m' },
  {
    name: 'queue',
    kind: 'text',
    value: 'URL',
    excludes: ['parallel', 'links'],
    summary: 'let workers do the runs, e.g. nats://host:4222; see `lightcone help worker`',
  },
];

/** Options of a single run. A campaign that continues already has them. */
const ofRun = ['scenario', 'time', 'nodes', 'clients', 'rate', 'workload', 'budget', 'links'] as const;
/** Options that only campaigns have. */
const ofCampaign = ['parallel', 'shrink', 'shrink-time', 'queue'] as const;
const DEFAULT_SHRINK = { wanted: 2, tries: 3 };
const DEFAULT_SHRINK_MS = 10 * 60_000;
const MOST_TRIES = 100;

/** Throws LC_USAGE if campaign options are given without a campaign. */
export function isCampaign(args: Arguments): boolean {
  if (args.has('runs') || args.has('campaign')) return true;
  for (const option of ofCampaign) if (args.has(option)) throw usageError(`--${option} is for campaigns: say --runs N too`);
  return false;
}

export interface ShrinkChoice {
  readonly wanted: number;
  readonly tries: number;
  readonly withinMs: number;
}

/** null if failing schedules are not to be shrunk. */
export function shrinkChoice(args: Arguments): ShrinkChoice | null {
  const given = args.text('shrink');
  const time = args.text('shrink-time');
  const withinMs = time === undefined ? DEFAULT_SHRINK_MS : parseTime('shrink-time', time);
  if (given === 'no') return null;
  if (given === undefined) return { ...DEFAULT_SHRINK, withinMs };
  const [, m, n] = /^(\d{1,3})\/(\d{1,3})$/.exec(given) ?? [];
  const [wanted, tries] = [Number(m), Number(n)];
  if (!(wanted >= 1 && wanted <= tries && tries <= MOST_TRIES))
    throw usageError(`--shrink takes M/N such as 2/3 (M of N runs must fail), or no, not ${JSON.stringify(given)}`, { given });
  return { wanted, tries, withinMs };
}

function given(args: Arguments): { readonly [name: string]: string } {
  return Object.fromEntries(ofRun.flatMap((name) => (args.has(name) ? [[name, args.text(name) as string]] : [])));
}

/** Starts the campaign, or continues the existing one. Throws LC_USAGE if the folder holds a different campaign. */
export async function campaignState(name: string, system: System, args: Arguments, date: Date): Promise<CampaignState> {
  const named = isModule(name) ? sameModule(name) : name;
  const folder = args.text('campaign');
  const options = given(args);
  if (folder !== undefined && CampaignState.isIn(folder)) {
    const state = CampaignState.open(folder);
    const { seed, runs } = { seed: args.integer('seed'), runs: args.integer('runs') };
    refuseOther(
      state.plan,
      { system: named, options, ...(seed === undefined ? {} : { seed }), ...(runs === undefined ? {} : { runs }) },
      folder,
    );
    if (options.scenario !== undefined) await refuseChangedScenario(state, system, folder);
    if (runs !== undefined) state.extendTo(runs);
    return state;
  }
  const runs = args.integer('runs');
  if (runs === undefined) throw usageError(`there is no campaign in ${folder}: --runs N begins one`, { folder });
  const seed = args.integer('seed') ?? 1;
  const id = campaignId(named, date);
  const base = await scenarioOf(system, args, seed);
  // Before anything is written down: no run of it could do better.
  checkFits(system, base);
  checksFor(base, workloadNamed(base.workload.kind, system.workloads), system);
  // A scenario that is named keeps its faults: only seeds differ. Otherwise each run draws its own.
  const { lacks = [] } = nemesisOf(args).nemesis ?? {};
  const can = system.capabilities.faults.filter((kind) => !lacks.includes(kind));
  const draws = options.scenario === undefined ? survivable.filter((kind) => can.includes(kind)) : null;
  const plan = { campaign: 1 as const, id, system: named, runs, seed, options, base, draws };
  return CampaignState.begin(folder ?? join('.lightcone', 'campaigns', id), plan);
}

/** Refuses to continue if the scenario has changed, because the runs would no longer be comparable. */
async function refuseChangedScenario({ plan }: CampaignState, system: System, folder: string): Promise<void> {
  const args = new Arguments([], new Map(Object.entries(plan.options).map(([option, value]) => [option, [value]])));
  const now: Scenario = await scenarioOf(system, args, plan.seed);
  const behaviour = ({ about: _about, ...rest }: Scenario): string => JSON.stringify(rest);
  if (behaviour(now) !== behaviour(plan.base))
    throw usageError(`the scenario ${plan.options.scenario} was changed since the campaign in ${folder} began: choose another folder`, {
      folder,
    });
}
