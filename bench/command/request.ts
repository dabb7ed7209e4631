/** Reads the arguments of `npm run bench`, and refuses bad ones before any work. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { LightconeError } from '../../src/base/core/index.ts';
import { root } from '../../tools/modules.ts';
import { resolveCommit } from '../against/reference.ts';

export interface Request {
  readonly names: readonly string[];
  /** The full hash of `--against`. */
  readonly against: string | undefined;
  readonly rounds: number | undefined;
  /** Leaves the other figures of each record as they are. */
  readonly isOnlyTimings: boolean;
}

const folder = join(root, 'bench');

/** Reads the files as text, because loading all of them takes seconds. */
export const benchmarkNames = (): string[] =>
  readdirSync(folder)
    .filter((file) => file.endsWith('.ts') && /^export const name = /m.test(readFileSync(join(folder, file), 'utf8')))
    .map((file) => file.slice(0, -'.ts'.length))
    .sort();

function refuse(sentence: string): never {
  throw new LightconeError('LC_USAGE', sentence);
}

export function readRequest(args: readonly string[]): Request {
  const known = benchmarkNames();
  const names = new Set<string>();
  const values = new Map<string, string>();
  const words = args.flatMap((word) => /^(--against|--rounds)=(.*)$/.exec(word)?.slice(1) ?? word);
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (word === '--against' || word === '--rounds') values.set(word, words.shift() || refuse(`${word} needs a value.`));
    else if (word === '--only-timings') values.set(word, '');
    else if (word.startsWith('-')) refuse(`there is no option ${word}; there are: --against REF, --rounds N, --only-timings.`);
    else if (known.includes(word)) names.add(word);
    else refuse(`there is no benchmark ${JSON.stringify(word)}; there are: ${known.join(', ')}.`);
  }
  const [ref, rounds] = [values.get('--against'), values.get('--rounds')];
  if (rounds !== undefined && !/^[1-9]\d*$/.test(rounds)) refuse(`--rounds takes a whole number from 1, not ${JSON.stringify(rounds)}.`);
  if (ref === undefined && values.size > 0) refuse(`${[...values.keys()][0]} needs --against REF.`);
  return {
    names: names.size === 0 ? known : [...names],
    against: ref === undefined ? undefined : resolveCommit(ref),
    rounds: rounds === undefined ? undefined : Number(rounds),
    isOnlyTimings: values.has('--only-timings'),
  };
}
