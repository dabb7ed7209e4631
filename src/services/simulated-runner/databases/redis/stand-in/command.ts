/** How a command is described in the tables, and how its words are read. */
import type { Keyspace } from './keyspace.ts';
import { Failure, type Reply } from './reply.ts';

type Run = (keys: Keyspace, ...words: string[]) => Reply;

/** As Redis counts them, with the command itself: exactly so many words, or at least so many where it is negative. */
export type Command = readonly [words: number, run: Run];
export type Commands = { readonly [name: string]: Command };

/** An option that Redis has and this one does not: the run ends, as for a command that it does not have. */
export class Unsupported extends Error {}

export const syntaxError = (): Failure => new Failure('ERR syntax error');

export function fits(count: number, words: number): boolean {
  return words < 0 ? count >= -words : count === words;
}

const LARGEST = 2n ** 63n;

export function bigInteger(word: string): bigint {
  if (/^(0|-?[1-9]\d{0,18})$/.test(word)) {
    const value = BigInt(word);
    if (value >= -LARGEST && value < LARGEST) return value;
  }
  throw new Failure('ERR value is not an integer or out of range');
}

export const integer = (word: string): number => Number(bigInteger(word));

export function sum(a: bigint, b: bigint): bigint {
  const value = a + b;
  if (value >= -LARGEST && value < LARGEST) return value;
  throw new Failure('ERR increment or decrement would overflow');
}

const INFINITIES: { readonly [word: string]: number } = { inf: Infinity, '+inf': Infinity, '-inf': -Infinity };

export function float(word: string, complaint = 'ERR value is not a valid float'): number {
  const value = INFINITIES[word.toLowerCase()] ?? (/^[-+]?(\d+\.?\d*|\.\d+)(e[-+]?\d+)?$/i.test(word) ? Number(word) : Number.NaN);
  if (Number.isNaN(value)) throw new Failure(complaint);
  return value;
}

/** From the first place to the last one; negative places count from the end. */
export function part<T>(items: readonly T[], first: string, last: string): readonly T[] {
  const [from, to] = [first, last].map((word) => {
    const at = integer(word);
    return Math.max(0, at < 0 ? items.length + at : at);
  }) as [number, number];
  return integer(last) < -items.length ? [] : items.slice(from, to + 1);
}

/** Words two by two. */
export function pairsOf(words: readonly string[], command: string): (readonly [string, string])[] {
  if (words.length % 2 === 1) throw new Failure(`ERR wrong number of arguments for '${command}' command`);
  return Array.from({ length: words.length / 2 }, (_, i) => [words[2 * i] as string, words[2 * i + 1] as string]);
}

/** Options by their names in capitals, each with the words that follow it: `takes` says how many. */
export function optionsOf(
  command: string,
  words: readonly string[],
  takes: { readonly [name: string]: number },
): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, readonly string[]>();
  for (let at = 0; at < words.length; ) {
    const word = words[at++] as string;
    const name = word.toUpperCase();
    if (!Object.hasOwn(takes, name)) throw new Unsupported(`${command} with ${word}`);
    const count = takes[name] as number;
    if (at + count > words.length) throw syntaxError();
    found.set(name, words.slice(at, at + count));
    at += count;
  }
  return found;
}

/** Does a text fit a pattern with `*`, `?` and `[a-z]`? */
export function matcher(pattern: string): (text: string) => boolean {
  const parts = pattern.match(/\\.|\[\^?(?:\\.|[^\]\\])+\]|./gs) ?? [];
  const expressions = parts.map((part) => {
    if (part === '*') return '.*';
    if (part === '?') return '.';
    if (part.length > 2) return part.replace(/([^\\])-([^\\])/gs, (_, a: string, b: string) => (a <= b ? `${a}-${b}` : `${b}-${a}`));
    return part.slice(-1).replace(/[\\^$.*+?()[\]{}|/-]/, '\\$&');
  });
  const expression = new RegExp(`^${expressions.join('')}$`, 's');
  return (text) => expression.test(text);
}
