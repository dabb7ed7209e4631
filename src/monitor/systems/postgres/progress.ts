/**
 * Whether the writers of a PostgreSQL primary make progress. Every wait event counts as a possible stall, including the events of
 * future releases, except those in which a long query does its own work (manual, "Wait Events").
 */
import { PILE_UP, type Stall, StallDetector, worstStall } from '../stall.ts';
import type { Status, WaitingWriter } from './status.ts';

/** Background processes write a little WAL even during a stall. A bulk load writes much more. */
const BULK_WAL_BYTES = 2 ** 20;

/** Waits that a statement asks for, reads, temporary files, and the coordination of parallel workers. */
const OWN_WORK =
  /^(Client|Timeout|Activity|Extension):|^Lock:advisory|^IO:(DataFile(Read|Prefetch)|BufFile|Aio|Copy)|^IPC:(Append|BgWorker|Btree|Checkpoint|Execute|Hash|MessageQueue|Parallel)/i;
/** Waits for one row, table or file, which need not hold up any other writer. */
const CONTENTION = /^(Lock|Buffer\w*):|^IO:DataFile|^IPC:BufferIO/i;

function classifyWait({ wait, isCommit }: WaitingWriter): 'own-work' | 'contention' | 'wal' | 'server' {
  if (OWN_WORK.test(wait)) return isCommit ? 'contention' : 'own-work';
  if (CONTENTION.test(wait)) return 'contention';
  return /:WAL/i.test(wait) ? 'wal' : 'server';
}

export class WriterProgress {
  readonly #wal = new StallDetector();
  readonly #server = new StallDetector();
  readonly #contention = new StallDetector(PILE_UP);

  observe(status: Pick<Status, 'waitingWriters' | 'ended' | 'durable' | 'position'>, nowMs: number): Stall {
    const { waitingWriters, ended, durable, position } = status;
    if (ended === undefined && durable === undefined) return 'none';
    const waitingFor = (kind: ReturnType<typeof classifyWait>): readonly string[] =>
      (waitingWriters ?? []).filter((writer) => classifyWait(writer) === kind).map(({ statement, wait }) => `${statement} ${wait}`);
    const progress = `${ended ?? durable} ${Math.floor(position / BULK_WAL_BYTES)}`;
    return worstStall(
      // Rollbacks and asynchronous commits end even while the WAL cannot be flushed.
      this.#wal.observe(waitingFor('wal'), String(durable ?? progress), nowMs),
      this.#server.observe(waitingFor('server'), progress, nowMs),
      this.#contention.observe(waitingFor('contention'), progress, nowMs),
    );
  }
}
