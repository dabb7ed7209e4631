/** `/metrics`, in Prometheus' text format. */
import { AlarmType } from '../messages/index.ts';
import type { CertificateExpiry } from './certificate-expiry.ts';
import type { DiskSpace } from './disk-space.ts';
import type { ReplicatedStore } from './replicated-store.ts';
import type { Page, Route } from './routes.ts';
import type { WatchService } from './watch-service.ts';

type Samples = number | boolean | readonly (readonly [suffixAndLabels: string, value: number | boolean])[];

function family(name: string, help: string, samples: Samples, type = name.endsWith('_total') ? 'counter' : 'gauge'): string {
  const full = `lightcone_store_${name}`;
  const lines = (typeof samples === 'object' ? samples : [['', samples] as const]).map(
    ([labels, value]) => `${full}${labels} ${Number(value)}\n`,
  );
  return `# HELP ${full} ${help}\n# TYPE ${full} ${type}\n${lines.join('')}`;
}

/** Two services have a method `Watch`. */
const methodName = (path: string): string => path.replace('Health/', '/Health').replace(/.*\//, '');

export class Metrics {
  readonly #store: ReplicatedStore;
  readonly #watches: WatchService;
  readonly #space: DiskSpace;
  readonly #certificates: CertificateExpiry;
  /** By route and gRPC code. */
  readonly #calls = new Map<Route, number[]>();

  constructor(store: ReplicatedStore, watches: WatchService, space: DiskSpace, certificates: CertificateExpiry) {
    this.#space = space;
    this.#certificates = certificates;
    this.#store = store;
    this.#watches = watches;
  }

  count(route: Route, code: number): void {
    const counts = this.#calls.get(route) ?? [];
    if (counts.length === 0) this.#calls.set(route, counts);
    counts[code] = (counts[code] ?? 0) + 1;
  }

  page(): Page {
    const { member, state, quotaBytes, isLeader } = this.#store;
    const { stats } = member;
    const calls = [...this.#calls].flatMap(([{ method }, counts]) =>
      counts.flatMap((count, code) => [[`{method="${methodName(method.grpcPath)}",code="${code}"}`, count] as const]),
    );
    const alarms = (['NOSPACE', 'CORRUPT'] as const).map((name) => [`{alarm="${name}"}`, state.hasAlarm(AlarmType[name])] as const);
    const peers = stats.peers.map(({ id, connected }) => [`{peer="${id}"}`, connected] as const);
    const fsyncs = [['_sum', stats.fsyncSecondsTotal] as const, ['_count', stats.fsyncs] as const];
    const expiries = this.#certificates.expiries.map(({ certificate, atMs }) => [`{certificate="${certificate}"}`, atMs / 1000] as const);
    const families = [
      family('has_leader', 'Whether this member knows a leader.', member.leader !== 0),
      family('is_leader', 'Whether this member is the leader.', isLeader),
      family('leader_changes_total', 'Leaders that this member has seen.', stats.leaderChanges),
      family('term', 'The Raft term.', member.term),
      family('commit_index', 'The last log entry known to be committed.', member.commitIndex),
      family('applied_index', 'The last log entry applied here.', member.appliedIndex),
      family('peer_connected', 'Whether a peer is connected.', peers),
      family('revision', 'The current revision.', state.keys.revision),
      family('compacted_revision', 'The oldest revision that can be read.', Math.max(0, state.keys.compacted)),
      family('keys', 'Keys that exist now.', state.keys.keyCount),
      family('leases', 'Leases that exist now.', state.leases.size),
      family('watchers', 'Watchers on this member.', this.#watches.watcherCount),
      family('slow_watchers', 'Watchers that are behind.', this.#watches.watchers.behindCount),
      family('size_bytes', 'The size of keys, history and leases, as the quota counts it.', state.sizeBytes),
      family('quota_bytes', 'The size above which writes are refused.', quotaBytes),
      family('alarm', 'Whether an alarm is raised.', alarms),
      family('disk_bytes', 'The size of the log and snapshots.', member.diskBytes),
      family('disk_full', 'Whether the disk is full.', stats.diskFull || this.#store.isShortOfSpace),
      family('disk_reserve_bytes', 'The room that is held back for freeing space on a full disk.', this.#space.reserveBytes),
      family('certificate_expiry_timestamp_seconds', 'When a loaded certificate expires.', expiries),
      family('fsync_seconds', 'Time spent forcing the log to disk.', fsyncs, 'summary'),
      family('snapshots_written_total', 'Snapshots written to disk.', stats.snapshotsWritten),
      family('snapshots_sent_total', 'Snapshots sent to peers.', stats.snapshotsSent),
      family('snapshots_received_total', 'Snapshots received from the leader.', stats.snapshotsReceived),
      family('pending_writes', 'Writes that wait for their commit.', stats.pendingProposals),
      family('calls_total', 'Finished calls, by method and gRPC code.', calls),
      family('resident_memory_bytes', 'Resident memory of the process.', process.memoryUsage.rss()),
    ];
    return { status: 200, contentType: 'text/plain; version=0.0.4; charset=utf-8', body: families.join('') };
  }
}
