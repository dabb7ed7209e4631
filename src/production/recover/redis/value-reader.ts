/** Reads single values from a server. Reads that are requested together share a round trip. */
import { RespError } from '../../../clusters/adapters/index.ts';
import type { Word } from './commands.ts';
import type { Link } from './link.ts';
import type { Reply } from './replies.ts';

export const PARALLEL_READS = 200;
const LONGEST_VALUE = 256;

export class ValueReader {
  readonly #link: Link;
  #queued: (readonly Word[])[] = [];
  #replies: Promise<readonly Reply[]> = Promise.resolve([]);

  constructor(link: Link) {
    this.#link = link;
  }

  /** Returns the beginning of the value, null if there is none, and undefined after an error reply. */
  async read(database: number, command: readonly Word[]): Promise<string | null | undefined> {
    if (this.#queued.length === 0) this.#replies = this.#replies.then(() => this.#link.send(this.#queued.splice(0)));
    const at = this.#queued.length;
    this.#queued.push(['SELECT', database], command[0] === 'GET' ? ['GETRANGE', ...command.slice(1), 0, LONGEST_VALUE] : command);
    const [selected, reply] = (await this.#replies).slice(at, at + 2);
    if (selected instanceof RespError || reply instanceof RespError) return undefined;
    return String(reply ?? '').slice(0, LONGEST_VALUE) || null;
  }
}
