import { expect, it } from 'vitest';
import type { Explanation } from '../../../verdicts/report/index.ts';
import { wholeAccess } from '../../wire/index.ts';
import type { AcknowledgedWrite, StaleRead } from '../databases/replicas/ledger.ts';
import { CallSites } from './call-sites.ts';
import type { CitedOperation } from './cited-operations.ts';
import { explanationOf, type FailedRun } from './explanation.ts';
import { statementsOf } from './statements.ts';
import type { Actor, Sent } from './traffic.ts';

const client = { address: '10.0.0.1', port: 1 };
const sites = Object.assign(new CallSites(), { callersOf: () => [], linesInPackage: () => [], isHandOver: () => false });

interface Request extends AcknowledgedWrite {
  readonly sent: Sent;
  readonly actor: Actor;
  readonly operation: CitedOperation;
}

/** A request that sends one command, such as `SET key value`. */
function request(atMs: number, server: string, text: string): Request {
  const [name, ...words] = text.split(' ');
  const atUs = atMs * 1000;
  const exchange = { text, result: 'OK', failed: false, accesses: [wholeAccess(words[0] as string, name === 'SET')] };
  const actor = { node: 'n1', request: { ...exchange, text: `/${words.join('/')}` }, startUs: atUs, endUs: atUs + 10 };
  const connection = { node: 'n1', peer: server, number: 1, isDatabase: true, client, process: { ...actor, request: null } };
  const writer = { request: actor, number: 1 } as unknown as Sent['writer'];
  const sent = { exchange, connection, sentUs: atUs, arrivedUs: atUs, executedUs: atUs, answeredUs: atUs, writer, waiter: null };
  const operation = { node: 'n1', words, fromUs: atUs - 1000, toUs: atUs + 1000 };
  return {
    server,
    client,
    exchange,
    atUs,
    effects: [{ exchange, accesses: exchange.accesses, isTransient: false }],
    sent,
    actor,
    operation,
  };
}

const stale = (read: Request, write: Request): StaleRead => ({
  ...read,
  behindUs: read.atUs - write.atUs,
  missed: [write],
  isCertain: true,
});

function explain(requests: readonly Request[], events: Partial<FailedRun['traffic']>, more: Partial<FailedRun> = {}): Explanation {
  const [sent, actors] = [requests.map((each) => each.sent), requests.map(({ actor }) => actor)];
  const traffic = { requests: actors, staleReads: [], lostWrites: [], failovers: [], ...events };
  return explanationOf({
    traffic,
    statements: statementsOf(sent, sites),
    faults: [],
    crashes: [],
    hasEnded: false,
    cited: [],
    sites,
    ...more,
  }) as Explanation;
}

const noted = ({ steps }: Explanation, note: string): readonly string[] =>
  steps.filter(({ notes }) => notes.some((each) => each.startsWith(note))).map(({ text }) => text);

it('every lost write that is shown is marked, and those of the violation are shown', () => {
  const writes = Array.from({ length: 40 }, (_, i) => request(10 * i, 'redis-1', `SET a ${i}`));
  const read = request(900, 'redis-2', 'GET a');
  const failover = { database: 'redis', kind: 'failover', from: 'redis-1', to: 'redis-2', atMs: 500, lostWrites: 40 } as const;
  const events = { lostWrites: writes.map((write) => ({ write, failover })), failovers: [failover] };
  const first = explain([...writes, read], events);
  const shown = first.steps.map(({ text }) => text).filter((text) => text.startsWith('SET'));
  expect([shown.length, noted(first, 'acknowledged, and lost')]).toEqual([23, shown]);
  const explanation = explain([...writes, read], events, { cited: [(writes[20] as Request).operation, read.operation] });
  expect(noted(explanation, 'acknowledged, and lost')).toContain('SET a 20');
  expect(explanation.steps.at(-1)?.text).toBe('GET a');
});

const [writeA, readA] = [request(10, 'redis-1', 'SET a 1'), request(11, 'redis-2', 'GET a')];
const [writeB, readB] = [request(200, 'redis-1', 'SET b 2'), request(300, 'redis-2', 'GET b')];
const readAgain = request(299.5, 'redis-2', 'GET a');
const all = [writeA, readA, writeB, readAgain, readB];

it('the stale read is that of the operation which the violation names, and never one of another key', () => {
  const cited = [writeB.operation, readB.operation];
  const ofA = [stale(readA, writeA), stale(readAgain, writeA)];
  expect(noted(explain(all, { staleReads: [...ofA, stale(readB, writeB)] }, { cited }), 'stale')).toEqual(['GET b']);
  expect(explain(all, { staleReads: ofA }, { cited }).kind).toBe('sequence');
});

it('a stale read under a fault is preferred to an earlier one', () => {
  const staleReads = [stale(readA, writeA), stale(readB, writeB)];
  const faults = [{ atUs: 100_000, text: 'redis-2 receives nothing', isEnd: false, nodes: ['redis-2'] }];
  expect(noted(explain(all, { staleReads }), 'stale')).toEqual(['GET a']);
  expect(noted(explain(all, { staleReads }, { faults }), 'stale')).toEqual(['GET b']);
});
