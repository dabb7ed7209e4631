/**
 * Turns the status of all servers of a MySQL or MariaDB cluster into views. No server says that it is the source: that follows from
 * its replication channels, from `read_only`, and from the writes that it commits.
 */
import { mysqlAccount } from '../../../../clusters/adapters/index.ts';
import type { AccessProblem, Answer, Link, ReportedFault, Silence, SkippedComparison, View } from '../../polling/view.ts';
import { withStall } from '../stall.ts';
import { Activity } from './activity.ts';
import { commitOf, isReadOnly, sourceFaults } from './commit.ts';
import { historyOf, transactionsIn } from './gtid.ts';
import { WriterProgress } from './progress.ts';
import { addressOf, type Channel, GTIDS, isUnread, type MysqlStatus } from './status.ts';
import { idAlias, instanceOf, type MysqlReport, Topology } from './topology.ts';

/** A replica counts as a source once it has committed writes of clients in this many observations within this time. */
const WRITING = { observations: 3, withinMs: 30_000 };
/** A link that has not been seen to move may have been idle for as long as a replica waits by default. */
const UNKNOWN_IDLE_MS = 60_000;

interface Memory {
  readonly activity: Activity;
  readonly progress: WriterProgress;
  readonly ownWrites: number;
  readonly wroteAtMs: readonly number[];
  readonly received: string;
  readonly receivedAtMs: number;
}

const hasGtids = ({ isMariadb, values }: MysqlStatus): boolean => isMariadb || values.gtid_mode === 'ON';

function whyDown({ receiver, isApplying, receiverError, applierError, address }: Channel): string | null {
  const error = (number: number): string => (number === 0 ? '' : ` (error ${number})`);
  if (receiver === 'stopped' && !isApplying && receiverError + applierError === 0) return 'has stopped both replication threads';
  if (!isApplying) return `has a stopped SQL thread${error(applierError)}`;
  if (receiver === 'running') return null;
  return receiver === 'stopped' ? `has a stopped I/O thread${error(receiverError)}` : `cannot connect to ${address}`;
}

function accessOf({ user, status }: MysqlReport): readonly AccessProblem[] {
  const grant = (privilege: string): string => `GRANT ${privilege} ON *.* TO ${mysqlAccount(user)}`;
  const monitor = status.isMariadb ? 'SLAVE MONITOR' : 'REPLICATION CLIENT';
  return [
    ...(status.channels === null ? [{ problem: 'hides its replication status from this user', grant: grant(monitor) }] : []),
    ...(status.waiting === null ? [{ problem: 'hides its process list from this user', grant: grant('PROCESS') }] : []),
    ...(hasGtids(status) ? [] : [{ problem: 'has no GTIDs, so its history cannot be compared', grant: 'gtid_mode = ON' }]),
  ];
}

function notComparedOf({ isMariadb, values, replicas, logFilters, unread = [] }: MysqlStatus): readonly SkippedComparison[] {
  const privilege = isMariadb ? 'REPLICATION MASTER ADMIN' : 'REPLICATION SLAVE';
  return [
    ...unread,
    ...(replicas === null ? [{ what: 'members', reason: `listing its replicas needs ${privilege}` }] : []),
    ...(logFilters === null && isMariadb ? [{ what: 'binary log filters', reason: 'that needs BINLOG MONITOR' }] : []),
    ...(values.log_bin === 'ON' ? [] : [{ what: 'own writes', reason: 'it has no binary log' }]),
  ];
}

/** Settings with which a replica drops or alters changes. */
const LOSSY = /^replica\w+(skip_errors=(?!OFF$).|exec_mode=IDEMPOTENT|type_conversions=.*ALL_LOSSY|marked_for_skip=FILTER)/;

/** GTIDs also count the changes that were left out, so equal histories then prove nothing about the data. */
function filterFaults({ values, channels, logFilters }: MysqlStatus, isReplica: boolean): readonly ReportedFault[] {
  const lossy = Object.keys(values).filter((name) => LOSSY.test(`${name}=${values[name]}`));
  const names = [...(isReplica ? [...(channels ?? []).flatMap(({ filters = [] }) => filters), ...lossy] : []), ...(logFilters ?? [])];
  return names.length === 0 ? [] : [{ state: 'degraded', reason: `filters or skips changes (${names.join(', ')}), so data may differ` }];
}

export class MysqlViews {
  readonly #memories = new Map<string, Memory>();
  /** Writable servers that stay sources while their upstream is gone: the half of a ring, or a replica that took over by writing. */
  readonly #keptSources = new Set<string>();

