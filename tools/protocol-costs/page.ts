/** The page of the protocols' costs. Every number in it was counted in a run; the formulas beside them are those of the papers. */

import { comparedTimes } from '../../src/simulator/index.ts';
import { type Cost, measureCost } from './measure.ts';
import { type MembershipCost, membershipCost } from './membership.ts';
import { type ComparedSubject, compared } from './rows.ts';
import { takeOverMs } from './take-over.ts';

const HEADER = `# The costs of protocols

\`npm run docs\` runs every protocol in the simulator and writes this page. A test repeats the runs and compares the counts with the formulas.

One client sends one write (or broadcast) after another, with long pauses. Every message takes one *delay*, no message is lost, and disks take
no time. Messages are not combined. The figures are medians of the operations. A cell has one figure for each number of servers, or a single figure if all are equal.

* *messages*: between servers, for one operation.
* *delays*: from the client's request to its answer, including the two delays of the client. Signatures take time too: 40 µs to make, 110 µs to check.
* *bytes*: of these messages, in the protocol's own encoding. Proofs are symbolic names of 20 characters.
* *busiest*: messages that the most loaded server sends and receives for an operation, including the client's. Without batching they limit
  the throughput: ten messages of 10 µs each allow 10,000 operations a second. \`bench/\` measures what a processor achieves.
* *idle*: messages a second without a request, such as heartbeats and gossip. They are subtracted from the other figures.

Not included: the card games, and proof of work, whose cost is work and whose latency is random (\`npx lightcone simulate nakamoto\`).`;

export interface ComparedRow {
  readonly protocol: ComparedSubject;
  readonly nodes: number;
  readonly down: number;
  readonly cost: Cost;
}

/** Every protocol at each of its sizes, with nobody down and with as many as it survives. */
export function measureAll(protocols: readonly ComparedSubject[] = compared): ComparedRow[] {
  return protocols.flatMap((protocol) =>
    protocol.sizes.flatMap((nodes) =>
      [...new Set([0, protocol.tolerated(nodes)])].map((down) => ({ protocol, nodes, down, cost: costOf(protocol, nodes, down) })),
    ),
  );
}

function costOf({ subject, settings }: ComparedSubject, nodes: number, down: number): Cost {
  const faults = Array.from({ length: down }, (_, i) => ({ fault: 'kill' as const, node: `n${nodes - i}`, atMs: 1 }));
  return measureCost({ subject, settings: settings(nodes), nodes, faults });
}

const row = (cells: readonly (string | number)[]): string => `| ${cells.join(' | ')} |`;
const table = (names: readonly string[], rows: readonly string[]): string[] => [row(names), `|${'---|'.repeat(names.length)}`, ...rows];

/** A figure for each size of the cluster, or a single figure if all are equal. */
const cell = (figures: readonly (string | number)[]): string => (new Set(figures).size === 1 ? `${figures[0]}` : figures.join(', '));

type Column = readonly [name: string, text: (sizes: readonly ComparedRow[]) => string];
const column = (name: string, figure: (row: ComparedRow) => string | number): Column => [name, (sizes) => cell(sizes.map(figure))];

const SERVERS = column('servers', ({ nodes }) => nodes);
const DOWN = column('down', ({ down }) => down);
const COSTS = [
  column('messages', ({ cost }) => cost.messages),
  column('delays', ({ protocol, cost }) => (protocol.delays === null ? '-' : Math.round(cost.delays * 10) / 10)),
  column('bytes', ({ cost }) => cost.bytes),
  column('busiest', ({ cost }) => cost.busiest),
  column('idle', ({ cost }) => cost.idlePerSecond),
];

/** One line for each protocol. */
function countedTable(rows: readonly ComparedRow[], columns: readonly Column[]): string[] {
  const lines = [...new Set(rows.map(({ protocol }) => protocol))].map((subject) => {
    const sizes = rows.filter(({ protocol }) => protocol === subject);
    return row([subject.name, ...columns.map(([, text]) => text(sizes))]);
  });
  return table(['protocol', ...columns.map(([name]) => name)], lines);
}

function formulaRow({ name, survives, messages, delays }: ComparedSubject): string {
  return row([name, survives, messages.text, messages.source, delays?.text ?? 'rounds of time', delays?.source ?? '']);
}

const takeOverRow = (protocol: ComparedSubject): string =>
  row([protocol.name, cell(protocol.sizes), cell(protocol.sizes.map((nodes) => takeOverMs(protocol, nodes)))]);

const GROUPS = [5, 20, 100];
const seconds = (ms: number): string => (ms / 1000).toFixed(1);
const membershipRow = ({ members, messages, firstMs, allMs }: MembershipCost): string =>
  row([members, messages.toFixed(1), seconds(firstMs), Math.round(allMs - firstMs)]);

export function protocolCostsPage(): string {
  const measured = measureAll();
  const allUp = measured.filter(({ down }) => down === 0);
  const someDown = measured.filter(({ down }) => down > 0);
  return [
    HEADER,
    '',
    '## What the literature says',
    '',
    ...table(['protocol', 'survives', 'messages', 'source', 'delays', 'source'], compared.map(formulaRow)),
    '',
    '## What was counted',
    '',
    ...countedTable(allUp, [SERVERS, ...COSTS]),
    '',
    '## With servers down',
    '',
    "As many servers as the protocol tolerates are dead from the start. None of them is the leader. Tendermint's proposer rotates, so with d of n",
    'servers down, about every n-th height waits for a timeout. The median does not show this.',
    '',
    ...countedTable(someDown, [SERVERS, DOWN, ...COSTS]),
    '',
    '## When the leader dies',
    '',
    `A client sends a write at the moment when the leader (primary, proposer) dies. All timeouts are ${comparedTimes.timeoutMs} ms. The table shows the milliseconds`,
    'until the write is acknowledged, as the median of nine seeds. Multi-Paxos checks the connections in rounds of one timeout, and needs up to three.',
    '',
    ...table(['protocol', 'servers', 'ms'], compared.filter(({ takeOver }) => takeOver).map(takeOverRow)),
    '',
    '## Membership',
    '',
    'Membership by gossip (SWIM) answers no writes. Each member pings another one every second, however large the group is. A member that does not',
    'answer is suspected for some seconds before it is called dead. The last two columns show when the first member says so, and how much later all do.',
    '',
    ...table(
      ['members', 'messages a member a second', 'dead after, s', 'all know after, ms'],
      GROUPS.map((members) => membershipRow(membershipCost(members))),
    ),
    '',
  ].join('\n');
}
