/**
 * Whether the writers of a PostgreSQL primary make progress. Every wait event counts as a possible stall, including the events of
 * future releases, except those in which a long query does its own work (manual, "Wait Events").
 */
import { LockWaitDetector, PILE_UP, type Stall, StallDetector, worstStall } from '../stall.ts';
import { standbysNeeded } from './commit.ts';
import type { Status, WaitingWriter } from './status.ts';

/** Background processes write a little WAL even during a stall. A bulk load writes much more. */
const BULK_WAL_BYTES = 2 ** 20;

/** Waits that a statement asks for, reads, temporary files, and the coordination of parallel workers. */
const OWN_WORK =
  /^(Client|Timeout|Activity|Extension):|^Lock:advisory|^IO:(DataFile(Read|Prefetch)|BufFile|Aio|Copy)|^IPC:(Append|BgWorker|Btree|Checkpoint|Execute|Hash|MessageQueue|Parallel)/i;
/** Waits for one object, page or file, which need not hold up any other writer. */
const CONTENTION = /^(Lock|Buffer\w*):|^IO:DataFile|^IPC:BufferIO/i;

function classifyWait({ wait, isCommit }: WaitingWriter): 'own-work' | 'row' | 'table' | 'contention' | 'wal' | 'server' {
  if (OWN_WORK.test(wait)) return isCommit ? 'contention' : 'own-work';
  if (/^Lock:(transactionid|tuple)$/.test(wait)) return 'row';
  if (wait === 'Lock:relation') return 'table';
  if (CONTENTION.test(wait)) return 'contention';
  return /:WAL/i.test(wait) ? 'wal' : 'server';
}

/** The position that enough synchronous standbys have confirmed. */
function confirmedPosition({ senders, synchronousNames }: Status): number | undefined {
  const positions = senders.filter(({ sync }) => sync === 'sync' || sync === 'quorum').flatMap(({ confirmed }) => confirmed ?? []);
  return positions.sort((a, b) => b - a)[standbysNeeded(synchronousNames) - 1];
}

export class WriterProgress {
  readonly #wal = new StallDetector();
  readonly #standbys = new StallDetector();
  readonly #server = new StallDetector();
  readonly #contention = new StallDetector(PILE_UP);
  readonly #locks = new LockWaitDetector();

  observe(status: Status, nowMs: number): Stall {
    const { waitingWriters, ended, durable, position } = status;
    if (ended === undefined && durable === undefined) return 'none';
    // Clients that time out and try again continue the same stall, so waits are counted whichever statement is in them.
    const waitingFor = (kind: ReturnType<typeof classifyWait>): readonly string[] =>
      (waitingWriters ?? []).filter((writer) => classifyWait(writer) === kind).map(({ wait }, i) => (kind === 'server' ? wait : String(i)));
    const rowWaiters = (waitingWriters ?? []).filter((writer) => classifyWait(writer) === 'row').map(({ statement }) => statement);
    const confirmed = confirmedPosition(status);
    const unconfirmed = confirmed === undefined ? [] : waitingFor('server').filter((wait) => wait === 'IPC:SyncRep');
    const progress = `${ended ?? durable} ${Math.floor(position / BULK_WAL_BYTES)}`;
    return worstStall(
      // Rollbacks and asynchronous commits end even while the WAL cannot be flushed.
      this.#wal.observe(waitingFor('wal'), String(durable ?? progress), nowMs),
      // A commit whose wait for a standby is cancelled still ends locally.
      this.#standbys.observe(unconfirmed, String(confirmed), nowMs),
      this.#server.observe(waitingFor('server'), progress, nowMs),
      this.#contention.observe(waitingFor('contention'), progress, nowMs),
      this.#locks.observe(waitingFor('table').length, rowWaiters, progress, nowMs),
    );
  }
}
