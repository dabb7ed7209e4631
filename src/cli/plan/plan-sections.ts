/** The answer to a plan, in words: what holds first, tables after, and each time why not the next best. */
import { type Answer, audit, estimatedPairs, messagesOf, type Plan, replicationOf, type StoreAdvice } from '../../production/plan/index.ts';
import { counted, figure } from '../shell/report.ts';
import type { ReportVerdict, Section } from '../shell/sections.ts';
import { adviceSection } from './plan-advice.ts';
import { msText, upText } from './plan-figures.ts';

const protocolNames = {
  raft: 'Raft',
  paxos: 'Multi-Paxos',
  pbft: 'PBFT',
  tendermint: 'Tendermint',
  '2pc': 'two-phase commit',
  quorum: 'quorums without a leader',
  causal: 'causal replication',
  eventual: 'eventual replication',
} as const;

const titleOf = (plan: Plan): string =>
  replicationOf(plan)?.title ?? `${protocolNames[plan.protocol]}${plan.leaseReads === true ? ' with lease reads' : ''}`;

const chanceText = (chance: number): string => (chance < 0.0001 ? chance.toExponential(0) : `${Number((100 * chance).toPrecision(2))} %`);

/** A share of the time, as time in a year. */
const perYear = (share: number): string => {
  const minutes = share * 365.25 * 24 * 60;
  if (minutes < 1 / 60) return '< 1 s';
  if (minutes < 1) return `${Math.ceil(minutes * 60)} s`;
  return minutes < 120 ? `${Math.round(minutes)} min` : `${Math.round(minutes / 60)} h`;
};

/** `2 nodes in paris`, not `a node in paris and a node in paris`. */
const lostText = (lost: readonly string[]): string =>
  [...new Set(lost)]
    .map((what) => {
      const count = lost.filter((other) => other === what).length;
      return count === 1 ? what : what.replace(/^a (zone|node)/, `${count} $1s`);
    })
    .join(' and ');

export function summary({ plan, leader }: Answer): string {
  const regions = new Set(plan.nodes.map((node) => node.region)).size;
  const led = leader === null ? '' : `, led from ${leader}`;
  return `${plan.name}: ${counted(plan.nodes.length, 'node')} in ${counted(regions, 'region')}, ${titleOf(plan)}${led}.`;
}

const needLine = ({ met, wanted, is }: Answer['needs'][number]): string => (met ? `met: ${wanted}` : `NOT MET: ${wanted}; ${is}`);

/** What decides the exit code. */
export function planVerdict(answer: Answer): ReportVerdict {
  const missed = [
    ...answer.needs.filter(({ met }) => !met).map(needLine),
    ...answer.data.filter(({ store }) => store?.because === 'stronger').map(({ name, model }) => `NOT MET: ${name} needs ${model}`),
  ];
  if (missed.length > 0) return { verdict: 'violation', lines: missed };
  if (answer.needs.length === 0) return { verdict: 'unknown', lines: ['The plan names no needs, so none was checked.'] };
  if (errors(answer).length > 0) return { verdict: 'unknown', lines: ['All needs are met, but the plan has errors.'] };
  return { verdict: 'pass', lines: ['All needs are met.'] };
}

function needs({ needs: judged }: Answer): Section[] {
  if (judged.length === 0) return [];
  return [{ title: 'Needs', lines: judged.map(needLine) }];
}

/** What `plan audit` calls errors, apart from the needs above. */
function errors({ plan }: Answer): Section[] {
  const found = audit(plan).filter(({ rule }) => rule.severity === 'error' && rule.name !== 'needs-not-met');
  return found.length === 0
    ? []
    : [{ title: 'Errors (`plan audit` explains them)', lines: found.map(({ rule, what }) => `${rule.name}: ${what}`) }];
}

const PAIRS_NAMED = 3;

function estimates({ plan }: Answer): string[] {
  const pairs = estimatedPairs(plan);
  if (pairs.length === 0) return [];
  if (plan.roundTrips.length === 0) return ['Round trips are estimated from distances. Give measured ones under `roundTrips`.'];
  const named = pairs.slice(0, PAIRS_NAMED).map((pair) => pair.join(' to '));
  return [
    `Estimated from distances, not measured: ${named.join(', ')}${pairs.length > PAIRS_NAMED ? ` and ${pairs.length - PAIRS_NAMED} more` : ''}.`,
  ];
}

/** What clients wait for. Any value: the nearest replica answers, which may be behind. */
export const waits = ['write', 'read newest', 'read any'];

function latency(answer: Answer): Section {
  const {
    latency: { clients, meanWriteMs, leader },
    nextLeader,
  } = answer;
  const both = (median: number | null, p99: number | null): string =>
    median === null || p99 === null ? 'none' : `${msText(median)} (${msText(p99)})`;
  const rows = clients.map(({ region, share, median, p99 }) => [
    region,
    `${Math.round(100 * share)} %`,
    both(median.write, p99.write),
    both(median.newestRead, p99.newestRead),
    both(median.anyRead, p99.anyRead),
  ]);
  const why =
    nextLeader === null
      ? []
      : [
          `Why not a leader in ${nextLeader.leader.region}: a write would take ${msText(nextLeader.meanWriteMs)} ms on average, from ${leader.region} ${msText(meanWriteMs)} ms.`,
        ];
  return {
    title: 'How long clients wait, in ms: median (p99)',
    table: { head: ['clients in', 'share', ...waits], rows },
    lines: [...estimates(answer), ...why],
  };
}

