/** The page of the protocols' costs. Every number in it was counted in a run; the formulas beside them are those of the papers. */

import { comparedTimes } from '../../src/simulator/index.ts';
import { type Cost, measureCost } from './measure.ts';
import { type MembershipCost, membershipCost } from './membership.ts';
import { type ComparedSubject, compared } from './rows.ts';
import { takeOverMs } from './take-over.ts';

const MESSAGE_US = 10;

const HEADER = `# The costs of protocols

\`npm run docs\` runs every protocol in the simulator and writes this page. A test repeats the runs and compares the counts with the formulas.

One client sends one write (or broadcast) after another, with long pauses. Every message takes one *delay*, no message is lost, and disks take
no time. Messages are not combined. Messages without a request (heartbeats, gossip) are subtracted and shown in the last column.

* *messages*: between servers, for one operation; *of which*: by type.
* *delays*: from the client's request to its answer, including the two delays of the client. Signatures take time too: 40 µs to make, 110 µs to check.
* *bytes*: of these messages, in the protocol's own encoding. Proofs are symbolic names of 20 characters.
* *busiest*: messages that the most loaded server sends and receives for an operation, including the client's. At ${MESSAGE_US} µs each
  they limit *operations a second* without batching. \`bench/\` measures what a processor achieves.
* *down*: servers that are dead from the start, as many as the protocol tolerates. None of them is the leader. Figures are medians of the operations.
  Tendermint's proposer rotates, so with d of n servers down, about every n-th height waits for a timeout. The median does not show this.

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

const kinds = ({ byType }: Cost): string =>
  Object.entries(byType)
    .map(([type, count]) => `${count} ${type}`)
    .join(', ');

const row = (cells: readonly (string | number)[]): string => `| ${cells.join(' | ')} |`;
const table = (names: readonly string[], rows: readonly string[]): string[] => [row(names), row(names.map(() => '---')), ...rows];

function countedRow({ protocol, nodes, down, cost }: ComparedRow): string {
  const { messages, delays, bytes, busiest, idlePerSecond } = cost;
  const rate = Math.round(1e6 / (busiest * MESSAGE_US));
  const shown = protocol.delays === null ? '-' : Math.round(delays * 10) / 10;
  return row([protocol.name, nodes, down, messages, kinds(cost), shown, bytes, busiest, rate, idlePerSecond]);
}

function formulaRow({ name, survives, messages, delays }: ComparedSubject): string {
  return row([name, survives, messages.text, messages.source, delays?.text ?? 'rounds of time', delays?.source ?? '']);
}

function takeOverRows(protocol: ComparedSubject): string[] {
  return protocol.sizes.map((nodes) => {
    const ms = takeOverMs(protocol, nodes);
    return row([protocol.name, nodes, ms, (ms / comparedTimes.timeoutMs).toFixed(1)]);
  });
}

const GROUPS = [5, 20, 100];
const seconds = (ms: number): string => (ms / 1000).toFixed(1);
const membershipRow = ({ members, messages, firstMs, allMs }: MembershipCost): string =>
  row([members, messages.toFixed(1), seconds(firstMs), Math.round(allMs - firstMs)]);

export function protocolCostsPage(): string {
  return [
    HEADER,
    '',
    '## What the literature says',
    '',
    ...table(['protocol', 'survives', 'messages', 'source', 'delays', 'source'], compared.map(formulaRow)),
    '',
    '## What was counted',
    '',
    ...table(
      [
        'protocol',
        'servers',
        'down',
        'messages',
        'of which',
        'delays',
        'bytes',
        'busiest',
        'operations a second',
        'idle messages a second',
      ],
      measureAll().map(countedRow),
    ),
    '',
    '## When the leader dies',
    '',
    `A client sends a write at the moment when the leader (primary, proposer) dies. All timeouts are ${comparedTimes.timeoutMs} ms. The table shows the milliseconds`,
    'until the write is acknowledged, as the median of nine seeds. Multi-Paxos checks the connections in rounds of one timeout, and needs up to three.',
    '',
    ...table(['protocol', 'servers', 'ms', 'timeouts'], compared.filter(({ takeOver }) => takeOver).flatMap(takeOverRows)),
    '',
    '## Who is there',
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
