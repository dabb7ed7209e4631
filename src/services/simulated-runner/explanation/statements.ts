/** The exchanges of a run, each with the actor that it belongs to and with the times at which its reads and writes count. */

import { groupBy } from '../../../base/core/index.ts';
import type { Access, Exchange } from '../../wire/index.ts';
import { Session } from '../databases/replicas/session.ts';
import type { CallSites, PackageFunction } from './call-sites.ts';
import { assignJobs } from './jobs.ts';
import type { Origin } from './origins.ts';
import { type Actor, type Connection, isBackground, type Sent } from './traffic.ts';

export interface Statement {
  readonly exchange: Exchange;
  readonly connection: Connection;
  actor: Actor;
  /** Null: the caller is not known. */
  readonly origin: Origin<Actor> | null;
  /** The promises that its answer settled. */
  readonly settled: readonly Origin<Actor>[];
  /** With it, a poller of the user's asks for a job. */
  isFetch?: boolean;
  /** The job queue that sent it for itself. */
  queue?: PackageFunction | null;
  readonly sentUs: number;
  readonly atUs: number;
  /** When the server had carried it out, which may take a while for a commit or a lock. */
  readonly doneUs: number;
  /** When its answer came, or its connection broke. */
  readonly endUs: number | null;
  /** The moment whose data it reads. */
  readUs: number;
  /** When others can see what it wrote. */
  writeUs: number;
  /** Without the writes of a transaction that was not committed, and those that a savepoint undid. */
  accesses: readonly Access[];
}

/** No link is so slow without a fault. */
const LATE_US = 20_000;

/** A fault has delayed its answer. */
export const isHeldUp = ({ exchange, doneUs, endUs }: Statement): boolean =>
  exchange.result !== null && endUs !== null && endUs - doneUs > LATE_US;

/** The code that asked for the exchange. Null if it is not known. */
export function originOf({ connection, writer, waiter, doubtfulUpTo = 0 }: Sent, sites: CallSites): Origin<Actor> | null {
  const isSure = waiter !== null && waiter.number > doubtfulUpTo;
  return isSure || (connection.isDatabase && sites.isHandOver(writer)) ? waiter : writer;
}

function statementOf(sent: Sent, sites: CallSites): Statement {
  const { exchange, connection, sentUs, arrivedUs, executedUs, answeredUs, settled = [] } = sent;
  const origin = originOf(sent, sites);
  const atUs = arrivedUs ?? sentUs;
  const accesses = arrivedUs === null ? [] : exchange.accesses;
  const actor = origin?.request ?? connection.process;
  const doneUs = executedUs ?? atUs;
  return {
    exchange,
    connection,
    actor,
    origin,
    settled,
    sentUs,
    atUs,
    doneUs,
    endUs: answeredUs,
    readUs: doneUs,
    writeUs: doneUs,
    accesses,
  };
}

/** `last` ends the transaction; null if nothing did. A write that failed is kept: it may have failed because of the other's. */
function settleTransaction(statements: readonly Statement[], last: Statement | null): void {
  const isCommitted = last?.exchange.control === 'commit' && !last.exchange.failed;
  const isQueued = statements[0]?.exchange.command === 'MULTI';
  const isSnapshot = statements.some(({ exchange }) => exchange.control === 'snapshot' || exchange.transaction !== undefined);
  const snapshotUs = statements.find(({ exchange }) => exchange.control === undefined)?.atUs;
  // A poller begins the transaction of its next job while it still counts as the previous one.
  const fetch = statements.find(({ isFetch }) => isFetch === true);
  if (fetch !== undefined) for (const statement of statements.slice(0, statements.indexOf(fetch))) statement.actor = fetch.actor;
  const owner = statements.find(({ actor }) => !isBackground(actor))?.actor;
  for (const statement of statements) {
    if (isBackground(statement.actor) && owner !== undefined) statement.actor = owner;
    if (isQueued || isSnapshot) statement.readUs = (isQueued ? last?.doneUs : snapshotUs) ?? statement.doneUs;
    if (isCommitted) statement.writeUs = last.doneUs;
    else if (!statement.exchange.failed) statement.accesses = statement.accesses.map((access) => ({ ...access, writes: false }));
  }
}

/** Gives the accesses of one connection their scopes, and takes back the writes that were undone. */
function followSession(statements: readonly Statement[]): void {
  const session = new Session();
  const outcomes = statements.map(({ exchange }) => session.add(exchange));
  for (const [i, statement] of statements.entries())
    if (statement.accesses.length > 0) statement.accesses = outcomes[i]?.effects.flatMap(({ accesses }) => accesses) ?? [];
}

/** In the order of their arrival. */
export function statementsOf(sent: readonly Sent[], sites: CallSites): readonly Statement[] {
  const statements = sent.filter(({ exchange }) => exchange.text !== '').map((each) => statementOf(each, sites));
  for (const own of groupBy(statements, ({ connection }) => connection).values()) followSession(own);
  assignJobs(statements, sites);
  const open = new Map<Connection | string, Statement[]>();
  for (const statement of statements) {
    const { connection, exchange } = statement;
    const owner = exchange.transaction ?? connection;
    if ((owner !== connection || exchange.control === 'begin' || exchange.control === 'snapshot') && !open.has(owner)) open.set(owner, []);
    const transaction = open.get(owner);
    transaction?.push(statement);
    if (transaction === undefined || (exchange.control !== 'commit' && exchange.control !== 'rollback')) continue;
    settleTransaction(transaction, statement);
    open.delete(owner);
  }
  for (const transaction of open.values()) settleTransaction(transaction, null);
  return statements.sort((a, b) => a.atUs - b.atUs);
}
