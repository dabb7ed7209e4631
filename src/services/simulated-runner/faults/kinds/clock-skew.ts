/** The wall clock of an instance or a database steps, is wrong for a while, and steps back. Timers and monotonic clocks run on. */
import type { NodeId, Random } from '../../../../base/core/index.ts';
import type { EffectContext } from '../effect-context.ts';
import type { EffectDefinition, FaultKindDefinition, FaultTargets, ScheduleDraft, Theme } from '../fault-kind.ts';
import { asFault, durationOf, type Incident } from '../incident.ts';
import type { Place } from '../survey.ts';
import { always, instances, isAfterOpening } from './conditions.ts';

const SKEW = 'clock-skew';
const SKEW_OF_PEER = 'peer-clock-skew';
/** From what NTP leaves, past the 128 ms at which ntpd steps, to a daemon that has failed. Kerberos allows five minutes. */
const SIZES_MS = [20, 250, 1000, 5000, 5000, 30_000, 30_000, 120_000];
const DURATIONS_MS = [300, 3000, 15_000, 40_000];

const clocked = ({ services, databases }: FaultTargets): readonly string[] => [...services, ...databases];
const drawOffsetMs = (random: Random): number => random.pick([1, -1]) * random.pick(SIZES_MS);

/** Some nodes have a wrong clock from before the first round until after the last. */
function drawDisagreement(draft: ScheduleDraft, turn: number): void {
  const { random, roundsMs, targets } = draft;
  const nodes = clocked(targets);
  const atMs = Math.max(1, (roundsMs[0] as number) - 1);
  const forMs = (roundsMs.at(-1) as number) - atMs + random.pick(DURATIONS_MS);
  const first = nodes[(turn >> 1) % nodes.length] as string;
  // The first node goes through both directions with a size that matters.
  const byMs = (turn % 2 === 0 ? 1 : -1) * random.pick(SIZES_MS.filter((ms) => ms >= 5000));
  draft.add(asFault({ fault: 'action', name: SKEW, node: first, options: { byMs }, atMs, forMs }));
  for (const node of nodes.filter((other) => other !== first && random.below(3) === 0))
    draft.add(asFault({ fault: 'action', name: SKEW, node, options: { byMs: drawOffsetMs(random) }, atMs, forMs }));
}

/** The clock of the sender or of its database steps at a request. */
function aimStep(draft: ScheduleDraft, { node, peer, request, delayMs }: Place): void {
  const { random, roundsMs, targets } = draft;
  const name = targets.databases.includes(peer) && random.below(2) === 0 ? SKEW_OF_PEER : SKEW;
  const moment = request.kind === 'commit' ? 'before' : random.pick(['after', 'after', 'before'] as const);
  const options = { moment, peer, request: request.kind, statement: request.statement, byMs: drawOffsetMs(random) };
  const atMs = random.pick(roundsMs.slice(0, Math.ceil(roundsMs.length / 2)));
  draft.add(asFault({ fault: 'action', name, node, options, atMs, forMs: delayMs + random.pick(DURATIONS_MS) }));
}

/** Seeds take turns between clocks that disagree, and steps at two requests. The places come with commits and locks first. */
function drawSkews(draft: ScheduleDraft, turn: number): void {
  const places = draft.places.filter((place) => !place.isOfStart && isAfterOpening(place));
  if (places.length === 0) drawDisagreement(draft, turn);
  else if (turn % 2 === 0) drawDisagreement(draft, turn >> 1);
  else for (const number of [turn - 1, turn]) aimStep(draft, places[number % places.length] as Place);
}

const skews: Theme = { share: 3, aimed: 0, draw: drawSkews };

function skewClock(context: EffectContext, incident: Incident, id: NodeId): string {
  const [node, byMs] = [context.nameOf(id), incident.options?.byMs ?? 0];
  const correct = context.run.clocks.skew(node, byMs);
  context.last(incident, incident.forMs, () => {
    correct(context.controls.nowUs / 1000);
    context.controls.report(id, `the clock of ${node} steps ${byMs < 0 ? 'forward' : 'back'} to the right time`);
  });
  return `the clock of ${node} is ${Math.abs(byMs)} ms ${byMs < 0 ? 'behind' : 'ahead'}${durationOf(incident)}`;
}

const ofNode: EffectDefinition = {
  words: 'the clock of {node} is {skew}',
  nodes: clocked,
  resolveInScenario(action, targets, refuse) {
    const { node, options: { byMs } = {} } = action;
    if (!clocked(targets).includes(node))
      return refuse(`${SKEW} cannot be done to ${JSON.stringify(node)}, only to: ${clocked(targets).join(', ')}`);
    if (!Number.isSafeInteger(byMs))
      return refuse(`${SKEW} needs \`options.byMs\`, whole milliseconds that are negative for a clock that is behind, not ${byMs}`);
    return [{ ...action, options: { byMs: byMs as number } }];
  },
  begin: (context, incident, { id }) => skewClock(context, incident, id),
};

const ofPeer: EffectDefinition = {
  ...ofNode,
  hitsPeer: true,
  isOnlyAimed: true,
  nodes: instances,
  resolveInScenario: (_action, _targets, refuse) => refuse(`${SKEW_OF_PEER} is only aimed at requests: use ${SKEW}`),
  begin: (context, incident, { route }) => (route === undefined ? null : skewClock(context, incident, route.peer)),
};

export const clockSkew: FaultKindDefinition = {
  isPossible: always,
  theme: skews,
  draw: (random, targets) => ({
    action: { fault: 'action', name: SKEW, node: random.pick(clocked(targets)), options: { byMs: drawOffsetMs(random) } },
    forMs: random.pick(DURATIONS_MS),
  }),
  effects: { [SKEW]: ofNode, [SKEW_OF_PEER]: ofPeer },
};
