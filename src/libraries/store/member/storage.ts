/**
 * A member's folder: its identity, Raft's journal on a segmented log, and snapshot files. A snapshot file is durable before a
 * record names it, and that record is durable before older segments and snapshots are deleted.
 */
import { randomInt } from 'node:crypto';
import { join } from 'node:path';
import { type HostJournal, type LightconeError, Writer } from '../../../base/core/index.ts';
import { TEMPORARY, writeAtomically } from '../../../base/node/write-atomically.ts';
import type { RaftRecord } from '../../../protocols/raft/index.ts';
import { type Files, readWholeFile, SegmentedLog } from '../../real-time-host/index.ts';
import type { MemberBootstrap, MemberMachine } from './contract.ts';
import { IDENTITY_FILE, type Identity, readIdentity, writeIdentity } from './identity.ts';
import {
  afterRaftRecord,
  encodeRaftRecord,
  encodeState,
  type FolderProgress,
  type FolderState,
  LogReplay,
  type SegmentIndexes,
} from './log-records.ts';
import { checkBootstrap, KEEP_FOLDER, unusableFolder } from './options.ts';
import { newRoster, type Roster } from './roster.ts';
import { readSnapshotFile, type Slices, slicesOf, type WrittenSnapshot, writeSnapshotFile } from './snapshot-file.ts';

export interface StorageOptions {
  readonly dir: string;
  readonly files: Files;
  readonly segmentBytes: number | undefined;
  readonly bootstrap: MemberBootstrap;
  readonly machine: MemberMachine<unknown>;
  onFailure(error: Error): void;
}

const REFUSED_FILE = 'refused.txt';
export const SNAPSHOTS = 'snapshots';
/** A founder starts with a snapshot at this index and term, so a member that joins always gets the roster with a snapshot. */
export const FIRST_INDEX = 1;
/** The stamp of a folder that is being created, and of one that joins. */
const UNSTAMPED = '';
const JOINING = 'joining';

export const snapshotPath = (dir: string, index: number): string => join(dir, SNAPSHOTS, `${String(index).padStart(16, '0')}.snap`);

const append = (log: SegmentedLog, record: Uint8Array): Promise<number> => new Promise((done) => log.append(record, done));

async function createFolder({ dir, files, bootstrap, machine }: StorageOptions, log: SegmentedLog): Promise<FolderState> {
  const { clusterId, id, join: joins } = bootstrap;
  const roster = newRoster(bootstrap.members);
  let origin = 0;
  if (!joins) {
    const path = snapshotPath(dir, FIRST_INDEX);
    const pinned = machine.snapshot();
    const written = await writeSnapshotFile(files, path, path + TEMPORARY, FIRST_INDEX, slicesOf(pinned)).finally(() => pinned.close());
    origin =
      roster.members.reduce((sum, member) => (Math.imul(sum, 31) + member.id * 2 + Number(member.learner)) >>> 0, written.checksum) + 1;
  }
  const start = joins ? 0 : FIRST_INDEX;
  const own = { member: id, folderId: randomInt(1, 2 ** 48), writes: 0 };
  const stamp = joins ? JOINING : UNSTAMPED;
  const state = { own, peers: [], stamp, term: start, vote: 0, commit: start, snapshotIndex: start, snapshotTerm: start, roster };
  await append(log, encodeState(state));
  await writeIdentity(files, dir, { clusterId, id, folderId: own.folderId, origin });
  return state;
}

function folderError(path: string, problem: string): LightconeError {
  return unusableFolder(path, `${path} ${problem}; ${KEEP_FOLDER}`);
}

export class MemberStorage implements HostJournal<RaftRecord> {
  readonly identity: Identity;
  readonly log: SegmentedLog;
  /** The number of durable Raft records. */
  writes: number;
  /** The size of the newest snapshot file. */
  snapshotBytes = 0;
  readonly #options: StorageOptions;
  readonly #segments: SegmentIndexes;
  readonly #stamp: string;
  readonly #peers: Map<number, FolderProgress>;
  /** Raft has one write under way at a time. */
  readonly #scratch = new Writer(512 * 1024);
  #changed = false;
  /** Includes what is not durable yet. */
  #state: FolderState;
  #recovered: RaftRecord[];
  #temporaries = 0;
  #cleaning: Promise<void> = Promise.resolve();
  #closed = false;

