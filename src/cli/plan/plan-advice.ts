/** The section "What to change" of `lightcone plan`. */
import {
  type Answer,
  type Clash,
  changedSettings,
  hasFixedLeader,
  judgeNeeds,
  leaderPlaces,
  losingWrites,
  mayLoseWrites,
  type Placement,
  type Plan,
  type PlannedNode,
  writeAvailability,
} from '../../production/plan/index.ts';
import type { Section } from '../shell/sections.ts';
import { msText, upText } from './plan-figures.ts';

const SHOWN = 2;

const shownOf = ({ better, tradeoff }: Answer['placement']): Placement[] => [
  ...better.slice(0, SHOWN),
  ...(tradeoff === undefined ? [] : [tradeoff]),
];

/** Whether these nodes of one region are in the zones that a plan without zones gives them. */
const hasUsualZones = (nodes: readonly PlannedNode[]): boolean => nodes.every(({ zone }, i) => zone === 'abc'[i % 3]);

/** Nodes that are added, or replace others. `all`: the nodes after the change. */
function nodeStep(added: readonly PlannedNode[], gone: readonly PlannedNode[], all: readonly PlannedNode[]): string[] {
  const places = [...new Set(added.map((node) => node.region))]
    .map((region) => {
      const zones = added.filter((node) => node.region === region).map(({ zone }) => zone);
      const where = hasUsualZones(all.filter((node) => node.region === region)) ? region : `${region} (zone ${zones.join(', zone ')})`;
      return zones.length === 1 ? where : `${zones.length} nodes in ${where}`;
    })
    .join(', ');
  const withData = gone.some(({ witness }) => witness) ? ', with data,' : '';
  if (added.length === 0) return gone.length === 0 ? [] : [`remove ${gone.map((node) => node.name).join(', ')}`];
  if (gone.length > 0) return [`put ${places}${withData} in place of ${gone.map((node) => node.name).join(', ')}`];
  return [`add ${added.length === 1 ? 'a node in ' : ''}${places}`];
}

function leaderStep(changed: Plan, { plan, leader }: Answer): string[] {
  if (changed.leader === null) return plan.leader === null ? [] : ['remove `leader`'];
  const node = changed.nodes.find(({ name }) => name === changed.leader);
  // The reader does not know the name that the planner gave to a new node.
  if (node !== undefined && !plan.nodes.some(({ name }) => name === node.name)) return [`lead from a new node in ${node.region}`];
  const isNew = changed.leader !== plan.leader && (plan.leader === null || changed.leader !== leader);
  // A plan with manual fail-over need not name its primary. With automatic fail-over, the fastest node would then lead.
  const mustBeNamed =
    hasFixedLeader(plan) && !hasFixedLeader(changed) && leaderPlaces({ ...changed, leader: null })[0].leader.name !== changed.leader;
  return isNew || mustBeNamed ? [`lead from ${changed.leader}`] : [];
}

/** Everything that differs from the plan, so that a reader who follows these steps gets the placement. */
function stepsTo({ plan: changed, moved }: Placement, answer: Answer): string[] {
  const { plan } = answer;
  const isIn = (nodes: readonly PlannedNode[]) => (node: PlannedNode) => nodes.some(({ name }) => name === node.name);
  const added = moved.filter((node) => !isIn(plan.nodes)(node));
  const gone = plan.nodes.filter((node) => !isIn(changed.nodes)(node));
  const { quorum } = changed;
  const isNewQuorum = quorum !== null && (quorum.reads !== plan.quorum?.reads || quorum.writes !== plan.quorum.writes);
  const settings = changedSettings(plan, changed).map((setting) => `\`${setting}\``);
  const move = ({ name, region, zone }: PlannedNode): string =>
    plan.nodes.some((node) => node.name === name && node.region === region)
      ? `move ${name} to another zone (${zone})`
      : `move ${name} to ${region} (zone ${zone})`;
  return [
    ...nodeStep(added, gone, changed.nodes),
    ...moved.filter(isIn(plan.nodes)).map(move),
    ...(settings.length === 0 ? [] : [`set ${settings.join(' and ')}`]),
    ...(isNewQuorum ? [`set the quorum to ${quorum.reads} for reads and ${quorum.writes} for writes`] : []),
    ...(quorum === null && plan.quorum !== null ? ['remove `quorum`'] : []),
    ...leaderStep(changed, answer),
  ];
}

function changeText(placement: Placement, answer: Answer): string {
  const steps = stepsTo(placement, answer).join(', and ');
  const [before, after] = [answer.latency.meanWriteMs, placement.meanWriteMs].map(msText);
  const time = `a write ${before === after ? 'still takes' : 'takes'} ${after} ms on average${before === after ? '' : `, not ${before} ms`}`;
  const met = placement.needs.filter((one) => one.met && answer.needs.some(({ need, met: now }) => need === one.need && !now));
  const [upNow, upThen] = [answer.outages.writes.unavailable, 1 - writeAvailability(placement.plan) / 100].map(upText);
  const list = (label: string, items: readonly string[]): string[] => (items.length === 0 ? [] : [`${label}: ${items.join('; ')}.`]);
  const wanted = (needs: Placement['needs']): string[] => needs.map((need) => need.wanted);
  return [
    `${steps.charAt(0).toUpperCase()}${steps.slice(1)}: ${time}.`,
    ...list(`It then meets ${met.length === 1 ? 'this need' : 'these needs'} too`, wanted(met)),
    ...list('Still not met', wanted(placement.needs.filter((one) => !one.met))),
    ...(upNow === upThen ? [] : [`Writes succeed ${upThen} of the time, not ${upNow}.`]),
    ...list('The price', placement.price ?? []),
  ].join(' ');
}

