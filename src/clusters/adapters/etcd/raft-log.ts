/**
 * Reads the role, term and leader of a node from its log, where one line contains all three. The node's status cannot be
 * used. There, etcd 3.4 combines the current leader with the term of the last applied entry, so a new leader without a
 * committed entry looks like a second leader of the previous term.
 */
import { closeSync, openSync, readSync } from 'node:fs';
import { attempt } from '../../../base/node/attempt.ts';

/** The number of bytes read at a time. The next call reads the rest. */
const CHUNK_BYTES = 1 << 20;
const ROLE = /"msg":"[0-9a-f]+ became (pre-candidate|candidate|follower|leader) at term (\d+)"/;
const LEADER = /"msg":"raft\.node: [0-9a-f]+ (?:elected leader|changed leader from [0-9a-f]+ to) ([0-9a-f]+) at term (\d+)"/;
const LOST = /"msg":"raft\.node: [0-9a-f]+ lost leader [0-9a-f]+ at term (\d+)"/;

export interface RaftState {
  readonly role: 'leader' | 'follower' | 'candidate' | 'pre-candidate';
  readonly term: number;
  /** The number of the leader as etcd's answers write it, in decimal; null if the node knows no leader. */
  readonly leader: string | null;
}

const decimal = (hex: string): string => BigInt(`0x${hex}`).toString();

/** The state after `line`. Lines about other things leave it unchanged. */
export function afterLine(state: RaftState | null, line: string): RaftState | null {
  const became = ROLE.exec(line);
  if (became !== null) {
    const [, role, term] = became as unknown as [string, RaftState['role'], string];
    const known = role === 'follower' && state?.term === Number(term) ? state.leader : null;
    return { role, term: Number(term), leader: known };
  }
  const elected = LEADER.exec(line);
  if (elected !== null && state !== null) return { ...state, term: Number(elected[2]), leader: decimal(elected[1] as string) };
  const lost = LOST.exec(line);
  if (lost !== null && state !== null) return { ...state, term: Number(lost[1]), leader: null };
  return state;
}

/** Follows a log file that only grows. */
export class RaftLog {
  readonly #path: string;
  readonly #buffer = Buffer.allocUnsafe(CHUNK_BYTES);
  #offset = 0;
  #rest = '';
  #state: RaftState | null = null;

  constructor(path: string) {
    this.#path = path;
  }

  /** The state after everything written so far. null without a file, or before the first line about the state. */
  read(): RaftState | null {
    const file = attempt(() => openSync(this.#path, 'r'));
    if (file === undefined) return this.#state;
    try {
      for (let read = CHUNK_BYTES; read === CHUNK_BYTES; ) {
        read = readSync(file, this.#buffer, 0, CHUNK_BYTES, this.#offset);
        this.#offset += read;
        this.#take(this.#buffer.toString('latin1', 0, read));
      }
    } finally {
      closeSync(file);
    }
    return this.#state;
  }

  #take(text: string): void {
    const lines = (this.#rest + text).split('\n');
    this.#rest = lines.pop() ?? '';
    for (const line of lines) this.#state = afterLine(this.#state, line);
  }
}
