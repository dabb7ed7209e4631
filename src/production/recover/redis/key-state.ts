/**
 * What a key holds, as a digest. A script reads small keys, a few at a time, and large ones are read in pages, so that no command
 * keeps a server busy. DUMP alone would not do: it follows the order of a hash table, which reads may change.
 */
import type { Place } from './keys.ts';
import { readLargeValue, type Shape } from './large-values.ts';
import type { Link } from './link.ts';
import { itemsOf } from './replies.ts';

const SMALL_LENGTH = 1000;
const SMALL_BYTES = 256 << 10;
/** The same value takes more or less memory, depending on its past. */
export const STILL_SMALL_BYTES = 4 * SMALL_BYTES;
/** The work of one script. A unit is about one element, and takes 1 to 3 microseconds. */
export const SCRIPT_BUDGET = 5000;
const [KEY_COST, BYTES_PER_UNIT] = [25, 200];
/** Before Redis 7, a deadline is known only as the time that is left. */
export const DEADLINE_TOLERANCE_MS = 20;

/** About the year 287,000. A later deadline is taken for this one, because Lua and JavaScript cannot hold it exactly. */
const LAST_DEADLINE_MS = 9e15;

export interface KeyState extends Shape {
  /** In milliseconds since 1970. 0: it has none. */
  readonly deadline: number;
  readonly isLarge: boolean;
  /** Null: it cannot be read without blocking the server. */
  readonly digest: string | null;
}

export const costOf = ({ type, length, bytes }: Shape): number => KEY_COST + (type === 'string' ? 0 : length) + bytes / BYTES_PER_UNIT;

/** Lua that defines `now`, `shapeOf`, `bytesOf`, `deadlineOf` and `digestOf`. */
export const STATE_FUNCTIONS = `local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local function callIfKnown(...)
  local reply = redis.pcall(...)
  if type(reply) ~= 'table' or not reply.err then return reply end
  if not reply.err:find('Unknown.* command') then error(reply) end
end
local lengths = { string = 'STRLEN', list = 'LLEN', set = 'SCARD', zset = 'ZCARD', hash = 'HLEN', stream = 'XLEN' }
local function shapeOf(key)
  local kind = redis.call('TYPE', key).ok
  return kind, lengths[kind] and redis.call(lengths[kind], key) or 0
end
local function bytesOf(key, length)
  return redis.call('MEMORY', 'USAGE', key, 'SAMPLES', length <= ${SMALL_LENGTH} and 0 or 100) or 0
end
local function deadlineOf(key)
  local left = redis.call('PTTL', key)
  return left < 0 and 0 or math.min(callIfKnown('PEXPIRETIME', key) or now + left, ${LAST_DEADLINE_MS})
end
local function hashOf(value) return redis.sha1hex(cmsgpack.pack(value)) end
local readers = {}
function readers.string(key) return redis.call('GET', key) end
function readers.list(key) return redis.call('LRANGE', key, 0, -1) end
function readers.zset(key) return redis.call('ZRANGE', key, 0, -1, 'WITHSCORES') end
function readers.set(key)
  local members = redis.call('SMEMBERS', key)
  for i, member in ipairs(members) do members[i] = redis.sha1hex(member) end
  table.sort(members)
  return members
end
function readers.hash(key)
  local flat, fields = redis.call('HGETALL', key), {}
  for i = 1, #flat, 2 do fields[#fields + 1] = flat[i] end
  local deadlines = #fields > 0 and callIfKnown('HPEXPIRETIME', key, 'FIELDS', #fields, unpack(fields)) or {}
  for i, field in ipairs(fields) do fields[i] = hashOf({ field, flat[2 * i], deadlines[i] or -1 }) end
  table.sort(fields)
  return fields
end
function readers.stream(key)
  local function fieldOf(flat, name)
    for i = 1, #flat, 2 do if flat[i] == name then return flat[i + 1] end end
  end
  local parts = { redis.call('XRANGE', key, '-', '+'), fieldOf(redis.call('XINFO', 'STREAM', key), 'last-generated-id') }
  for _, group in ipairs(redis.call('XINFO', 'GROUPS', key)) do
    local name = fieldOf(group, 'name')
    local pending = redis.call('XPENDING', key, name, '-', '+', fieldOf(group, 'pending') + 1)
    for _, entry in ipairs(pending) do entry[3] = 0 end
    parts[#parts + 1] = { name, fieldOf(group, 'last-delivered-id'), fieldOf(group, 'consumers'), pending }
  end
  return parts
end
local function digestOf(key, kind)
  if kind == 'none' then return '' end
  return hashOf(readers[kind] and readers[kind](key) or redis.call('DUMP', key))
end
`;

/** For each key, the arguments are its database, its name, and the size up to which it is small. It stops at its budget. */
const READ = `${STATE_FUNCTIONS}local states, cost = {}, 0
for at = 1, #ARGV, 3 do
  redis.call('SELECT', ARGV[at])
  local key = ARGV[at + 1]
  local kind, length = shapeOf(key)
  local bytes, elements = bytesOf(key, length), kind == 'string' and 0 or length
  local isSmall = elements <= ${SMALL_LENGTH} and bytes <= tonumber(ARGV[at + 2])
  states[#states + 1] = { kind, length, bytes, deadlineOf(key), isSmall and digestOf(key, kind) }
  cost = cost + ${KEY_COST} + (isSmall and elements + bytes / ${BYTES_PER_UNIT} or ${SMALL_LENGTH})
  if cost > ${SCRIPT_BUDGET} then break end
end
return states`;

/** `earlier` is a state that the result will be compared with. The key is then read in the same way. */
export type KeyToRead = Place & { readonly earlier?: KeyState };

const limitFor = ({ earlier }: KeyToRead): number => (earlier === undefined ? SMALL_BYTES : earlier.isLarge ? -1 : STILL_SMALL_BYTES);

/** The states in the order of the keys. `progress` may throw, and is awaited. */
export async function statesOf(link: Link, keys: readonly KeyToRead[], progress: () => void | Promise<void>): Promise<readonly KeyState[]> {
  const states: KeyState[] = [];
  while (states.length < keys.length) {
    await progress();
    const batch = keys.slice(states.length, states.length + SCRIPT_BUDGET / KEY_COST);
    const args = batch.flatMap((one) => [one.database, one.key, limitFor(one)]);
    for (const [i, reply] of itemsOf(await link.call(['EVAL', READ, 0, ...args])).entries()) {
      const [type, length, bytes, deadline, small] = itemsOf(reply);
      const shape = { type: String(type), length: Number(length), bytes: Number(bytes) };
      const isLarge = small === null;
      const digest = isLarge ? await readLargeValue(link, batch[i] as Place, shape, progress) : String(small);
      states.push({ ...shape, deadline: Number(deadline), isLarge, digest });
    }
  }
  return states;
}

export const haveEqualValues = (a: KeyState, b: KeyState): boolean => a.digest !== null && a.digest === b.digest && a.type === b.type;

export const areEqual = (a: KeyState, b: KeyState): boolean =>
  haveEqualValues(a, b) && Math.abs(a.deadline - b.deadline) <= DEADLINE_TOLERANCE_MS;
