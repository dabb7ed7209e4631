/** The histories of a loser and the winner since their fork, or the reason why they cannot be known. */
import type { Side } from '../../situation.ts';
import type { StepContext } from '../../step.ts';
import type { Server } from '../server.ts';
import { SinceFork } from './since-fork.ts';
import { WalFiles } from './wal-files.ts';
import { UnreadableWal, WalReader } from './wal-records.ts';
import { walStart } from './wal-start.ts';

export interface Histories {
  readonly loser: SinceFork;
  readonly winner: SinceFork;
  /** Whether each side began a timeline at the fork. */
  readonly wasPromoted: { readonly loser: boolean; readonly winner: boolean };
}

interface Followed {
  readonly server: Server;
  readonly files: WalFiles;
  readonly reader: WalReader;
  readonly since: SinceFork;
  readonly openAtFork: readonly number[];
}

export class HistoryReader {
  readonly #context: StepContext;
  #sides: readonly [loser: Followed, winner: Followed] | null = null;
  #fork = 0;
  /** Why the WAL since the fork cannot be used. Null: it can. */
  problem: string | null = null;

  private constructor(context: StepContext) {
    this.#context = context;
  }

  static async open(context: StepContext, loser: readonly [Server, Side], winner: readonly [Server, Side]): Promise<HistoryReader> {
    const histories = new HistoryReader(context);
    const fork = loser[1].forks[winner[0].node]?.position;
    if (fork === undefined) {
      histories.problem = 'the position of the fork is not known';
      return histories;
    }
    histories.#fork = fork;
    const progress = (): void => context.progress('looking for transactions that were open at the fork');
    const look = ([server, { epoch }]: readonly [Server, Side]) =>
      histories.#reading(server, async () => {
        const files = await WalFiles.open(server, epoch ?? 1);
        return { server, files, shared: await files.bytesBefore(fork), start: await walStart(files, fork, progress) };
      });
    const [lost, kept] = [await look(loser), await look(winner)];
    if (lost === null || kept === null) return histories;
    // Two promotions at one position give two histories the same timeline, and a later fork on it is not the first one.
    if (!lost.shared.equals(kept.shared)) {
      histories.problem = 'the sides forked before the position that their timelines show';
      return histories;
    }
    // The WAL before the fork is the same on both sides, and one may have more of it.
    const source = lost.start.horizon === null || (kept.start.horizon !== null && lost.start.position <= kept.start.position) ? lost : kept;
    // What two losers share is held back, because either may have undone it since. If their fork is unknown, they may share everything.
    const shared = Object.entries(loser[1].forks)
      .filter(([node]) => node !== winner[0].node)
      .map(([node, other]) => ({ node, until: other?.position ?? Number.POSITIVE_INFINITY }));
    const follow = async ({ server, files }: typeof lost): Promise<Followed> => {
      const since = new SinceFork(fork, source.start.horizon, shared);
      const reader = new WalReader(files.layout, source.start.position, since);
      await source.files.feed(reader, fork, progress);
      return { server, files, since, reader, openAtFork: since.open };
    };
    histories.#sides = await histories.#reading(source.server, async () => [await follow(lost), await follow(kept)] as const);
    return histories;
  }

  /** Whether both sides have their WAL since the fork in `pg_wal` itself. */
  get isInPgWal(): boolean {
    return this.#sides?.every(({ files }) => files.archivedUntil < this.#fork) ?? false;
  }

  async #reading<T>(server: Server, work: () => Promise<T>): Promise<T | null> {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof UnreadableWal)) throw error;
      this.problem ??= `the WAL of ${server.node} cannot be read back to the fork, because ${error.message}`;
      this.#sides = null;
      return null;
    }
  }

  /** Reads on, so that the histories cover every snapshot that was taken before this call. */
  async current(loserEnd: number): Promise<Histories | null> {
    for (const [i, { server, files, reader }] of (this.#sides ?? []).entries()) {
      // Flushing is a write, which the loser must no longer make.
      const end = i === 0 ? loserEnd : await server.flushedPosition();
      const progress = (left: number): void =>
        this.#context.progress(`reading the WAL of ${server.node}: ${Math.ceil(left / 2 ** 20)} MB left`);
      await this.#reading(server, () => files.feed(reader, end, progress));
    }
    if (this.#sides === null) return null;
    const [{ since: loser, openAtFork, files: loserFiles }, { since: winner, files: winnerFiles }] = this.#sides;
    // A prepared transaction survives the fork on both sides.
    for (const xid of openAtFork) {
      const number = loser.transactions.numberOf(xid);
      if (number !== null && winner.transactions.numberOf(xid) !== null) loser.transactions.hold(number, 'the winner has committed it too');
    }
    return { loser, winner, wasPromoted: { loser: loserFiles.wasPromotedAt(this.#fork), winner: winnerFiles.wasPromotedAt(this.#fork) } };
  }
}
