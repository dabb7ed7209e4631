/** etcd's Maintenance service: status, alarms, hashes and backups. */

import { createHash } from 'node:crypto';
import { clearTimeout, setImmediate, setTimeout } from '../../../base/node/real-time.ts';
import { encode } from '../etcd/index.ts';
import { backupStream } from '../member/index.ts';
import {
  AlarmAction,
  AlarmType,
  type EmptyRequest,
  ErrorStatus,
  etcdErrors,
  GrpcCode,
  type HashKvResponse,
  methods,
  type SnapshotResponse,
  type StatusResponse,
} from '../messages/index.ts';
import { SnapshotPart } from '../state/index.ts';
import type { DiskSpace } from './disk-space.ts';
import type { ReplicatedStore } from './replicated-store.ts';
import { type ResponseStream, type Route, type StreamHandler, streaming, unary } from './routes.ts';

/** The release of etcd whose API this is. Kubernetes asks for watch progress only from 3.5.13 on. */
export const ETCD_VERSION = '3.5.16';

/** `etcdctl snapshot save` expects whole sectors, followed by their SHA-256. */
const SECTOR_BYTES = 512;
/** A backup that is not read keeps compactions from freeing memory. */
const STALLED_BACKUP_MS = 60_000;

const noRoomForSnapshot = new ErrorStatus(
  GrpcCode.RESOURCE_EXHAUSTED,
  'the disk has no room for a snapshot of the keys: delete and compact more, or enlarge the disk',
);

export const alarmName = (alarm = 0): string => Object.keys(AlarmType)[alarm] ?? String(alarm);

function status({ member, state, quotaBytes, isShortOfSpace }: ReplicatedStore): StatusResponse {
  const errors = state.alarms.map(({ memberID, alarm }) => `memberID:${memberID} alarm:${alarmName(alarm)} `);
  if (member.leader === 0) errors.unshift(etcdErrors.noLeader.message);
  if (member.stats.diskFull || isShortOfSpace) errors.push(`memberID:${member.id} alarm:NOSPACE `);
  return {
    version: ETCD_VERSION,
    dbSize: state.sizeBytes,
    dbSizeInUse: state.sizeBytes,
    dbSizeQuota: quotaBytes,
    leader: BigInt(member.leader),
    raftIndex: member.commitIndex,
    raftTerm: member.term,
    raftAppliedIndex: member.appliedIndex,
    errors,
    isLearner: member.members.find(({ id }) => id === member.id)?.learner,
  };
}

/** Equal on all members with the same compaction. It is not the number that etcd gives for the same keys. */
async function hashKeys(store: ReplicatedStore, revision: number): Promise<HashKvResponse | ErrorStatus> {
  const { keys } = store.state;
  const refusal = keys.checkReadable(revision);
  if (refusal) return refusal;
  const answer = {
    header: { revision: keys.revision },
    compact_revision: keys.compacted,
    hash_revision: revision > 0 ? revision : keys.revision,
  };
  const { parts, release } = keys.pin(answer.hash_revision);
  const hash = createHash('sha256');
  for (let part = parts.next(); !part.done; part = parts.next()) {
    hash.update(encode(SnapshotPart, { versions: part.value }));
    await new Promise((resolve) => setImmediate(resolve));
  }
  release();
  store.machine.sweep();
  return { ...answer, hash: hash.digest().readUInt32BE() };
}

async function* backupFile(store: ReplicatedStore): AsyncGenerator<Buffer> {
  // With a quorum, the backup has every acknowledged write. Without one, it is all that can be saved.
  if (store.member.leader !== 0) await new Promise((resolve) => store.member.barrier(resolve));
  const hash = createHash('sha256');
  let length = 0;
  for await (const chunk of backupStream(store.machine)) {
    hash.update(chunk);
    length += chunk.length;
    yield Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length);
  }
  const padding = Buffer.alloc(SECTOR_BYTES - (length % SECTOR_BYTES));
  yield padding;
  yield hash.update(padding).digest();
}

function sendBackup(store: ReplicatedStore, responses: ResponseStream<SnapshotResponse>): StreamHandler<EmptyRequest> {
  let hasBegun = false;
  let isClosed = false;
  let wake = (): void => {};
  const send = async (): Promise<ErrorStatus | undefined> => {
    for await (const chunk of backupFile(store)) {
      responses.send({ blob: chunk.toString('latin1') });
      if (responses.congested && !isClosed) {
        const stalled = setTimeout(() => wake(), STALLED_BACKUP_MS);
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
        clearTimeout(stalled);
      }
      if (isClosed || responses.congested) return new ErrorStatus(GrpcCode.DEADLINE_EXCEEDED, 'the client does not read the backup');
    }
    return undefined;
  };
  return {
    receive() {
      if (hasBegun) return;
      hasBegun = true;
      void send()
        .catch((error: Error) => new ErrorStatus(GrpcCode.INTERNAL, error.message))
        .then((error) => responses.end(error));
    },
    requestsEnded: () => (hasBegun ? undefined : responses.end()),
    drained: () => wake(),
    closed() {
      isClosed = true;
      wake();
    },
  };
}

export function maintenanceRoutes(store: ReplicatedStore, space: DiskSpace): Route[] {
  return [
    unary(methods.status, (_, done) => done(status(store))),
    unary(methods.alarm, (alarm, done) => {
      if (alarm.action === AlarmAction.ACTIVATE || alarm.action === AlarmAction.DEACTIVATE) store.write({ alarm }, done);
      else store.read(() => store.state.apply({ alarm }), done);
    }),
    unary(methods.defragment, (_, done) => void space.defragment().then((isDone) => done(isDone ? {} : noRoomForSnapshot))),
    unary(methods.hashKv, ({ revision = 0 }, done) => void hashKeys(store, revision).then(done)),
    streaming(methods.snapshot, (responses) => sendBackup(store, responses)),
    // etcd's clients go on without a login when they get this answer.
    unary(methods.authenticate, (_, done) => done(etcdErrors.authNotEnabled)),
  ];
}
