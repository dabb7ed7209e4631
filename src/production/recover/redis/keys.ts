/** The keys that a command touches, as the server itself says, so that the commands of modules and of later versions are known too. */
import { ServerError } from '../step.ts';
import { type Command, nameOf, type Transaction } from './commands.ts';
import { listOf, type Server } from './server.ts';

const LONGEST_WORD = 64;

/** These have no keys, and leave the others' alone. */
const CODE = /^(SCRIPT|FUNCTION)$/;
/** Before Redis 7, a script itself may be in the stream, and it may write keys that it does not name. */
const SCRIPTS = /^EVAL(SHA)?$/;

export interface Place {
  readonly database: number;
  readonly key: Buffer;
}

type Positions = readonly [first: number, last: number, step: number] | 'movable' | null;

export class KeyFinder {
  readonly #server: Server;
  readonly #positions = new Map<string, Positions>();

  constructor(server: Server) {
    this.#server = server;
  }

  async #positionsOf(name: string): Promise<Positions> {
    const [, , flags, first, last, step] = listOf(listOf(await this.#server.call('COMMAND', 'INFO', name))[0]);
    if (first === undefined) return null;
    // A command with subcommands, such as XGROUP, has no positions of its own.
    return listOf(flags).includes('movablekeys') || first === 0 ? 'movable' : [Number(first), Number(last), Number(step)];
  }

  /** Long and binary words are sent as stand-ins, which the answer names in their place. */
  async #asked(command: Command): Promise<readonly Buffer[] | null> {
    const words = command.map((word, i) =>
      word.length <= LONGEST_WORD && /^[ -~]*$/.test(word.toString('latin1')) ? word.toString() : `\u0001${i}`,
    );
    try {
      return listOf(await this.#server.call('COMMAND', 'GETKEYS', ...words)).map((key) => command[words.indexOf(String(key), 1)] as Buffer);
    } catch (error) {
      if (error instanceof ServerError && error.reason === 'ERR') return null;
      throw error;
    }
  }

  async #keysOf(command: Command): Promise<readonly Buffer[] | null> {
    const name = nameOf(command);
    if (!this.#positions.has(name)) this.#positions.set(name, await this.#positionsOf(name));
    const positions = this.#positions.get(name) ?? null;
    if (positions === null || positions === 'movable') return positions && (await this.#asked(command));
    const [first, last, step] = positions;
    return command.filter((_, i) => i >= first && i <= (last < 0 ? command.length + last : last) && (i - first) % step === 0);
  }

  /** The keys that a write reads or changes. Null: it may touch any key, as FLUSHALL does. */
  async placesOf({
    database,
    command,
  }: Transaction[number]): Promise<readonly { readonly database: number | null; readonly key: Buffer }[] | null> {
    const name = nameOf(command);
    const keys = CODE.test(name) ? [] : SCRIPTS.test(name) ? null : await this.#keysOf(command);
    const target = targetOf(command);
    if (keys === null || target === null) return keys?.map((key) => ({ database, key })) ?? null;
    return [
      { database, key: keys[0] as Buffer },
      { database: target, key: keys.at(-1) as Buffer },
    ];
  }
}

/** The other database that MOVE or COPY writes to. */
function targetOf(command: Command): number | null {
  if (nameOf(command) === 'MOVE') return Number(command[2]);
  const at = nameOf(command) === 'COPY' ? command.findLastIndex((word, i) => i > 2 && word.toString().toUpperCase() === 'DB') : -1;
  return at < 0 ? null : Number(command[at + 1]);
}