/** The likeliest; all are in the JSON. */
const MOST_LOSSES = 6;

function writeLossText({ writeLoss }: Answer): string[] {
  if (writeLoss === undefined || writeLoss === null) return [];
  const { domain, names } = writeLoss;
  const which = names.length > PAIRS_NAMED ? `a ${domain}` : `the ${domain} ${names.join(' or ')}`;
  return [`The newest acknowledged writes can be lost with ${which}: a failover may go on without them.`];
}

function assumptions({ plan }: Answer): Section[] {
  const lease = ['A read under a lease has the newest value only while clocks keep within the drift that the lease allows for.'];
  const lines = replicationOf(plan)?.assumptions ?? (plan.leaseReads === true ? lease : []);
  return lines.length === 0 ? [] : [{ title: 'What these figures assume', lines }];
}

function outages(answer: Answer): Section {
  const { liars } = answer;
  const { writes, reads } = answer.outages;
  const rows = writes.losses.slice(0, MOST_LOSSES).map(({ lost, chance }) => [lostText(lost), perYear(chance)]);
  const independent =
    writes.unavailableIfIndependent === writes.unavailable
      ? ''
      : ` Independent failures would give ${upText(writes.unavailableIfIndependent)}, but zones and regions fail as a whole.`;
  return {
    title: 'What stops writes, the likeliest first',
    table: { head: ['without', 'time a year'], rows },
    lines: [
      ...(liars === null ? [] : [`${liars === 0 ? 'None' : liars} of the nodes may lie${liars === 0 ? ': that takes 4 nodes' : ''}.`]),
      `Writes succeed ${upText(writes.unavailable)} of the time: all but ${perYear(writes.unavailable)} a year. Reads: ${upText(reads.unavailable)}.${independent}`,
      ...writeLossText(answer),
    ],
  };
}

function cost({ plan, cost: { messages, delays, withMore }, capacity, missShare }: Answer): Section {
  const { nodes } = plan;
  const { text } = messagesOf(plan);
  return {
    title: 'What a write costs',
    lines: [
      `${counted(messages, 'message')} between ${nodes.length} nodes (${text}); the client waits for ${delays} in a row. With one or two nodes more: ${withMore.join(' or ')} messages.`,
      ...(capacity === null ? [] : [`All nodes together serve ${figure(Math.floor(capacity))} operations a second.`]),
      ...(missShare === 0 ? [] : [`Right after a write, ${chanceText(missShare)} of the reads miss it: R + W is not more than N.`]),
    ],
  };
}

/** The commands that simulate them. */
const simulated: { readonly [protocol in StoreAdvice['protocol']]?: string } = { raft: 'raft', causal: 'causal', eventual: 'gossip' };

function storeText({ plan, latency }: Answer, { protocol, because, meanWriteMs, everywhereMs }: StoreAdvice): string {
  const begun = (name: string): string => `${name[0]?.toUpperCase()}${name.slice(1)}`;
  const [now, name] = [titleOf(plan), protocolNames[protocol]];
  const write = `a write takes ${msText(meanWriteMs)} ms on average`;
  const later = everywhereMs === 0 ? '' : `, and every node has it ${msText(everywhereMs)} ms later`;
  const what =
    because === 'stronger'
      ? `${begun(now)} does not give this. With ${name} on these nodes ${write}${later}`
      : `${begun(name)} is enough: ${write}, not ${msText(latency.meanWriteMs)} ms${later}`;
  return ` ${what} (\`simulate ${simulated[protocol]}\`).`;
}

type Oversold = NonNullable<Answer['data'][number]['oversold']>;

function lagCostText({ cost, windowMs }: Oversold): string {
  if (cost === undefined) return '';
  const { perItem, perSellOut, perDay, perDayPerMs, cappedFromMs } = cost;
  const perMs =
    windowMs < cappedFromMs
      ? `, or ${figure(perDayPerMs)} a day for each millisecond`
      : `. That is the cap of this estimate, a day's demand for one item: each millisecond up to ${figure(cappedFromMs)} ms costs ${figure(perDay / cappedFromMs)} a day, and further ones are not counted`;
  return (
    ` At ${figure(perItem)} an item, that costs ${figure(perSellOut)}. If every item of the shop sells like this one and is restocked as soon as` +
    ` it sells out, the lag costs ${figure(perDay)} a day${perMs}. Items that never sell out cost nothing.`
  );
}

function oversoldText({ perSellOut = 0, windowMs }: Oversold): string {
  const amount =
    perSellOut < 1 ? `${Number(perSellOut.toPrecision(2))} items on average` : `about ${counted(Math.round(perSellOut), 'item')}`;
  return ` Sold from data that is ${msText(windowMs)} ms old, it is oversold by ${amount} each time it sells out.`;
}

function data(answer: Answer): Section[] {
  const { data: items } = answer;
  if (items.length === 0) return [];
  const lines = items.map(({ name, model, because, next, whyNot, oversold, store }) => {
    const cost = oversold === null ? '' : oversoldText(oversold) + lagCostText(oversold);
    return `${name}: ${model}, because ${because}. Why not ${next}: ${whyNot}.${store === null ? '' : storeText(answer, store)}${cost}`;
  });
  return [{ title: 'Consistency by kind of data', lines }];
}

export const planSections = (answer: Answer): Section[] => [
  ...needs(answer),
  ...errors(answer),
  latency(answer),
  outages(answer),
  adviceSection(answer),
  cost(answer),
  ...data(answer),
  ...assumptions(answer),
];
