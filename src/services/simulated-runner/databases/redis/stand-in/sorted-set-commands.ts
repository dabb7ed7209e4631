/** Commands about sorted sets: members in the order of their scores, and of their bytes where these are equal. */
import { type Command, type Commands, float, integer, optionsOf, part, syntaxError, Unsupported } from './command.ts';
import type { Keyspace } from './keyspace.ts';
import { Double, Failure, type Reply, Several } from './reply.ts';

type Scored = readonly [member: string, score: number];

const inOrder = (keys: Keyspace, key: string): readonly Scored[] =>
  [...keys.read(key, 'zset')].sort(([a, x], [b, y]) => x - y || (a < b ? -1 : 1));

/** Is a score within two bounds, which `(` excludes? */
function within(least: string, most: string): (scored: Scored) => boolean {
  const [low, high] = [least, most].map((word) => float(word.replace(/^\(/, ''), 'ERR min or max is not a float')) as [number, number];
  return ([, score]) => (least.startsWith('(') ? score > low : score >= low) && (most.startsWith('(') ? score < high : score <= high);
}

function add(keys: Keyspace, key: string, ...words: readonly string[]): Reply {
  const newOnly = words[0]?.toUpperCase() === 'NX';
  const rest = newOnly ? words.slice(1) : words;
  const option = rest.find((word) => /^(XX|GT|LT|CH|INCR)$/i.test(word));
  if (option !== undefined && option === rest[0]) throw new Unsupported(`ZADD with ${option}`);
  if (rest.length === 0 || rest.length % 2 === 1) throw syntaxError();
  const scored = Array.from({ length: rest.length / 2 }, (_, i): Scored => [rest[2 * i + 1] as string, float(rest[2 * i] as string)]);
  const added = keys.edit(key, 'zset', (members) => {
    const before = members.size;
    let changed = false;
    for (const [member, score] of scored) {
      if (newOnly ? members.has(member) : members.get(member) === score) continue;
      members.set(member, score);
      changed = true;
    }
    return changed ? members.size - before : null;
  });
  return added ?? 0;
}

function increase(keys: Keyspace, key: string, by: string, member: string): Reply {
  const more = float(by);
  const before = keys.read(key, 'zset').get(member);
  const score = (before ?? 0) + more;
  if (Number.isNaN(score)) throw new Failure('ERR resulting score is not a number (NaN)');
  if (score !== before) keys.edit(key, 'zset', (members) => members.set(member, score));
  return new Double(score);
}

const remove = (keys: Keyspace, key: string, members: readonly string[]): number =>
  keys.edit(key, 'zset', (set) => members.filter((member) => set.delete(member)).length || null) ?? 0;

const told = (found: readonly Scored[], withScores: boolean): Reply =>
  withScores
    ? new Several(
        'pairs',
        found.flatMap(([member, score]) => [member, new Double(score)]),
      )
    : found.map(([member]) => member);

/** Members from one place to another. */
const places = (command: string, fromLast: boolean): Command => [
  -4,
  (keys, key, first, last, ...words) => {
    const options = optionsOf(command, words, fromLast ? { WITHSCORES: 0 } : { WITHSCORES: 0, REV: 0 });
    const all = fromLast || options.has('REV') ? [...inOrder(keys, key)].reverse() : inOrder(keys, key);
    return told(part(all, first, last), options.has('WITHSCORES'));
  },
];

function byScore(keys: Keyspace, key: string, least: string, most: string, ...words: readonly string[]): Reply {
  const options = optionsOf('ZRANGEBYSCORE', words, { WITHSCORES: 0, LIMIT: 2 });
  const found = inOrder(keys, key).filter(within(least, most));
  const [skip = 0, count = -1] = options.get('LIMIT')?.map(integer) ?? [];
  return told(skip < 0 ? [] : found.slice(skip, count < 0 ? undefined : skip + count), options.has('WITHSCORES'));
}

const rank = (fromLast: boolean): Command => [
  3,
  (keys, key, member) => {
    const all = inOrder(keys, key);
    const at = all.findIndex(([name]) => name === member);
    return at < 0 ? null : fromLast ? all.length - 1 - at : at;
  },
];

function popLowest(keys: Keyspace, key: string): Reply {
  const [lowest] = inOrder(keys, key);
  if (lowest === undefined) return [];
  remove(keys, key, [lowest[0]]);
  return [lowest[0], new Double(lowest[1])];
}

export const sortedSetCommands: Commands = {
  ZADD: [-4, add],
  ZINCRBY: [4, increase],
  ZREM: [-3, (keys, key, ...members) => remove(keys, key, members)],
  ZCARD: [2, (keys, key) => keys.read(key, 'zset').size],
  ZSCORE: [
    3,
    (keys, key, member) => {
      const score = keys.read(key, 'zset').get(member);
      return score === undefined ? null : new Double(score);
    },
  ],
  ZRANK: rank(false),
  ZREVRANK: rank(true),
  ZCOUNT: [4, (keys, key, least, most) => inOrder(keys, key).filter(within(least, most)).length],
  ZRANGE: places('ZRANGE', false),
  ZREVRANGE: places('ZREVRANGE', true),
  ZRANGEBYSCORE: [-4, byScore],
  ZREMRANGEBYSCORE: [
    4,
    (keys, key, least, most) => {
      const gone = inOrder(keys, key).filter(within(least, most));
      return remove(
        keys,
        key,
        gone.map(([member]) => member),
      );
    },
  ],
  ZPOPMIN: [2, popLowest],
};
