/**
 * Memoizes the password hashes of bcrypt, argon2 and bcryptjs. Each hash is slow by design, and salts come from the seed, so the runs
 * of a search compute the same few hashes again and again. Only pure functions are memoized, by all of their arguments.
 * A run has the same events whether a hash is computed or reused.
 */
import nodeModule from 'node:module';
import { serialize } from 'node:v8';
import { sha256 } from '../cache/inputs.ts';
import { outside } from '../process/life.ts';

const MOST_RESULTS = 2000;
/** The least recently used result comes first. */
const results = new Map<string, unknown>();

/** `inputs` are plain data. The caller must not change the result. */
export function memoizeHash<Result>(inputs: unknown, compute: () => Result, isReusable = (_: Result): boolean => true): Result {
  const key = outside(() => sha256(serialize(inputs)));
  const result = results.has(key) ? (results.get(key) as Result) : compute();
  results.delete(key);
  if (isReusable(result)) results.set(key, result);
  if (results.size > MOST_RESULTS) results.delete(results.keys().next().value as string);
  return result;
}

/** By package and native function. These get their salt as an argument, unlike those of `@node-rs`, which draw it themselves. */
const PURE_FUNCTIONS = new Map<string, 'sync' | 'async'>([
  ['bcrypt encrypt', 'async'],
  ['bcrypt compare', 'async'],
  ['bcrypt encrypt_sync', 'sync'],
  ['bcrypt compare_sync', 'sync'],
  ['argon2 hash', 'async'],
]);
const HASH_ADDON = /[\\/]node_modules[\\/](bcrypt|argon2)[\\/](?!.*node_modules)/;

/** Returns undefined unless this function of an addon is known to be a pure hash. */
export function hashKindOf(file: string, names: readonly string[]): 'sync' | 'async' | undefined {
  const packageName = HASH_ADDON.exec(file)?.[1];
  return packageName === undefined ? undefined : PURE_FUNCTIONS.get(`${packageName} ${names.join('.')}`);
}

export const isBcryptJs = (path: string): boolean => /[\\/]node_modules[\\/]bcryptjs[\\/].*\.js$/.test(path);

/** The loop of the key expansion in bcryptjs 2 and 3. `P` and `S` are Blowfish's state, and `b` is the password. */
const EXPANSION_LOOP = /(for \(; i < rounds; ?\) \{\s+i = i \+ 1;\s+)_key\(b, P, S\);(\s+)_key\(salt, P, S\);(?=\s+if \(Date\.now\(\))/;
const EXPAND_KEY = 'lightcone.expandBcryptKey';

function expandKey(inputs: unknown, rounds: number, state: readonly Int32Array[], runRound: () => void): void {
  const expanded = memoizeHash([inputs, rounds, state], () => {
    for (let round = 0; round < rounds; round++) runRound();
    return state.map((words) => words.slice());
  });
  for (const [index, words] of state.entries()) Object.assign(words, expanded[index]);
}

/** Lets the rewritten bcryptjs reach the memoized results. */
export function exposeKeyExpansion(): void {
  Object.defineProperty(nodeModule, Symbol.for(EXPAND_KEY), { value: expandKey, configurable: true });
}

/**
 * Rewrites the loop so that its last iteration does the work of all. It still reads the clock and yields as often as before,
 * and all lines keep their numbers. A source with another loop is returned unchanged.
 */
export function memoizeBcryptJs(source: string): string {
  const expand = `process.getBuiltinModule('module')[Symbol.for('${EXPAND_KEY}')]`;
  const inputs = `['${outside(() => sha256(source))}', b, salt]`;
  return source.replace(
    EXPANSION_LOOP,
    `$1if (i === rounds) ${expand}(${inputs}, rounds, [P, S], () => { _key(b, P, S);$2_key(salt, P, S); });`,
  );
}