  private constructor(options: StorageOptions, identity: Identity, log: SegmentedLog, replay: LogReplay, stamp: string) {
    this.#options = options;
    this.identity = identity;
    this.log = log;
    this.#state = replay.state as FolderState;
    this.writes = this.#state.own.writes;
    this.#segments = replay.segments;
    this.#stamp = stamp;
    this.#peers = new Map(this.#state.peers.map((peer) => [peer.member, peer]));
    this.#recovered = [replay.checkpoint(this.#state)];
  }

  /** The caller holds the folder's lock. */
  static async open(options: StorageOptions): Promise<MemberStorage> {
    const { dir, files, segmentBytes, onFailure } = options;
    const names = await files.list(dir);
    if (names.includes(REFUSED_FILE)) {
      const [why] = String(await readWholeFile(files, join(dir, REFUSED_FILE)))
        .trim()
        .split('; ');
      throw unusableFolder(dir, `${why}; ${KEEP_FOLDER}`);
    }
    const known = names.includes(IDENTITY_FILE) ? await readIdentity(files, dir) : null;
    if (known === null) checkBootstrap(options.bootstrap);
    const logDir = join(dir, 'log');
    if (known !== null && !names.includes('log')) throw folderError(logDir, 'is missing');
    await files.makeDirectory(join(dir, SNAPSHOTS));
    const replay = new LogReplay();
    let fail: (error: Error) => void = () => {};
    const failure = new Promise<never>((_, reject) => {
      fail = reject;
    });
    const log = await SegmentedLog.open({ dir: logDir, files, segmentBytes, onRecord: replay.add.bind(replay), onFailure: fail });
    try {
      const storage = await Promise.race([failure, MemberStorage.#recover(options, known, log, replay)]);
      failure.catch(onFailure);
      return storage;
    } catch (error) {
      await log.close();
      throw error;
    }
  }

  static async #recover(options: StorageOptions, known: Identity | null, log: SegmentedLog, replay: LogReplay): Promise<MemberStorage> {
    const { dir, files } = options;
    const identityPath = join(dir, IDENTITY_FILE);
    if (known === null) {
      if (replay.state !== null && replay.state.own.writes > 0) throw folderError(identityPath, 'is missing');
      replay.state = await createFolder(options, log);
    }
    const identity = known ?? (await readIdentity(files, dir));
    if (replay.state === null) throw folderError(join(dir, 'log'), 'has lost its records');
    if (replay.state.own.folderId !== identity.folderId) throw folderError(join(dir, 'log'), 'is the log of another member');
    const storage = new MemberStorage(options, identity, log, replay, await files.identity(identityPath));
    const { snapshotIndex, stamp } = replay.state;
    if (snapshotIndex !== 0) {
      const path = snapshotPath(dir, snapshotIndex);
      storage.snapshotBytes = await files.size(path).catch((error: NodeJS.ErrnoException) => {
        throw error.code === 'ENOENT' ? folderError(path, 'is missing') : error;
      });
    }
    await files.syncDirectory(dir);
    await storage.#removeSnapshots((name) => name.endsWith(TEMPORARY) || Number.parseInt(name, 10) !== snapshotIndex);
    if (stamp === UNSTAMPED) storage.markUpToDate();
    return storage;
  }

  /** The roster of the newest snapshot. Before a joining member has one: the members that it was told. */
  get roster(): Roster {
    return this.#state.roster;
  }

  get snapshotIndex(): number {
    return this.#state.snapshotIndex;
  }

  /** False for a folder that joins or was copied: its member may have made promises that the folder lacks. */
  get upToDate(): boolean {
    return this.#state.stamp === this.#stamp;
  }

  markUpToDate(): void {
    this.#state = { ...this.#state, stamp: this.#stamp };
    this.#writeState();
  }

  /** Keeps the member from ever starting again with this folder. */
  markRefused(why: string): Promise<void> {
    const { files, dir } = this.#options;
    return writeAtomically(files, join(dir, REFUSED_FILE), (file) => file.write(Buffer.from(`${why}\n`), 0));
  }

  peerProgress(member: number): FolderProgress | undefined {
    return this.#peers.get(member);
  }

  /** A new folder is recorded at once, and further progress with the next `saveProgress`. */
  notePeerProgress(progress: FolderProgress): void {
    const known = this.#peers.get(progress.member);
    if (known !== undefined && (known.folderId !== progress.folderId || known.writes >= progress.writes)) return;
    this.#peers.set(progress.member, progress);
    this.#changed = true;
    if (known === undefined) this.#writeState();
  }

  /** Raft stores the commit index only with its next record. A member that restarts alone needs it to apply its last writes. */
  noteCommit(commit: number): void {
    if (commit <= this.#state.commit) return;
    this.#state = { ...this.#state, commit };
    this.#changed = true;
  }

  saveProgress(): void {
    if (this.#changed && !this.log.full && this.log.pendingMs < 1000) this.#writeState();
  }

  #writeState(done: (segment: number) => void = () => {}): void {
    if (this.#closed) return;
    this.#state = { ...this.#state, peers: [...this.#peers.values()] };
    this.#changed = false;
    this.log.append(encodeState(this.#state), done);
  }

  records(): readonly RaftRecord[] {
    return this.#recovered.splice(0);
  }

  write(record: RaftRecord, _checkpoint: boolean, done: () => void): void {
    this.#state = afterRaftRecord(this.#state, record);
    this.log.append(encodeRaftRecord(record, this.#scratch), (segment) => {
      this.#segments.note(segment, record);
      this.writes++;
      done();
    });
    if (record.snapshot !== null) this.#dropBeforeSnapshot();
  }

  /** Writes a file that `adoptSnapshot` or a Raft checkpoint may name afterwards. */
  writeSnapshot(index: number, slices: Slices): Promise<WrittenSnapshot> {
    const path = snapshotPath(this.#options.dir, index);
    return writeSnapshotFile(this.#options.files, path, `${path}.${++this.#temporaries}${TEMPORARY}`, index, slices);
  }

  readSnapshot(index: number): AsyncGenerator<Buffer> {
    return readSnapshotFile(this.#options.files, snapshotPath(this.#options.dir, index), index);
  }

  /** A snapshot of the own state replaces the log up to `index`. */
  adoptSnapshot(index: number, term: number, roster: Roster): void {
    this.#state = { ...this.#state, snapshotIndex: index, snapshotTerm: term, roster };
    this.#dropBeforeSnapshot();
  }

  #dropBeforeSnapshot(): void {
    const { snapshotIndex } = this.#state;
    this.#writeState((segment) => {
      this.log.release(this.#segments.dropUpTo(snapshotIndex, segment));
      const clean = async (): Promise<void> => {
        await this.#removeSnapshots((name) => !name.endsWith(TEMPORARY) && Number.parseInt(name, 10) < snapshotIndex);
        this.snapshotBytes = await this.#options.files.size(snapshotPath(this.#options.dir, snapshotIndex));
      };
      this.#cleaning = this.#cleaning.then(clean).catch(this.#options.onFailure);
    });
  }

  async #removeSnapshots(isObsolete: (name: string) => boolean): Promise<void> {
    const { files, dir } = this.#options;
    for (const name of await files.list(join(dir, SNAPSHOTS)))
      if (/^\d{16}\.snap/.test(name) && isObsolete(name)) await files.remove(join(dir, SNAPSHOTS, name));
  }

  async close(): Promise<void> {
    this.saveProgress();
    this.#closed = true;
    await this.log.close();
    await this.#cleaning;
  }
}
