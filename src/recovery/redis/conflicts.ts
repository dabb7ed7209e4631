/**
 * Sorts the loser's commands into those whose result the winner can take and those in conflict. A command conflicts if the winner has
 * also written one of its keys since the fork. The conflict spreads to the rest of its transaction, and to all commands on those keys.
 */
import { isUtf8 } from 'node:buffer';
import { createHash } from 'node:crypto';
import { type Fact, factOf, Implications } from '../implications.ts';
import type { FileWriter } from '../saved-files.ts';
import type { Tally } from '../tally.ts';
import { nameOf, type Transaction } from './commands.ts';
import type { KeyFinder } from './keys.ts';

/** These have no keys, and leave the others' alone. */
const CODE = /^(SCRIPT|FUNCTION)$/;

/** The database is left out, because that of the winner's first commands may be unknown. */
const keyFact = (key: Buffer): Fact => factOf(createHash('sha1').update(key).digest('hex'));

const namesIn = (transaction: Transaction): string => [...new Set(transaction.map(({ command }) => nameOf(command)))].join(' and ');

export class Conflicts {
  readonly #keys: KeyFinder;
  readonly #implications = new Implications();
  readonly #ofWinner = new Set<Fact>();
  /** A reason why every command is in conflict. */
  #general: string | null = null;
  #holds: ((fact: Fact) => boolean) | null = null;

  constructor(keys: KeyFinder) {
    this.#keys = keys;
  }

  async #factsOf(transaction: Transaction): Promise<readonly Fact[] | null> {
    const facts: Fact[] = [];
    for (const { command } of transaction) {
      const keys = CODE.test(nameOf(command)) ? [Buffer.from('\0code')] : await this.#keys.keysOf(command);
      if (keys === null) return null;
      for (const key of keys) facts.push(keyFact(key));
    }
    return facts;
  }

  doubtAll(reason: string): void {
    this.#general ??= reason;
  }

  async addOfWinner(transaction: Transaction): Promise<void> {
    const facts = await this.#factsOf(transaction);
    if (facts === null) this.doubtAll(`the winner ran ${namesIn(transaction)}, which may touch any key`);
    for (const fact of facts ?? []) {
      this.#ofWinner.add(fact);
      this.#implications.assert(fact);
    }
  }

  async addOfLoser(transaction: Transaction): Promise<void> {
    const facts = await this.#factsOf(transaction);
    if (facts === null) this.doubtAll(`the loser ran ${namesIn(transaction)}, which may touch any key`);
    if (transaction.some(({ command }) => nameOf(command) === 'FUNCTION')) for (const fact of facts ?? []) this.#implications.assert(fact);
    // A ring makes each key imply all others.
    if (facts !== null && facts.length > 1)
      for (const [i, fact] of facts.entries()) this.#implications.implies(fact, facts[(i + 1) % facts.length] as Fact);
  }

  /** Null: none. It may be asked once all commands of both sides are added. */
  async of(transaction: Transaction): Promise<string | null> {
    this.#holds ??= this.#implications.settle();
    const facts = (await this.#factsOf(transaction)) ?? [];
    if (transaction.some(({ command }) => nameOf(command) === 'FUNCTION')) return 'functions are not reapplied: load them yourself';
    if (facts.some((fact) => this.#ofWinner.has(fact))) return 'both sides wrote this key';
    return facts.some(this.#holds) ? 'it shares a key with a command that is in conflict' : this.#general;
  }
}

const shown = (word: Buffer): string | { readonly base64: string } =>
  isUtf8(word) ? word.toString() : { base64: word.toString('base64') };

/** Writes every command as a line of JSON. */
export async function writeCommands(
  transactions: AsyncIterable<Transaction>,
  conflicts: Conflicts,
  file: FileWriter,
  tally: Tally,
): Promise<void> {
  let number = 0;
  for await (const transaction of transactions) {
    const conflict = await conflicts.of(transaction);
    number++;
    for (const { database, command } of transaction) {
      file.write(`${JSON.stringify({ transaction: number, database, command: command.map(shown), conflict })}\n`);
      tally.count(`database ${database ?? 'unknown'}`, 'commands', conflict, () => command.slice(0, 2).join(' '));
    }
  }
}
