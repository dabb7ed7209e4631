/**
 * The one kind of script that is understood: something is done if a key holds an expected value, as when a lock is released
 * or extended. There is no Lua here.
 */
import { integer, Unsupported } from './command.ts';
import { commands } from './commands.ts';
import type { Keyspace } from './keyspace.ts';
import { Failure, type Reply } from './reply.ts';

const GUARDED =
  /^if redis\.call\("get",KEYS\[1\]\)==ARGV\[1\]then return redis\.call\("(set|del|unlink|expire|pexpire|persist)"((?:,(?:KEYS|ARGV)\[[1-9]\])+)\)else return (-?\d+) end$/;

/** Without what makes no difference in Lua. */
const bare = (script: string): string =>
  script
    .replace(/--[^\n]*/g, ' ')
    .replaceAll("'", '"')
    .replace(/[\s;]+/g, ' ')
    .replace(/ ?([(),=[\]]) ?/g, '$1')
    .replace(/(?<=call\(")\w+/g, (name) => name.toLowerCase())
    .trim();

/** `words`: the number of keys, the keys, and the arguments. */
export function runScript(keys: Keyspace, script: string, words: readonly string[]): Reply {
  const [count = '', ...rest] = words;
  const many = integer(count);
  if (many < 0) throw new Failure("ERR Number of keys can't be negative");
  if (many > rest.length) throw new Failure("ERR Number of keys can't be greater than number of args");
  const [, name = '', places = '', otherwise = ''] = GUARDED.exec(bare(script)) ?? [];
  const command = commands[name.toUpperCase()];
  if (command === undefined) throw new Unsupported('a script that does more than to compare one key and then do one thing');
  const given = { KEYS: rest.slice(0, many), ARGV: rest.slice(many) };
  const word = (list: 'KEYS' | 'ARGV', place: string): string => {
    const found = given[list][Number(place) - 1];
    if (found === undefined) throw new Unsupported(`a script that uses ${list}[${place}], which was not given`);
    return found;
  };
  if (keys.find(word('KEYS', '1'), 'string') !== word('ARGV', '1')) return Number(otherwise);
  return command[1](keys, ...[...places.matchAll(/(KEYS|ARGV)\[(\d)\]/g)].map(([, list, place]) => word(list as 'KEYS', place as string)));
}