  /** Returns the views in the order of the reports. */
  of(all: readonly (MysqlReport | Silence)[], nowMs: number): readonly View[] {
    const reports = all.filter((report) => 'status' in report);
    const topology = new Topology(
      reports,
      all.map(({ node }) => node),
    );
    for (const report of reports) this.#remember(report, topology, nowMs);
    const intended = reports.filter((report) => topology.isSource(report) || this.#keptSources.has(report.node));
    const sources = [...intended, ...reports.filter((report) => !intended.includes(report) && this.#isWriting(report))];
    const primary = sources.find(({ status }) => !isReadOnly(status)) ?? sources[0];
    return all.map((report) => {
      if (!('status' in report)) return report;
      if (report.status.channels === null) return hidden(report);
      const follows = sources.includes(report) ? null : this.#linkOf(report, topology, nowMs);
      const { activity, progress } = this.#memories.get(report.node) as Memory;
      const answer = answerOf(report, follows, primary ?? report, topology, activity);
      return withStall(answer, progress.observe(report.status, nowMs), 'see SHOW PROCESSLIST');
    });
  }

  #remember(report: MysqlReport, topology: Topology, nowMs: number): void {
    const { node, status } = report;
    const before = this.#memories.get(node);
    const activity = before?.activity ?? new Activity();
    // Without GTIDs its count of writes would seem to fall, and then to grow.
    if (!isUnread(status, GTIDS)) activity.take(status, nowMs);
    const own = activity.ownWrites;
    const received = (status.channels ?? []).map((channel) => channel.received).join();
    // What it wrote as a source does not count against it once it replicates.
    const isReplica = !topology.isSource(report) && !this.#keptSources.has(node);
    const wroteAtMs = isReplica ? [...(before?.wroteAtMs ?? []), ...(before !== undefined && own > before.ownWrites ? [nowMs] : [])] : [];
    this.#memories.set(node, {
      activity,
      progress: before?.progress ?? new WriterProgress(),
      ownWrites: own,
      wroteAtMs: wroteAtMs.filter((atMs) => nowMs - atMs < WRITING.withinMs).slice(-WRITING.observations),
      received,
      receivedAtMs: before === undefined ? nowMs - UNKNOWN_IDLE_MS : received === before.received ? before.receivedAtMs : nowMs,
    });
    if (isReadOnly(status) || (topology.upstreamOf(report) !== undefined && !topology.isInRing(report))) this.#keptSources.delete(node);
    else if (topology.isInRing(report) || (this.#isWriting(report) && topology.upstreamOf(report) === undefined))
      this.#keptSources.add(node);
  }

  #isWriting({ node }: MysqlReport): boolean {
    return this.#memories.get(node)?.wroteAtMs.length === WRITING.observations;
  }

  #linkOf({ node, status }: MysqlReport, topology: Topology, nowMs: number): Link {
    const channels = status.channels ?? [];
    const channel = channels.find((one) => whyDown(one) !== null) ?? (channels[0] as Channel);
    const [server, reason] = [topology.sourceOf(channel), whyDown(channel)];
    if (reason !== null) return { server, state: 'down', reason };
    return { server, state: 'live', idleMs: nowMs - (this.#memories.get(node)?.receivedAtMs ?? nowMs) };
  }
}

/** Without its channels nothing tells a source from a replica. */
function hidden(report: MysqlReport): Silence {
  const grant = accessOf(report).map((problem) => problem.grant);
  return { node: report.node, silence: 'hides its replication status from this user', cause: 'watcher', grant: grant.join('; ') };
}

/** `follows`: null for a source. */
function answerOf(report: MysqlReport, follows: Link | null, primary: MysqlReport, topology: Topology, activity: Activity): Answer {
  const { node, status } = report;
  const { ownWrites, backupWait } = activity;
  const { server_id: id, hostname, port, report_host: reportedHost, report_port: reportedPort } = status.values;
  const isComparable =
    hasGtids(status) &&
    !isUnread(status, GTIDS) &&
    status.isMariadb === primary.status.isMariadb &&
    (follows === null || status.channels?.length === 1);
  const history = historyOf(status, isComparable ? primary.status : status, follows?.state === 'live');
  const writable: ReportedFault = { state: 'degraded', reason: 'is a replica that clients can write to (set read_only)' };
  const faults = follows === null ? sourceFaults(status, backupWait) : isReadOnly(status) ? [] : [writable];
  const delayMs = Math.max(0, ...(status.channels ?? []).map((channel) => channel.delayMs));
  return {
    node,
    cluster: 'mysql',
    instance: instanceOf(status),
    aliases: [idAlias(id), addressOf(hostname, port), ...(reportedHost ? [addressOf(reportedHost, reportedPort)] : [])],
    role: follows === null ? 'primary' : 'standby',
    epoch: null,
    position: transactionsIn(history),
    heldBack: follows === null && isReadOnly(status) ? 'read-only' : null,
    receives: follows?.state !== 'down',
    ...(isComparable ? { history } : {}),
    ...(isUnread(status, GTIDS) ? { unknown: ['position', 'history', 'committed'] } : {}),
    ...(follows === null
      ? { commit: commitOf(status, backupWait), committed: ownWrites }
      : { follows, ...(delayMs === 0 ? {} : { delayMs }) }),
    faults: [...faults, ...filterFaults(status, follows !== null)],
    members: topology.unconfiguredAt(report),
    access: accessOf(report),
    notCompared: notComparedOf(status),
  };
}
