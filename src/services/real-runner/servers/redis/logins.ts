/** Removes the credentials from the commands of a client of Redis. */
import { encodeCommand, RespParser } from '../../../../clusters/adapters/index.ts';
import { withoutRedisCredentials } from '../../../wire/index.ts';
import type { Rewriter } from '../rewriting-stream.ts';

const LIST_MARK = '*'.charCodeAt(0);

export class RedisLogins implements Rewriter {
  readonly #parser = new RespParser({ commandsOnly: true });
  /** The bytes after the last whole command. */
  #held: Buffer[] = [];
  /** After an inline command, or bytes that are no command, everything passes as it is. The server then answers or complains. */
  #isTransparent = false;

  fromClient(piece: Buffer): readonly Buffer[] {
    if (this.#isTransparent) return [piece];
    const commands: Buffer[] = [];
    let rest: Buffer | null = null;
    this.#held.push(piece);
    this.#parser.push(piece);
    try {
      for (;;) {
        this.#isTransparent = ((rest ?? this.#held[0])?.[0] ?? LIST_MARK) !== LIST_MARK;
        const words = this.#isTransparent ? undefined : this.#parser.next();
        if (words === undefined) break;
        commands.push(encodeCommand(withoutRedisCredentials(words as readonly Buffer[])));
        rest = piece.subarray(piece.length - this.#parser.unread);
      }
    } catch {
      this.#isTransparent = true;
    }
    if (rest !== null) this.#held = rest.length === 0 ? [] : [rest];
    return this.#isTransparent ? [...commands, ...this.#held.splice(0)] : commands;
  }
}
