/** Takes a stream of bytes apart into commands: lists of texts, each with its length. */
import { RespParser, RespSyntaxError } from '../../../../../clusters/adapters/index.ts';
import { Failure } from './reply.ts';

export class Requests {
  readonly #parser = new RespParser({ commandsOnly: true });

  /** The commands that are complete now. Throws a Failure after which nothing more can be read. */
  *read(bytes: Buffer): Generator<readonly string[]> {
    this.#parser.push(bytes);
    for (let words = this.#next(); words !== undefined; words = this.#next())
      if (words.length > 0) yield words.map((word) => word.toString('latin1'));
  }

  #next(): readonly Buffer[] | undefined {
    try {
      return this.#parser.next() as readonly Buffer[] | undefined;
    } catch (error) {
      throw error instanceof RespSyntaxError ? new Failure(`ERR Protocol error: ${error.message}`) : error;
    }
  }
}