function nearestText({ need, nearest }: Clash, plan: Plan): string {
  const places = nearest.plan.nodes.map((node) => node.region).join(', ');
  const settings = changedSettings(plan, nearest.plan).map((setting) => `, \`${setting}\``);
  return `Nearest found: ${places}${settings.join('')}, where ${nearest.needs.find((one) => one.need === need.need)?.is}.`;
}

/** Needs that nothing meets, with the scope of that statement. */
function clashLines({ plan, placement: { clashes, unresolved = [], regions = [] } }: Answer): string[] {
  const line = (alone: string, together: string) => (clash: Clash) =>
    `${clash.other === null ? `${alone}: ${clash.need.wanted}` : `${together}: ${clash.need.wanted}; ${clash.other.wanted}`}. ${nearestText(clash, plan)}`;
  const scope = `up to ${plan.nodes.length + 2} nodes in ${regions.join(', ')}`;
  return [
    ...clashes.map(line('No placement in these regions does this', 'These needs exclude each other here')),
    ...(clashes.length === 0 ? [] : [`That holds for all settings and ${scope}. Other regions or another protocol may do more.`]),
    ...unresolved.map(line('Nothing that was tried does this', 'Nothing that was tried meets both')),
    ...(unresolved.length === 0 ? [] : [`There are too many ways to run ${scope} to try them all, so a larger change may do it.`]),
  ];
}

/** Needs that are not met, and that neither the advice shown nor a clash mentions. */
function otherNeeds({ needs, placement }: Answer): string[] {
  const { clashes, unresolved = [] } = placement;
  const shown = shownOf(placement);
  const isMetBy = (need: string) => (one: Placement) => one.needs.some((judged) => judged.need === need && judged.met);
  return needs
    .filter(({ need, met }) => !met && !shown.some(isMetBy(need)) && ![...clashes, ...unresolved].some((clash) => clash.need.need === need))
    .map(({ wanted }) => `No placement that was tried meets this together with all other needs: ${wanted}.`);
}

/** Where `survives` fails only because acknowledged writes can be lost, the plan can accept that. */
function acceptedLoss({ plan, latency }: Answer): string[] {
  const { survives } = plan.needs;
  if (survives === undefined || mayLoseWrites(plan) || losingWrites(plan, survives).length === 0) return [];
  const [then] = judgeNeeds({ ...plan, mayLoseWrites: true, needs: { survives } }, latency.clients, () => 0);
  return then?.met === true
    ? [`With \`mayLoseWrites: true\` the plan ${then.wanted} as it is. The price: the newest acknowledged writes can be lost with it.`]
    : [];
}

/** A plan without `clients` has them wherever its nodes are, so they would move with the nodes. */
function clientsNote({ plan: { nodes, clients }, placement }: Answer): string[] {
  const followNodes = (others: readonly PlannedNode[]): boolean =>
    new Set(others.map(({ region }) => region)).size === clients.size &&
    others.every(({ region }) => clients.get(region) === 1 / clients.size);
  if (!followNodes(nodes) || shownOf(placement).every(({ plan }) => followNodes(plan.nodes))) return [];
  return [
    `These figures keep the clients in ${[...clients.keys()].join(', ')}. Without \`clients\` in the plan, they would move with the nodes.`,
  ];
}

export function adviceSection(answer: Answer): Section {
  const { better, tradeoff } = answer.placement;
  const { nodes, clients, regions } = answer.plan;
  const unknown = [...new Set([...nodes.map((node) => node.region), ...clients.keys()])].filter((region) => !regions.has(region));
  const lines = [
    ...better.slice(0, SHOWN).map((one, i) => `${i + 1}. ${changeText(one, answer)}`),
    ...(tradeoff === undefined ? [] : [`Only with a weaker guarantee: ${changeText(tradeoff, answer)}`]),
    ...clientsNote(answer),
    ...clashLines(answer),
    ...otherNeeds(answer),
    ...acceptedLoss(answer),
    ...answer.data.filter(({ store }) => store?.because === 'stronger').map(({ name }) => `Keep ${name} in a stronger store (see below).`),
  ];
  return {
    title: 'What to change',
    lines: [
      ...(lines.length > 0 ? lines : ['Nothing: no other placement is much faster and meets the same needs.']),
      ...(unknown.length === 0
        ? []
        : [`No new regions were tried: ${unknown.join(', ')} is not a known city or cloud region. Give its place under \`regions\`.`]),
    ],
  };
}
