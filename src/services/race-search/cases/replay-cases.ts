/** What the search provides to the faults that replay the whole recording. */
import type { Experiment, OperationCall, ReplayedRequest } from '../../experiments/index.ts';
import { type Replays, referenceOf } from '../../faults/index.ts';
import { compareReplays } from '../judge/replays.ts';
import { Excuses } from '../terms/excuse-table.ts';
import type { CaseContext } from './context.ts';

/** `quick` tries single changes only to explain a difference. `named` looks for the finding of `only`, so it skips no replay. */
export type ReplayExtent = 'quick' | 'all' | 'named';

export function replaysOf({ survey, outcomes, instances, attempt, isOver }: CaseContext, extent: ReplayExtent): Replays {
  const { knowledge, timing, profiles, starts } = survey;
  const requests = starts.recorded?.whole?.requests ?? [];
  const callOf = ({ name, role, extra }: ReplayedRequest, i: number): OperationCall => ({
    operation: name,
    id: i + 1,
    variant: 0,
    instance: 0,
    replays: extra === undefined ? 'next' : 'extra',
    ...(role === 'view' && { isView: true }),
    settleMs: profiles.get(name)?.settleMs ?? timing.quietMs,
  });
  const schedule = { kind: 'serial', turns: [] } as const;
  const experiment: Experiment = { prefix: [], calls: requests.map(callOf), schedule, settleMs: timing.quietMs, probes: [] };
  const compare: Replays['compare'] = (trial, reference, scope = {}) => compareReplays(knowledge, [trial, reference], scope, new Excuses());
  // Differences in requests to the same route count as the same difference.
  const routeOf = (place: string): string => requests.find(({ name }) => name === place)?.kind ?? place;
  const explained = new Set<string>();
  return {
    requests,
    experiment,
    isQuick: extent === 'quick',
    hasTwoFronts: instances > 1,
    needsOneInstance: false,
    compare,
    *attempt(replay, scopeOf) {
      if (isOver()) return;
      const [trial, usual] = [{ experiment: replay, outcome: yield* outcomes.of(replay) }, referenceOf(replay)];
      const reference = { experiment: usual, outcome: yield* outcomes.of(usual) };
      const places = (yield* compare(trial, reference, scopeOf?.(trial, reference)))?.places.map(routeOf) ?? [];
      if (extent !== 'named' && places.length > 0 && places.every((place) => explained.has(place))) return;
      for (const place of places) explained.add(place);
      yield* attempt(replay);
    },
  };
}
